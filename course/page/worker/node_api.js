/* Stand-ins for the parts of Node.js that exercises/lib/javascript uses, and that a solution may require. */
import { format, inspect } from "node-inspect-extracted";
import { normalise } from "./files.js";
import { nextTask } from "./tasks.js";
import { parseSource } from "./visits.js";

/** Stack traces name the file.
 * @param {string} source
 * @param {string} file */
export function evaluate(source, file) {
  return (0, eval)(`${source}\n//# sourceURL=${file}`);
}

/** The browser words a syntax error, but only the parser knows its line.
 * @param {string} source
 * @param {string[]} parameters
 * @param {{filename: string}} options */
function compileFunction(source, parameters, { filename }) {
  try {
    return new Function(...parameters, source);
  } catch (/** @type {any} */ error) {
    error.stack = `${filename}:1`;
    try {
      parseSource(source);
    } catch (/** @type {any} */ parserError) {
      error.stack = `${filename}:${parserError.loc.line}`;
    }
    throw error;
  }
}

class Console {
  /** @param {{stdout: {write: (text: string) => void}}} options */
  constructor({ stdout }) {
    const print = (/** @type {unknown[]} */ ...values) => stdout.write(`${format(...values)}\n`);
    const printers = ["log", "info", "warn", "error", "debug", "trace", "table"].map((name) => [name, print]);
    Object.assign(this, Object.fromEntries(printers), {
      dir: (/** @type {unknown} */ value, /** @type {object} */ options) => print(inspect(value, options)),
      assert: (/** @type {unknown} */ holds, /** @type {unknown[]} */ ...values) =>
        holds || print(values.length > 0 ? `Assertion failed: ${format(...values)}` : "Assertion failed"),
      groupEnd() {},
    });
  }
}

/** @param {unknown} a
 * @param {unknown} b */
function isDeepStrictEqual(a, b) {
  const options = { depth: null, sorted: true, maxArrayLength: null, maxStringLength: null };
  return inspect(a, options) === inspect(b, options);
}

/** @param {unknown} holds */
function assert(holds, message = "The expression evaluated to a falsy value") {
  if (!holds) {
    throw Object.assign(new Error(message), { name: "AssertionError [ERR_ASSERTION]" });
  }
}

/** @param {(a: unknown, b: unknown) => boolean} holds
 * @param {string} relation */
function asserting(holds, relation) {
  return (/** @type {unknown} */ a, /** @type {unknown} */ b, /** @type {string} */ message) =>
    holds(a, b) || assert(false, message ?? `Expected ${inspect(a)} ${relation} ${inspect(b)}`);
}

const assertions = Object.assign(assert, {
  ok: assert,
  fail: (message = "Failed") => assert(false, message),
  equal: asserting((a, b) => a == b, "=="), // eslint-disable-line eqeqeq
  notEqual: asserting((a, b) => a != b, "!="), // eslint-disable-line eqeqeq
  strictEqual: asserting(Object.is, "==="),
  notStrictEqual: asserting((a, b) => !Object.is(a, b), "!=="),
  deepEqual: asserting(isDeepStrictEqual, "to equal"),
  deepStrictEqual: asserting(isDeepStrictEqual, "to equal"),
});

const path = {
  resolve: (/** @type {string[]} */ ...parts) => normalise(parts.join("/")),
  dirname: (/** @type {string} */ file) => file.replace(/\/[^/]*$/, ""),
  basename: (/** @type {string} */ file) => file.replace(/.*\//, ""),
  relative: (/** @type {string} */ folder, /** @type {string} */ file) => file.replace(`${folder}/`, ""),
};

/** @type {Record<string, unknown>} */
export const MODULES = {
  assert: assertions,
  "assert/strict": assertions,
  crypto: {},
  path,
  string_decoder: {},
  util: { format, inspect, isDeepStrictEqual },
  vm: {
    compileFunction,
    runInThisContext: (/** @type {string} */ source, { filename = "" }) => evaluate(source, filename),
  },
};

/** The library's files get these as variables. With such globals, Pyodide would assume Node.js. */
export const GLOBALS = {
  console: { Console },
  Atomics: globalThis.Atomics ?? {},
  Buffer: { alloc: (/** @type {number} */ size) => new Uint8Array(size) },
  process: {
    nextTick: (/** @type {Function} */ call, /** @type {unknown[]} */ ...values) =>
      Promise.resolve().then(() => call(...values)),
  },
  // The browser reports a rejected promise in a task of its own, which belongs to the step, too.
  setImmediate: (/** @type {() => void} */ call) => nextTask().then(nextTask).then(call),
};
