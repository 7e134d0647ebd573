/* One picture of a run. The engine draws the sequence diagram, and leaves a slot for each step of the story.
 * This file puts the lines of the story into these slots. */
import { part } from "../../../lab/lesson/ui/parts.js";

/**
 * A step or an omission, and the lines below it.
 * @typedef {[step: StoryLine, ...details: StoryLine[]]} Entry
 */

/** Divides a story into its opening remarks, its entries, and its closing remarks.
 * @param {StoryLine[]} lines */
function divide(lines) {
  const end = lines.findLastIndex(({ kind }) => kind !== "remark") + 1;
  /** @type {StoryLine[]} */
  const opening = [];
  /** @type {Entry[]} */
  const entries = [];

  for (const line of lines.slice(0, end)) {
    if (line.kind === "step" || line.kind === "omission") {
      entries.push([line]);
    } else {
      (entries.at(-1) ?? opening).push(line);
    }
  }
  return { opening, entries, closing: lines.slice(end) };
}

/** The name of the node has the colour of the row's arrow.
 * @param {StoryLine} line */
function drawLine({ kind, time, node, text, slot }) {
  const clock = time ? [make("span", { class: "time" }, time), " "] : [];
  const name = node ? [make("b", { class: slot?.colour ?? "" }, node), " "] : [];
  return make("div", { class: `line ${kind}` }, ...clock, ...name, text);
}

/** Returns the row of the entry.
 * @param {Entry} entry
 * @param {HTMLElement} above the place for an entry without a slot */
function drawEntry(entry, above) {
  const [{ number, slot }] = entry;
  const lines = entry.map(drawLine);

  if (slot === undefined) {
    return above.appendChild(make("div", {}, ...lines));
  }
  const row = part(slot.id);
  row.append(make("b", { class: "number" }, number), make("div", { class: "label" }, ...lines));
  return row;
}

/** Returns the row of each step and omission.
 * @param {Story | undefined} story */
export function drawTimeline(story) {
  if (story === undefined) {
    part("story").replaceChildren();
    return [];
  }
  const { opening, entries, closing } = divide(story.lines);
  const above = make("div", { class: "remarks" }, ...opening.map(drawLine));
  const below = make("div", { class: "remarks" }, ...closing.map(drawLine));

  part("diagram-style").textContent ||= story.style; // a change would restyle the whole page
  part("story").innerHTML = story.diagram; // lab/base/diagram escapes all texts
  part("story").prepend(above);
  part("story").append(below);
  return entries.map((entry) => drawEntry(entry, above));
}
