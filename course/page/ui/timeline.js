/* One picture of a run: the sequence diagram, whose rows have the lines of the story as their labels. */
import { part } from "../../../lab/lesson/ui/parts.js";

/** @param {StoryLine} line */
function drawLine({ kind, time, node, text }) {
  const clock = time ? [make("span", { class: "time" }, time), " "] : [];
  return make("div", { class: `line ${kind}` }, ...clock, ...(node ? [make("b", {}, node), " "] : []), text);
}

/** Returns a function that takes the row of the next step or omission. The first starts have no numbers, and
 * come first in both the story and the diagram. */
function findRows() {
  const rows = [...part("story").querySelectorAll(".event")];
  const numberOf = (/** @type {Element} */ row) =>
    row.matches(".remark") ? row.textContent?.split(":")[0] : row.firstElementChild?.textContent;
  const numbered = new Map(rows.map((row) => [numberOf(row), row]));
  let starts = 0;

  return (/** @type {StoryLine} */ line) => (line.number === "" ? rows[starts++] : numbered.get(line.number));
}

/** The label keeps the colour of its arrow.
 * @param {Element} row
 * @param {StoryLine} line */
function relabel(row, line) {
  const old = /** @type {Element} */ (row.querySelector(".label"));
  const label = make("div", { class: "label" }, drawLine(line));

  label.querySelector("b")?.setAttribute("class", old.querySelector("span")?.className ?? "");
  row.querySelector(".number")?.replaceChildren(line.number);
  old.replaceWith(label);
  return label;
}

/** Returns the row of each line that has steps.
 * @param {Story | undefined} story */
export function drawTimeline(story) {
  if (story) {
    part("diagram-style").textContent ||= story.style; // a change would restyle the whole page
  }
  part("story").innerHTML = story?.diagram ?? ""; // lab/diagram escapes all texts

  const lines = story?.lines ?? [];
  const last = lines.findLastIndex((line) => line.kind !== "remark");
  const takeRow = findRows();
  const [before, after] = [make("div", { class: "remarks" }), make("div", { class: "remarks" })];
  /** @type {Element[]} */
  const rows = [];
  /** @type {Element} Details and remarks follow their step. */
  let label = before;

  for (const [index, line] of lines.entries()) {
    const row = line.during && takeRow(line);
    if (row) {
      label = relabel(row, line);
    } else {
      (index > last ? after : label).append(drawLine(line));
    }
    if (line.during) {
      // A huge diagram lacks its first rows.
      rows.push(row ?? /** @type {Element} */ (label.lastElementChild));
    }
  }
  part("story").querySelector(".notes")?.remove();
  if (part("story").querySelector("details") === null) {
    part("story").querySelector(".signs li:has(.opens)")?.remove();
  }
  part("story").prepend(before);
  part("story").append(after);
  return rows;
}
