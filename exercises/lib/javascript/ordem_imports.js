/* Rewrites `import` and `export` as `require` and `exports`, and keeps the numbers of the lines. Node.js
 * would evaluate such a module only once, but each node needs its own top-level variables. */
"use strict";

const NAME = String.raw`[\p{ID_Start}$_][\p{ID_Continue}$]*`;
const DECLARATION = String.raw`class|(?:async\s+)?function\*?|const|let|var`;
const FROM = String.raw`\s*from\s*("[^"]*"|'[^']*')`;

/** Matches at the start of a statement. */
function statement(pattern) {
    return new RegExp(String.raw`(?<=(?:^|;|\})[ \t]*)${pattern}`, "gmu");
}

/** The pairs in "a, b as c". */
function renamings(list) {
    const items = list
        .replace(/\/\/.*/g, "")
        .split(",")
        .map((item) => item.trim());
    return items.filter(Boolean).map((item) => {
        const [from, to = from] = item.split(/\s+as\s+/);
        return [from, to];
    });
}

/** `clause` is what stands between `import` and `from`. */
function importFrom(clause, file) {
    const whole = `require(${file})`;
    const [, names] = /\{([^}]*)\}/.exec(clause) || [];
    const [, all] = /\*\s*as\s+(\S+)/.exec(clause) || [];
    const [main] = new RegExp(`^${NAME}`, "u").exec(clause.trim()) || [];
    return [
        main && `const ${main} = Object.hasOwn(${whole}, "default") ? ${whole}.default : ${whole};`,
        all && `const ${all} = ${whole};`,
        names && `const { ${renamings(names).map(([from, to]) => `${from}: ${to}`)} } = ${whole};`,
    ]
        .filter(Boolean)
        .join(" ");
}

function rewriteImports(source) {
    const assignments = []; // they follow the file, when its declarations have run
    const exportLater = (name, value) => assignments.push(`exports.${name} = ${value};`);
    const replace = (pattern, rewrite) => {
        source = source.replace(
            statement(pattern),
            (text, ...groups) => rewrite(...groups) + text.replace(/[^\n]/g, "")
        );
    };

    replace(String.raw`import\b([^"';(]*?)${FROM}(?:\s*(?:with|assert)\s*\{[^}]*\})?`, importFrom);
    replace(String.raw`import\s*("[^"]*"|'[^']*')`, (file) => `require(${file});`);
    replace(String.raw`export\s*\*${FROM}`, (file) => `Object.assign(exports, require(${file}));`);
    replace(String.raw`export\s*\{([^}]*)\}(?:${FROM})?`, (names, file) => {
        renamings(names).forEach(([from, to]) => exportLater(to, file ? `require(${file}).${from}` : from));
        return ";";
    });
    replace(
        String.raw`export\s+(default\s+)?(?=(?:${DECLARATION})\s+(?!extends\b)(${NAME}))`,
        (isDefault, name) => {
            exportLater(isDefault ? "default" : name, name);
            return "";
        }
    );
    replace(String.raw`export\s+default\b`, () => "exports.default =");
    return `"use strict";${source}\n;${assignments.join(" ")}`;
}

module.exports = { rewriteImports };
