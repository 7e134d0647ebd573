/* The visitor's results in each step. The tabs display them, and the browser stores them. */
import { load, save } from "../storage.js";
import { STEPS } from "./steps.js";

/** @typedef {{result?: import("./outcome.js").Result, count?: number}} Finding */

/** @param {number} step from 0 */
const keyOf = (step) => `lesson/${STEPS[step].name}`;

/** It ignores a stored text that this step cannot have written.
 * @param {number} step
 * @returns {Finding} */
export function findingOf(step) {
  const [result, count] = (load(keyOf(step)) ?? "").split(" ");
  return { result: STEPS[step].findings.find((each) => each === result), count: Number(count) || undefined };
}

/** Stores a result, unless the visitor has reached a later one of the step's `findings` before.
 * @param {number} step
 * @param {import("./outcome.js").Result} result
 * @param {number | undefined} count of the messages, if the run had no fault */
export function noteFinding(step, result, count) {
  const { findings } = STEPS[step];
  const old = findingOf(step);
  const most = findings.findLast((each) => each === result || each === old.result);
  save(keyOf(step), `${most ?? ""} ${count ?? old.count ?? ""}`);
}

export function forgetFindings() {
  STEPS.forEach((_, step) => save(keyOf(step), ""));
}
