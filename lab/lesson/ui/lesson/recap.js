/* The picture that ends the lesson: what each rule has bought, and what it has cost. */
import { sketch } from "../stage/patch.js";
import { say } from "../words.js";

/** @typedef {object} Rule
 * @property {Exclude<import("./steps.js").Step["name"], "takeover">} name
 * @property {boolean} agrees
 * @property {"needsBroker" | "needsSequencer" | "needsLeader"} [weakness] the crash that stops it
 * @property {number} messages for one write */

/** @type {Rule[]} */
const RULES = [
  { name: "parte1", agrees: false, messages: 3 },
  { name: "parte2", agrees: false, weakness: "needsBroker", messages: 4 },
  { name: "parte3", agrees: true, weakness: "needsSequencer", messages: 6 },
  { name: "parte4", agrees: true, weakness: "needsLeader", messages: 3 },
  { name: "paxos", agrees: true, messages: 8 },
];

/** @param {string} name of a step */
export const messagesPerWrite = (name) => RULES.find((rule) => rule.name === name)?.messages ?? 0;

/** @param {boolean} holds
 * @param {string} words */
function drawAnswer(holds, words) {
  const sign = sketch("i", { "aria-hidden": "true" }, holds ? "✓" : "✕");
  return sketch("td", { class: holds ? "good" : "bad" }, sketch("p", {}, sign, sketch("span", {}, words)));
}

/** @param {Rule} rule */
function drawRule({ name, agrees, weakness, messages }) {
  const bar = sketch("span", { class: "bar", style: `--messages: ${messages}` });
  return sketch(
    "tr",
    {},
    sketch("th", { scope: "row" }, say(name)),
    drawAnswer(agrees, say(agrees ? "always" : "byLuck")),
    drawAnswer(!weakness, say(weakness ?? "goesOn")),
    sketch("td", {}, sketch("p", {}, bar, sketch("b", {}, String(messages)))),
  );
}

export function drawRecap() {
  const titles = /** @type {const} */ (["recapRule", "recapAgree", "recapCrash", "recapCost"]);
  const head = titles.map((title) => sketch("th", { scope: "col" }, say(title)));
  return [sketch("thead", {}, sketch("tr", {}, head)), sketch("tbody", {}, RULES.map(drawRule))];
}
