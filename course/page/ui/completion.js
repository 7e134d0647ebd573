/* Completes the interface of a node. The names and their help come from the guide's first three tables. */
import { readPage } from "./contents.js";

const ROW = /^\| (`[^|]*`) \| (.*) \|$/gm;

/** @param {string} text */
const toCamelCase = (text) => text.replace(/_(\w)/g, (_, letter) => letter.toUpperCase());

/** @param {boolean} isPython
 * @returns {import("@codemirror/autocomplete").Completion[]} */
function readInterface(isPython) {
  const [introduction] = String(readPage("/course/docs/node")).split("\n## ");
  return [...introduction.matchAll(ROW)].flatMap(([, names, help]) => {
    const spelled = isPython ? names : toCamelCase(names);
    return [...spelled.matchAll(/`(\w+)([^`]*)`/g)].map(([, label, detail]) => ({
      label,
      detail,
      info: help.replaceAll("`", ""),
    }));
  });
}

/** @param {import("@codemirror/autocomplete").Completion} handler
 * @param {boolean} isPython */
function withParameters(handler, isPython) {
  const parameters = String(handler.detail).slice(1, -1);
  const inPython = `(self${parameters && ", "}${parameters}):`;
  return { ...handler, apply: handler.label + (isPython ? inPython : handler.detail) };
}

/** Offers the calls and values after "self." or "this.", and the handlers where a method begins.
 * @param {import("@codemirror/autocomplete").CompletionContext} context
 * @param {boolean} isPython
 * @returns {import("@codemirror/autocomplete").CompletionResult | null} */
export function complete(context, isPython) {
  const isMember = context.matchBefore(isPython ? /\bself\.\w*/ : /\bthis\.\w*/) !== null;
  const isMethod = context.matchBefore(isPython ? /^\s+def on\w*/ : /^\s+on\w*/) !== null;
  const word = context.matchBefore(/\w*/);
  if (word === null || (!isMember && !isMethod)) {
    return null;
  }
  // Enter accepts an entry. So only a beginning may match, or `self.seen` could become `self.send`.
  const entries = readInterface(isPython).filter(
    ({ label }) => /^on[_A-Z]/.test(label) === isMethod && label.startsWith(word.text),
  );
  if (entries.some(({ label }) => label === word.text)) {
    return null;
  }
  const options = isMethod ? entries.map((entry) => withParameters(entry, isPython)) : entries;
  return { from: word.from, options };
}
