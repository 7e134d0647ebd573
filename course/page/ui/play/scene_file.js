/* A played run as a scene of `lab live` (course/docs/scenes.md). The engine reads its lines; this file only
 * takes it apart and puts it together. */

/** @typedef {object} Scene
 * @property {string} settings the head, without the title and the programs
 * @property {string[]} steps each with its actions; the first starts the nodes */

const FOR_A_CLASS = /^(title|expect|ask|answer|choose)(\s|$)/i;

/** @param {string} text */
export function parseScene(text) {
  /** @type {Scene} */
  const scene = { settings: "", steps: [] };
  /** @type {Map<string, string>} Only the programs that the scene contains. */
  const programs = new Map();
  let program = "";

  for (const line of text.split("\n")) {
    const words = line.trim();
    if (line.startsWith("|")) {
      programs.set(program, `${programs.get(program) ?? ""}${line.replace(/^\| ?/, "")}\n`);
    } else if (/^program\s/i.test(words)) {
      program = words.replace(/^\S+\s+/, "");
    } else if (/^step\s/i.test(words)) {
      scene.steps.push(`${words}\n`);
    } else if (words === "" || words.startsWith("#") || FOR_A_CLASS.test(words)) {
      continue;
    } else if (scene.steps.length === 0) {
      scene.settings += `${words}\n`;
    } else {
      scene.steps[scene.steps.length - 1] += `  ${words}\n`;
    }
  }
  const exercise = scene.settings.match(/^exercise\s+(?:.*\/)?([^/\n]+?)\/?(?:\s+\d+)?$/im)?.[1];
  const algorithm = scene.settings.match(/^algorithm\s+(\S+)/im)?.[1];
  return { scene, programs, exercise, algorithm };
}

/** @param {string} title
 * @param {Scene} scene
 * @param {[string, string][]} programs the names and the texts; the node's file comes first */
export function writeScene(title, { settings, steps }, programs) {
  const quote = (/** @type {string} */ text) => `| ${text.replace(/\n$/, "").replaceAll("\n", "\n| ")}`;
  const files = programs.map(([name, text]) => `\nprogram ${name}\n${quote(text)}\n`);
  return `title ${title}\n${settings}\n${steps.join("")}${files.join("")}`;
}

/** One step with the actions of all. A single step keeps its own caption.
 * @param {string[]} steps
 * @param {string} caption */
export function joinSteps(steps, caption) {
  const actions = steps.map((step) => step.slice(step.indexOf("\n") + 1));
  return steps.length === 1 ? steps[0] : `step ${caption}\n${actions.join("")}`;
}

/** The lines with which `lab live --play` checks the verdict.
 * @param {Play["broken"]} broken */
export function expectations(broken) {
  return broken.map(({ key }) => `  expect violated ${key}\n`).join("") || "  expect kept\n";
}

/** @param {string} settings
 * @param {string[]} givens one for each node */
export function withGivens(settings, givens) {
  const lines = givens.map((given, index) => `given node${index + 1} ${given}\n`);
  return settings.replace(/^given\s.*\n/gim, "") + lines.join("");
}
