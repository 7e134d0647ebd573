/* Shows the variables of a node in JavaScript, and finds its handlers. `copy` is a Copy of ordem_host.js. */
import { inspect } from "node-inspect-extracted";
import { parseSource } from "./visits.js";

const LIBRARY_FIELDS = ["id", "nodes", "others", "restarted"];
const MOST_CHARACTERS = 2000;

/** @type {Record<string, string>} */
const HANDLERS = { start: "onStart", request: "onRequest", message: "onMessage", timer: "onTimer" };

/** @param {unknown} value */
function show(value) {
  let text;
  try {
    text = inspect(value, { depth: 5, compact: true, breakLength: Infinity, customInspect: false });
  } catch (error) {
    text = `<${error}>`;
  }
  return text.length <= MOST_CHARACTERS ? text : `${text.slice(0, MOST_CHARACTERS)}…`;
}

/** @typedef {{source: string, evaluate: ((code: string) => unknown) | null}} SourceFile */

/** @type {WeakMap<SourceFile, {keyword: string, name: string}[]>} Each step of a story needs them again. */
const declarationsOf = new WeakMap();

/** True for `require("x")` and `require("x").y`.
 * @param {any} expression */
const isImport = (expression) => (expression?.object ?? expression)?.callee?.name === "require";

/** The variables that a file declares at its top level, except for imports.
 * @param {string} source */
function findDeclarations(source) {
  /** @type {any[]} */
  let statements;
  try {
    statements = parseSource(source).body;
  } catch {
    return []; // the browser may know syntax that the parser does not
  }
  return statements
    .filter(({ type }) => type === "VariableDeclaration")
    .flatMap(({ kind, declarations }) =>
      declarations
        .filter((/** @type {any} */ { id, init }) => id.type === "Identifier" && !isImport(init))
        .map((/** @type {any} */ { id }) => ({ keyword: kind, name: id.name })),
    );
}

/** The top-level variables of a file that can change, with their values.
 * @param {SourceFile} file
 * @returns {[string, unknown][]} */
function listTopLevel(file) {
  const { source, evaluate } = file;
  const declarations = declarationsOf.get(file) ?? findDeclarations(source);

  declarationsOf.set(file, declarations);
  return declarations.flatMap(({ keyword, name }) => {
    const isVisible = evaluate?.(`(() => { try { return [${name}]; } catch {} })()`);
    const value = Array.isArray(isVisible) ? isVisible[0] : null;
    const canChange = keyword !== "const" || (typeof value === "object" && !Object.isFrozen(value));
    return isVisible && canChange ? [[`${keyword} ${name}`, value]] : [];
  });
}

/** @param {any} copy */
export function listVariables(copy) {
  const fields = Object.entries(copy.node).filter(
    ([name, value]) => !LIBRARY_FIELDS.includes(name) && !(name === "given" && show(value) === "{}"),
  );
  const topLevel = [...copy.program.files.values()].flatMap(listTopLevel);
  const all = [...fields, ...topLevel, ...Object.entries(copy.globals ?? {})];
  return all.filter(([, value]) => typeof value !== "function").map(([name, value]) => [name, show(value)]);
}

/** The lines of the method for a kind of event; null if it is not in one of the solution's files.
 * @param {any} copy
 * @param {string} event */
export function findHandler(copy, event) {
  const text = String(copy.node[HANDLERS[event]]);
  for (const [file, { source }] of copy.program.files) {
    const at = source.indexOf(text);
    if (at >= 0) {
      const first = source.slice(0, at).split("\n").length;
      return { file, first, last: first + text.split("\n").length - 1 };
    }
  }
  return null;
}
