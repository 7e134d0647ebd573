/* The functions that make the difference in each step, as builder/lesson_code.js has taken them from the
 * rules. */
import { readText } from "../files.js";
import { sketch } from "../stage/patch.js";

/** @type {Excerpt[][]} */
const steps = JSON.parse(readText("/lesson/code.json") ?? "[]");

/** The name of each group is a class of the editor's colours. */
const C_TOKEN = new RegExp(
  [
    /(?<comment>\/\*.*?\*\/)/,
    /\b(?<keyword>bool|const|else|false|for|if|return|static|struct|true|u?int\w*|void|while)\b/,
    /\b(?<number>[A-Z][A-Z_]+|\d+)\b/,
    /(?<definition>\w+(?=\())/,
    /\w+|\s+|./,
  ]
    .map(({ source }) => source)
    .join("|"),
  "g",
);

/** @param {string} text one line of C */
function colour(text) {
  return [...text.matchAll(C_TOKEN)].map(({ 0: token, groups = {} }) => {
    const kind = Object.keys(groups).find((name) => groups[name] !== undefined);
    return kind ? sketch("span", { class: `tok-${kind}` }, token) : token;
  });
}

/** @param {number} step from 0
 * @param {Set<number>} marks of the lines that have run */
export function drawCode(step, marks) {
  return steps[step].flatMap(({ file, lines }, index) => {
    const rows = lines.map(({ number, text, mark }) => {
      const attributes = { "data-line": number, style: `--indent: ${text.search(/\S/)}ch` };
      return sketch(marks.has(mark) ? "mark" : "span", attributes, colour(text.trimStart()));
    });
    return [file !== steps[step][index - 1]?.file && sketch("h3", {}, file), sketch("pre", {}, rows)];
  });
}
