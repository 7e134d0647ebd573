/* Puts a call before each statement of a solution in JavaScript, and into each loop. The calls find endless
 * loops, and the lines that a step runs. All lines keep their numbers. */
import { parse } from "acorn";

export const VISIT = "ordemVisit"; // the global function, which gets the number of a place

const LOOP = /^(While|DoWhile|For|ForIn|ForOf)Statement$/;

/** Throws a SyntaxError with `loc` if the text is neither a script nor a module.
 * @param {string} source */
export function parseSource(source) {
  /** @type {import("acorn").Options} */
  const options = { ecmaVersion: "latest", allowReturnOutsideFunction: true, locations: true };
  try {
    return parse(source, options);
  } catch (error) {
    if (!/\b(import|export)\b/.test(source)) {
      throw error;
    }
    return parse(source, { ...options, sourceType: "module" });
  }
}

/** The statements that need braces around them and their call.
 * @param {any} node
 * @returns {any[]} */
function bareStatements(node) {
  if (LOOP.test(node.type)) {
    return [node.body];
  }
  const branches = node.type === "IfStatement" ? [node.consequent, node.alternate] : [];
  return branches.filter((branch) => branch && branch.type !== "BlockStatement");
}

/** @param {any} node
 * @returns {any[]} */
function listedStatements(node) {
  const list = { BlockStatement: node.body, SwitchCase: node.consequent }[String(node.type)] ?? [];
  return list.filter((/** @type {any} */ statement) => !statement.directive);
}

/** A source with a syntax error stays as it is, so that the host reports the error.
 * @param {string} source
 * @param {(line: number) => number} numberPlace */
export function addVisits(source, numberPlace) {
  /** @type {{at: number, text: string}[]} */
  const insertions = [];
  const call = (/** @type {any} */ statement) => `${VISIT}(${numberPlace(statement.loc.start.line)});`;

  /** At one position, the ends of statements must come before the beginning of the next one.
   * @param {any} node */
  function walk(node) {
    const bare = bareStatements(node);
    const listed = listedStatements(node);
    for (const child of Object.values(node).flat()) {
      if (typeof child?.type !== "string") {
        continue;
      }
      if (bare.includes(child) || listed.includes(child)) {
        insertions.push({ at: child.start, text: (bare.includes(child) ? "{" : "") + call(child) });
      }
      walk(child);
      if (bare.includes(child)) {
        insertions.push({ at: child.end, text: "}" });
      }
    }
  }

  try {
    walk(parseSource(source));
  } catch {
    return source;
  }
  insertions.sort((a, b) => a.at - b.at);
  const parts = insertions.map(({ at, text }, i) => source.slice(insertions[i - 1]?.at ?? 0, at) + text);
  return parts.join("") + source.slice(insertions.at(-1)?.at ?? 0);
}
