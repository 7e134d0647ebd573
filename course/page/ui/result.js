/* The result above the story: the progress, the verdict, the levels and the points. */
import { part } from "../../../lab/lesson/ui/parts.js";
import { say } from "./words.js";

const SIGNS = { untried: "·", passes: "✓", passesSoFar: "✓", fails: "✗" };

const levelsBox = () => /** @type {HTMLDetailsElement} */ (part("levels"));

/** @param {string} lines */
function paragraphs(lines) {
  return lines
    .split("\n")
    .filter((line) => line.trim() !== "")
    .map((line) => make("p", { class: "muted" }, line));
}

/** Replaces all but the story.
 * @param {HTMLElement[]} children */
function showOnly(...children) {
  part("result").classList.remove("stale");
  part("verdict").replaceChildren(...children);
  part("repetition").replaceChildren();
  part("challenge").replaceChildren();
  part("levels").replaceChildren();
  part("levels").hidden = true;
}

/** @param {"notRun" | "stopped"} word */
export function showNothing(word) {
  showOnly(make("p", { class: "muted" }, say(word)));
}

/** @param {string} text */
export function showError(text) {
  showOnly(make("h2", { class: "bad" }, say("noVerdict")), make("pre", {}, text.trimEnd()));
}

/** The old result recedes, but keeps its place. */
export function beginRun() {
  part("result").classList.add("stale");
  part("failure").classList.add("stale");
  part("repetition").replaceChildren();
  part("challenge").replaceChildren();
}

/** @param {boolean} isOutdated the code has changed since the run */
export function showOutdated(isOutdated) {
  part("outdated").hidden = !isOutdated;
  part("result").classList.toggle("outdated", isOutdated);
}

/** @param {string} text */
export function showProgress(text) {
  part("progress").textContent = text;
}

/** @typedef {{word: import("./words.js").Word, onclick: () => void}} Action */

/** Fills a line with a sentence and a button, which inherits the focus of the one before it.
 * @param {HTMLElement} line
 * @param {HTMLElement | string} text
 * @param {Action} [action] */
function offer(line, text, action) {
  const hadFocus = line.contains(document.activeElement);
  const buttons = action ? [make("button", { onclick: action.onclick }, say(action.word))] : [];

  line.replaceChildren(text, " ", ...buttons);
  if (hadFocus) {
    buttons[0]?.focus();
  }
}

/** @param {Story} story */
function describeRepetition({ fails, isChallenge, level }) {
  if (!fails) {
    return make("span", { class: "good" }, say("failsNoMore"));
  }
  return isChallenge
    ? make("span", { class: "muted" }, say("challengeStillFails", level))
    : make("span", { class: "bad" }, say("stillFails"));
}

/** @param {Story} story
 * @param {Action} [action] */
export function showRepetition(story, action) {
  offer(part("repetition"), describeRepetition(story), action);
}

/** @param {Level} level the first challenge that fails after a pass
 * @param {Action} [action] */
export function showChallenge(level, action) {
  offer(part("challenge"), say("nextChallenge", level.key), action);
}

/** A challenge that fails is no fault.
 * @param {Level} level */
function colourOf({ outcome, isChallenge }) {
  if (outcome === "untried" || (outcome === "fails" && isChallenge)) {
    return "muted";
  }
  return outcome === "fails" ? "bad" : "good";
}

/** @param {Level} level */
function describeLevel(level) {
  return (level.isChallenge ? say("challenge", level.title) : level.title) + level.remark;
}

/** @param {Level} level */
const shareOf = ({ points }) => (points ? `${points.earned}/${points.most}` : "");

/** @param {Level} level */
function levelRow(level) {
  const broken = level.broken.map((title) => make("div", { class: colourOf(level) }, say("violated", title)));
  return make(
    "tr",
    {},
    make("th", { class: colourOf(level) }, `${SIGNS[level.outcome]} ${level.key}`),
    " ",
    make("td", { class: "share" }, shareOf(level)),
    " ",
    make("td", {}, make("div", {}, describeLevel(level)), ...broken),
  );
}

/** @param {Level} level */
function levelChip(level) {
  const chip = make("span", { class: `chip ${colourOf(level)}` }, `${SIGNS[level.outcome]} ${level.key}`);
  const share = level.points ? [make("span", { class: "share" }, shareOf(level))] : [];
  return make("span", { class: "level", title: describeLevel(level) }, chip, ...share);
}

/** @param {Verdict} verdict
 * @param {string | undefined} ownPoints a teacher's table, instead of the default points */
export function showVerdict({ file, passes, points, levels, remarks, storyLevel }, ownPoints) {
  const runs = levels.reduce((sum, level) => sum + (level.outcome === "passes" ? level.runs : 0), 0);
  const next = levels.find((level) => level.outcome === "fails");
  const sum = points ? say("points", points.earned, points.most) : "";

  showOnly(
    make("span", { id: "points", class: passes ? "good" : "" }, sum),
    make("h2", { class: passes ? "good" : "bad" }, say(passes ? "passes" : "fails", file)),
    ...paragraphs(passes || !next ? say("noProof", runs) : say("nextLevel", next.key, next.title)),
  );
  levelsBox().append(
    make("summary", {}, ...levels.flatMap((level) => [levelChip(level), " "])),
    make("table", {}, ...levels.map(levelRow)),
    make("div", { id: "remarks" }, ...paragraphs(remarks)),
  );
  if (ownPoints !== undefined) {
    levelsBox().append(make("p", {}, `${say("ownPoints")}:`), make("pre", {}, ownPoints));
  }
  levelsBox().hidden = false;
  levelsBox().open = storyLevel < 0;
}

/** An error after the verdict, which stays valid.
 * @param {string} text */
export function showLateError(text) {
  levelsBox().append(make("pre", {}, text.trimEnd()));
  levelsBox().open = true;
}
