/* The texts beside the editor: the task, the guide, the tutorial and the licences. */
import { readText } from "../../../lab/lesson/ui/files.js";
import { part } from "../../../lab/lesson/ui/parts.js";
import { exercises, readPage } from "./contents.js";
import { drawMarkdown, findHeading } from "./markdown.js";
import { showTab } from "./tabs.js";
import { say } from "./words.js";

const TUTORIAL = {
  page: "/course/docs/tutorial",
  exercise: "mutual-exclusion",
  file: "mutex.py",
  start: /^## /m,
};

/** @typedef {object} Commands
 * @property {() => void} run
 * @property {() => Promise<import("./words.js").Word | undefined>} runInBackground
 * @property {(exercise: string, language?: import("./contents.js").Language) => void} choose
 * @property {(algorithm: string | undefined) => void} demand
 * @property {(name: string, text: string, known: string[]) => boolean} replace */

/** A handout has no tutorial, because that contains a solution. */
export const hasTutorial = readPage(TUTORIAL.page) !== undefined;

/** @param {import("./tabs.js").Tab} tab
 * @param {string} anchor */
function goTo(tab, anchor) {
  showTab(tab);
  findHeading(part(tab), anchor)?.scrollIntoView();
}

/** @param {import("./tabs.js").Tab} tab that has the link
 * @param {string} target
 * @param {Commands} commands */
function resolveLink(tab, target, commands) {
  const [path, anchor = ""] = target.split("#");
  const folder = path.match(/([^/]+)\/README[^/]*$/)?.[1];

  if (path === "") {
    return () => goTo(tab, anchor);
  }
  if (/(^|\/)node(\.pt-BR)?\.md$/i.test(path)) {
    return () => goTo("guide", anchor);
  }
  if (folder !== undefined && exercises.some(({ name }) => name === folder)) {
    return () => {
      commands.choose(folder);
      goTo("task", anchor);
    };
  }
  return undefined;
}

/** @param {import("./tabs.js").Tab} tab
 * @param {string} markdown
 * @param {string} folder
 * @param {Commands} commands */
function drawPage(tab, markdown, folder, commands) {
  const resolve = (/** @type {string} */ target) => resolveLink(tab, target, commands);
  part(tab).replaceChildren(drawMarkdown(markdown, folder, { run: commands.run, resolve }));
}

/** @param {import("./contents.js").Exercise} exercise
 * @param {Commands} commands */
export function drawTask(exercise, commands) {
  drawPage(
    "task",
    readPage(`${exercise.folder}/README`) ?? `# ${exercise.title()}`,
    exercise.folder,
    commands,
  );
  if (exercise.lastLevel !== undefined) {
    part("task").prepend(make("p", { class: "notice" }, say("lastLevel", exercise.lastLevel)));
  }
  if (exercise.algorithm !== undefined) {
    const title = exercise.algorithmTitle(exercise.algorithm);
    part("task").prepend(make("p", { class: "notice" }, say("ownAlgorithm", title)));
  }
  part("task").scrollTop = 0;
}

/** The earlier sections need real processes, and the tutorial marks what else is only for a terminal. Lines
 * that name files of the lab are left out of the outputs.
 * @param {Commands} commands */
function drawTutorial(commands) {
  const whole = String(readPage(TUTORIAL.page));
  const text = whole
    .slice(whole.search(TUTORIAL.start))
    .replace(/^### /gm, "## ")
    .replace(/<!-- terminal -->.*?<!-- \/terminal -->/gs, "")
    .replace(/^[^`\n]+: +build\/.*\n/gm, "");

  drawPage("tutorial", text.replace(TUTORIAL.start, "# "), "/course/docs", commands);
  const blocks = [...part("tutorial").querySelectorAll("pre:has(.language-python), .runs")];
  const examples = blocks.filter((block) => block.matches("pre")).map((block) => String(block.textContent));
  for (const [index, button] of blocks.entries()) {
    if (button instanceof HTMLButtonElement) {
      const example = blocks.slice(0, index).findLast((block) => block.matches("pre"));
      button.textContent = say("runCode");
      button.onclick = () => runExample(button, String(example?.textContent), examples, commands);
    }
  }
}

/** The tutorial stays in view, with the verdict beside the button.
 * @param {HTMLElement} button
 * @param {string} example
 * @param {string[]} examples
 * @param {Commands} commands */
async function runExample(button, example, examples, commands) {
  commands.choose(TUTORIAL.exercise, "python");
  commands.demand(undefined);
  if (!commands.replace(TUTORIAL.file, example, examples)) {
    return;
  }
  const outcome = make("span", { class: "outcome", role: "status" }, say("searching"));
  part("tutorial").querySelector(".outcome")?.remove();
  button.after(outcome);
  const obstacle = await commands.runInBackground();
  if (obstacle !== undefined) {
    outcome.textContent = say(obstacle);
    return;
  }
  const verdict = part("verdict").querySelector("h2");
  outcome.replaceChildren(
    make("b", { class: verdict?.className }, verdict?.textContent ?? ""),
    make("button", { onclick: () => showTab("result") }, say("showRepetition")),
  );
}

function drawLicences() {
  /** @type {{name: string, text: string}[]} */
  const licences = JSON.parse(String(readText("/licences.json")));
  part("about").replaceChildren(
    make("h1", {}, say("about")),
    make("p", {}, say("bundled")),
    ...licences.map(({ name, text }) =>
      make("details", {}, make("summary", {}, name), make("pre", {}, text)),
    ),
  );
}

/** Draws all but the task.
 * @param {Commands} commands */
export function drawTexts(commands) {
  drawPage("guide", String(readPage("/course/docs/node")), "/course/docs", commands);
  if (hasTutorial) {
    drawTutorial(commands);
  }
  drawLicences();
}
