/* The course: the exercises in the order of the semester, with their scenes and the student's points. */
import { recordAddress } from "../../../lab/lesson/ui/address.js";
import { readText } from "../../../lab/lesson/ui/files.js";
import { unpack } from "../../../lab/lesson/ui/packing.js";
import { part } from "../../../lab/lesson/ui/parts.js";
import { language } from "../../../lab/lesson/ui/words.js";
import { assets, exercises } from "./contents.js";
import { say } from "./words.js";
import { workspaceOf } from "./workspace.js";

/** @typedef {{name: string, exercise: string, title: [string, string]}} Scene */

/** @type {{topics: string[], scenes: Scene[]}} builder/full_page.js writes it. */
const { topics = [], scenes = [] } = JSON.parse(readText("/course.json") ?? "{}");

const dialog = /** @type {HTMLDialogElement} */ (part("scene"));

/** @type {Scene | undefined} */
let shown;

const titleOf = (/** @type {Scene} */ scene) => scene.title[Number(language.isPortuguese)];

export const shownScene = () => shown?.name;

/** A scene is a page that `lab live` has saved. It has the states of a run, and not the program.
 * @param {string | undefined} name without a scene of this name, the dialog closes */
export async function showScene(name) {
  const scene = (shown = scenes.find((each) => each.name === name));
  recordAddress();
  dialog.querySelector("iframe")?.remove();
  if (scene === undefined) {
    dialog.close();
    return;
  }
  await assets; // the scenes end the page
  const packed = String(document.querySelector(`script[data-scene="${scene.name}"]`)?.textContent);
  const html = new TextDecoder().decode(await unpack(packed));
  if (scene !== shown || dialog.querySelector("iframe")) {
    return;
  }
  const frame = make("iframe", { title: titleOf(scene), onload: () => frame.focus() });
  frame.setAttribute("sandbox", "allow-scripts allow-modals");
  frame.srcdoc = html.replace("<html ", `<html data-language="${document.documentElement.lang}" `);
  part("scene-name").textContent = `lab live ${scene.name}`;
  dialog.append(frame);
  dialog.showModal();
}

part("scene-close").onclick = dialog.oncancel = () => showScene(undefined);

/** @param {string} exercise */
function drawScenes(exercise) {
  return scenes
    .filter((scene) => scene.exercise === exercise)
    .map((scene) => make("button", { onclick: () => showScene(scene.name) }, `▶ ${titleOf(scene)}`));
}

/** The best of the last results in each language.
 * @param {import("./contents.js").Exercise} exercise */
function drawPoints(exercise) {
  const counted = exercise.languages.flatMap(
    (each) => workspaceOf(exercise, each).result()?.verdict.points ?? [],
  );
  const best = counted.sort((a, b) => b.earned - a.earned).at(0);
  if (best === undefined) {
    return make("span", { class: "muted" }, say("notTried"));
  }
  return make("b", { class: best.earned === best.most ? "good" : "" }, say("points", best.earned, best.most));
}

/** @param {(exercise: string) => void} open */
export function drawCourse(open) {
  const rows = topics.flatMap((name) => {
    const exercise = exercises.find((each) => each.name === name);
    if (exercise === undefined) {
      return [];
    }
    const title = make("button", { class: "opens", onclick: () => open(name) }, exercise.title());
    const row = [title, make("span", { class: "scenes" }, ...drawScenes(name)), drawPoints(exercise)];
    return [make("li", { "data-exercise": name }, ...row)];
  });
  part("topics").replaceChildren(...rows);
}
