/* node lesson_code.js FOLDER SOURCE..., in Ordem's top folder. The lesson shows a few functions of the rules,
 * and marks the lines that have run. So FOLDER gets a copy of each source, in which each statement of those
 * functions first calls lesson_mark (lesson/module.h), and code.json, which has their lines. */
import { read, replaceFile } from "./embedding.js";

const [out, ...sources] = process.argv.slice(2);

/** For each step of the lesson: a file and a function. */
const SHOWN = [
  ["parte1-multicast/order.c order_submit", "parte1-multicast/order.c order_receive"],
  ["parte2-multipub/order.c order_submit", "parte2-multipub/order.c order_receive"],
  [
    "parte3-sequencer/sequencer.c sequencer_receive",
    "parte3-sequencer/order.c order_receive",
    "parte3-sequencer/order.c deliver_what_is_due",
  ],
  ["parte4-leader/order.c order_submit", "parte4-leader/order.c order_receive"],
  [
    "paxos/rules/acceptor.c hold_promise",
    "paxos/rules/proposer.c receive_promise",
    "paxos/rules/learner.c is_decided",
    "paxos/rules/learner.c apply_decided",
  ],
  [
    "paxos/rules/acceptor.c receive_prepare",
    "paxos/rules/acceptor.c receive_accept",
    "paxos/rules/proposer_lead.c leader_begin",
  ],
];

const LEFT_OUT = /^\s*($|INVARIANT\(|\(void\)|\/\*.*\*\/$)/;
const CONDITION = /^\s*(\} else )?(if|while) \(/;
const COMPLETE = /([{};]|\*\/|^)$/; // the next line begins a statement

const copies = new Map(sources.map((file) => [file, read(file).split("\n")]));
let marks = 0;

/** This relies on the project's format: a statement begins a line, and each block has braces.
 * @param {string} line
 * @param {string} before the line above it
 * @param {number} mark */
function withMark(line, before, mark) {
  if (CONDITION.test(line)) {
    return line.replace("(", `(lesson_mark(${mark}), `);
  }
  return COMPLETE.test(before) && /^ +\w/.test(line) ? `lesson_mark(${mark});${line}` : line;
}

/** @param {string} file
 * @param {string} name of a function
 * @returns {Excerpt} */
function markFunction(file, name) {
  const original = read(file).split("\n");
  const copy = /** @type {string[]} */ (copies.get(file));
  const first = original.findIndex((line) => new RegExp(`^\\w.* ${name}\\(.*[^;]$`).test(line));
  if (first < 0) {
    throw new Error(`${file} has no function ${name}, which the lesson shows`);
  }
  const lines = [];
  for (let index = first; index <= original.indexOf("}", first); index++) {
    if (!LEFT_OUT.test(original[index])) {
      marks += Number(COMPLETE.test(original[index - 1])); // the lines of one statement share their mark
      copy[index] = withMark(original[index], original[index - 1], marks);
      lines.push({ number: index + 1, text: original[index], mark: marks });
    }
  }
  return { file, lines };
}

const excerpts = SHOWN.map((step) =>
  step.map((words) => words.split(" ")).map(([file, name]) => markFunction(file, name)),
);
copies.forEach((lines, file) => replaceFile(`${out}/${file}`, lines.join("\n")));
replaceFile(`${out}/code.json`, JSON.stringify(excerpts));
