/* Shows the variables of a node in JavaScript, and finds its handlers. `copy` is a Copy of ordem_host.js. */
import { inspect } from "node-inspect-extracted";

const LIBRARY_FIELDS = ["id", "nodes", "others", "restarted"];
const MOST_CHARACTERS = 2000;
const TOP_LEVEL =
  /^(?:export\s+)?(const|let|var)\s+([\p{ID_Start}$_][\p{ID_Continue}$]*)\s*(?!\s|=\s*require)/gmu;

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

/** The variables at the beginning of a line that can change.
 * @param {{source: string, evaluate: ((code: string) => unknown) | null}} file
 * @returns {[string, unknown][]} */
function listTopLevel({ source, evaluate }) {
  return [...source.matchAll(TOP_LEVEL)].flatMap(([, keyword, name]) => {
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
