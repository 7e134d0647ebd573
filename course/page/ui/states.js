/* The variables, disks and timers of all nodes at each line of a story, and their table. */
import { drawChange, drawChangedEntries } from "./changes.js";
import { say } from "./words.js";

const GROUPS = /** @type {const} */ (["variables", "disk", "timers"]);
const NO_CHANGE = { effects: [], nodes: {} };

/** @typedef {object} NodeState
 * @property {"notStarted" | "up" | "down"} life
 * @property {Map<string, string>} variables
 * @property {Map<string, string>} disk
 * @property {Map<string, string>} timers */

/** @typedef {Record<string, NodeState>} States */

/** @param {NodeState} node
 * @param {Effect} effect */
function applyEffect(node, { kind, name, value }) {
  if (kind === "save") {
    node.disk.set(name, value);
  } else if (kind === "set") {
    node.timers.set(name, value);
  } else if (kind === "cancel") {
    node.timers.delete(name);
  } else {
    node.life = kind === "start" ? "up" : "down";
    node.variables.clear();
    node.timers.clear();
  }
}

/** @param {States} old
 * @param {Change} change */
function changed(old, change) {
  const states = { ...old };
  for (const name of new Set([...change.effects.map(({ node }) => node), ...Object.keys(change.nodes)])) {
    const { life, variables, disk, timers } = old[name];
    states[name] = { life, variables: new Map(variables), disk: new Map(disk), timers: new Map(timers) };
  }
  change.effects.forEach((effect) => applyEffect(states[effect.node], effect));
  for (const [name, description] of Object.entries(change.nodes)) {
    states[name].variables = new Map(states[name].life === "up" ? description?.variables : []);
  }
  return states;
}

/** The states before and after each line that has steps. A story without such a line gets an empty one.
 * @param {Story} story */
export function followStory(story) {
  /** @type {States} */
  let states = {};
  for (let number = 1; number <= story.nodes; number++) {
    states[`node${number}`] = {
      life: "notStarted",
      variables: new Map(),
      disk: new Map(),
      timers: new Map(),
    };
  }
  /** @type {StoryLine} */
  const start = { kind: "step", text: "", number: "", time: "", before: story.rest, during: NO_CHANGE };
  const lines = story.lines.some((line) => line.during) ? story.lines : [start];

  return lines.flatMap((line) => {
    if (!line.before || !line.during) {
      return [];
    }
    const before = changed(states, line.before);
    states = changed(before, line.during);
    return [{ line, before, after: states, during: line.during }];
  });
}

/** @param {Story} story */
export function finalStates(story) {
  const steps = followStory(story);
  return changed(steps[steps.length - 1].after, story.rest);
}

/** @typedef {ReturnType<typeof followStory>[number]} Step */

/** @param {Step} step
 * @param {string} node
 * @param {(typeof GROUPS)[number]} group
 * @param {string} name */
function drawCell({ before, after, during }, node, group, name) {
  const old = before[node][group].get(name);
  const value = after[node][group].get(name);
  const isSet = (/** @type {Effect} */ effect) =>
    effect.kind === "set" && effect.node === node && effect.name === name;

  if (old === value && value !== undefined && group === "timers" && during.effects.some(isSet)) {
    return make("td", { class: "changed" }, make("ins", {}, value), ` (${say("setAgain")})`);
  }
  if (old === value) {
    return make("td", {}, value ?? "");
  }
  const entries = drawChangedEntries(old ?? "", value ?? "");
  return make(
    "td",
    { class: entries ? "changed in-part" : "changed" },
    ...(entries ?? drawChange(old, value)),
  );
}

/** Each step has the rows of the whole story, so that a value stays in its place.
 * @param {Step[]} steps
 * @param {Step} step */
export function drawStates(steps, step) {
  const nodes = Object.keys(step.after);
  const heads = nodes.map((node) => {
    const { life } = step.after[node];
    const colour = life === "down" ? "bad" : "muted";
    const remark = life === "up" ? [] : [" ", make("span", { class: colour }, say(life))];
    const properties = {
      scope: "col",
      class: node === step.line.node ? "acts" : "",
      style: `width: ${100 / nodes.length}%`,
    };
    return make("th", properties, node, ...remark);
  });
  const all = steps.flatMap(({ before, after }) => [...Object.values(before), ...Object.values(after)]);
  const bodies = GROUPS.map((group) => {
    const names = [...new Set(all.flatMap((state) => [...state[group].keys()]))];
    const title = names.length > 0 ? say(group) : say("none", say(group));
    const rows = names.map((name) =>
      make(
        "tr",
        {},
        make("th", { scope: "row" }, name),
        ...nodes.map((node) => drawCell(step, node, group, name)),
      ),
    );
    const heading = make("tr", {}, make("th", { class: "group", colSpan: nodes.length + 1 }, title));
    return make("tbody", { "data-group": group }, heading, ...rows);
  });
  return make("table", {}, make("thead", {}, make("tr", {}, make("td", {}), ...heads)), ...bodies);
}
