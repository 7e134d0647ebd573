/* Starts the page, and connects its controls. */
import { followAddress, recordAddress } from "../../../lab/lesson/ui/address.js";
import { restoreLanguage, switchLanguage } from "../../../lab/lesson/ui/language.js";
import { Lesson, hasLesson } from "../../../lab/lesson/ui/lesson/lesson.js";
import { field, part } from "../../../lab/lesson/ui/parts.js";
import { load, save, watchOtherTabs } from "../../../lab/lesson/ui/storage.js";
import { translatePage } from "../../../lab/lesson/ui/words.js";
import { makeBorderMovable } from "./border.js";
import { LANGUAGES, exercises } from "./contents.js";
import { drawCourse, showScene, shownScene } from "./course.js";
import { Editor } from "./editor.js";
import { FileCommands, announce } from "./file_commands.js";
import { prepare } from "./lab.js";
import { Player } from "./play/play.js";
import { parseScene } from "./play/scene_file.js";
import { drawTask, drawTexts, hasTutorial } from "./reading.js";
import { showError, showNothing, showOutdated } from "./result.js";
import { Stepper } from "./stepper.js";
import { isTabShown, makeTabs, showTab } from "./tabs.js";
import { Trial, showPhase } from "./trial.js";
import { VIEWS, isEditorShown, showEditor, showView, shownView } from "./views.js";
import { say } from "./words.js";
import { chooseAlgorithm, workspaceOf } from "./workspace.js";

const FIRST_EXERCISE = "mutual-exclusion";

/** @type {import("./tabs.js").Tab[]} */
const TABS = [
  "task",
  "guide",
  ...(hasTutorial ? /** @type {const} */ (["tutorial"]) : []),
  "result",
  "play",
  "about",
];

/** @type {Trial | null} The one whose result is shown. */
let trial = null;

/** The lesson needs neither the exercise's texts nor the editor, so it appears before they are drawn. */
let isWorkDrawn = false;

/** Falls back to what the page has.
 * @param {string | null} name
 * @param {string | null} wanted */
function findWorkspace(name, wanted) {
  const named = (/** @type {string | null} */ other) => exercises.find((each) => each.name === other);
  const exercise = named(name) ?? named(FIRST_EXERCISE) ?? exercises[0];
  return workspaceOf(exercise, exercise.languages.find((each) => each === wanted) ?? exercise.languages[0]);
}

const editor = new Editor(findWorkspace(load("exercise"), load("language")));
const stepper = new Stepper(editor, showTab, takeOver);
const player = new Player(editor, stepper);
const fileCommands = new FileCommands(
  editor,
  (wanted) => choose(editor.workspace.exercise.name, wanted),
  openScene,
);
const lesson = new Lesson();

/** @type {import("./reading.js").Commands} */
const commands = {
  run,
  runInBackground,
  choose,
  demand,
  replace: (name, text, known) => fileCommands.replace(name, text, known),
};

// ---- Running ----

/** Returns undefined if the page now shows this run's result, or else the word that says why it does not.
 * @returns {Promise<"badSeed" | "stopped" | undefined>} */
async function runInBackground() {
  if (!field("seed").reportValidity()) {
    announce(say("badSeed")); // a phone may hide the field
    return "badSeed";
  }
  trial?.cancel();
  trial = new Trial(editor, stepper, field("seed").value.trim(), editor.name);
  announce();
  return (await trial.run()) ? undefined : "stopped";
}

function run() {
  showTab("result");
  runInBackground();
}

/** @param {"notRun" | "stopped"} word */
function dropResult(word) {
  trial?.cancel();
  trial = null;
  showPhase("idle");
  showNothing(word);
  stepper.show(undefined, "", false);
}

/** Shows what the last run of this workspace has found, if anything. */
function restoreResult() {
  const stored = editor.workspace.result();
  dropResult("notRun");
  if (stored) {
    trial = new Trial(editor, stepper, stored.seed, stored.verdict.file);
    trial.restore(stored);
    editor.onChange();
  }
}

// ---- Playing ----

/** A search would keep each move waiting.
 * @param {import("./tabs.js").Tab} tab */
function onTab(tab) {
  if (tab === "play" && document.body.dataset.phase === "running") {
    dropResult("stopped");
  }
  if (tab === "result" || tab === "play") {
    stepper.moveTo(tab);
  }
  if (tab === "play") {
    player.resume();
  } else if (stepper.tab === "play") {
    stepper.showInEditor();
  }
}

/** @param {Story} story
 * @param {number} steps */
function takeOver(story, steps) {
  if (stepper.tab === "play") {
    showTab("play");
    player.goBackTo(steps);
  } else if (player.mayReplaceGame()) {
    player.reset();
    showTab("play");
    player.takeOver(story.trace, steps);
  }
}

/** A scene without its program is played with the code in the editor.
 * @param {string} name
 * @param {string} text */
function openScene(name, text) {
  const { scene, programs, exercise, algorithm } = parseScene(text);
  if (exercise === undefined || scene.steps.length === 0) {
    announce(say("noScene", name));
  } else if (!exercises.some((each) => each.name === exercise)) {
    announce(say("otherExercise", name, exercise));
  } else {
    choose(exercise);
    const { choices, ownAlgorithm, defaultAlgorithm } = editor.workspace.exercise;
    // A default algorithm keeps the exercise's levels, so a scene without one must not switch it off.
    if (algorithm !== undefined || defaultAlgorithm === undefined) {
      demand(ownAlgorithm ?? choices.find((each) => each === algorithm));
    }
    showView("work");
    const hasPrograms = programs.size === 0 || fileCommands.takePrograms(programs);
    if (hasPrograms && player.mayReplaceGame()) {
      showTab("play");
      player.open(scene);
    }
  }
}

function restorePlay() {
  player.reset();
  if (isTabShown("play")) {
    player.resume();
  }
}

// ---- Choosing ----

/** A new visitor gets the lesson, and a handout its task. */
function firstView() {
  return hasLesson ? (VIEWS.find((view) => view === load("view")) ?? "lesson") : "work";
}

function drawChoice() {
  const { exercise, language: chosen } = editor.workspace;
  const titles = exercises.map((each) => new Option(each.title(), each.name, false, each === exercise));
  const languages = exercise.languages.map(
    (each) => new Option(LANGUAGES[each].title, each, false, each === chosen),
  );
  const algorithms = exercise.choices.map(
    (each) => new Option(exercise.algorithmTitle(each), each, false, each === exercise.algorithm),
  );

  part("algorithm").replaceChildren(new Option(say("anyAlgorithm"), ""), ...algorithms);
  part("algorithm").hidden = algorithms.length === 0;
  part("exercise").replaceChildren(...titles.sort((a, b) => a.text.localeCompare(b.text)));
  part("language").replaceChildren(...languages);
  document.title = `${exercise.title()} · Ordem`;
  drawTask(exercise, commands);
  announce();
  save("exercise", exercise.name);
  save("language", chosen);
  recordAddress();
}

/** @param {string} name
 * @param {string} wanted */
function choose(name, wanted = editor.workspace.language) {
  const workspace = findWorkspace(name, wanted);
  if (workspace !== editor.workspace) {
    editor.show("", workspace);
    restoreResult();
    restorePlay();
    drawChoice();
  }
}

/** @param {string | undefined} algorithm */
function demand(algorithm) {
  const { exercise } = editor.workspace;
  if (algorithm !== exercise.algorithm) {
    chooseAlgorithm(exercise, algorithm);
    restoreResult();
    restorePlay();
    drawChoice();
  }
}

/** @param {string} name */
function openExercise(name) {
  choose(name);
  showView("work");
  showTab("task");
}

/** @param {import("./views.js").View} view */
function openView(view) {
  if (view !== "lesson" && !isWorkDrawn) {
    drawWork();
  }
  showView(view);
  lesson.leave();
  if (view === "lesson") {
    lesson.open();
  } else if (view === "course") {
    drawCourse(openExercise);
  }
}

/** Draws all that belongs to the exercise, in the reader's language. */
function drawWork() {
  isWorkDrawn = true;
  showEditor(isEditorShown());
  drawTexts(commands);
  drawChoice();
  editor.show();
  restorePlay();
  if (trial?.isRepeatable() && !isTabShown("play")) {
    trial.cancel(); // the engine has worded the result
    trial = new Trial(editor, stepper, trial.seed, trial.file);
    trial.run();
  } else {
    restoreResult();
  }
}

// ---- The address ----

function describeView() {
  const [view, scene] = [shownView(), shownScene()];
  if (view === "lesson") {
    return ["lesson", String(lesson.step + 1)];
  }
  if (view === "course") {
    return scene === undefined ? ["course"] : ["scene", scene];
  }
  const tab = TABS.filter((each) => each !== "task" && isTabShown(each));
  return ["exercise", editor.workspace.exercise.name, ...tab];
}

/** @param {string[]} words */
function openAddress([kind, name, tab]) {
  if (kind === "exercise" && exercises.some((each) => each.name === name)) {
    openView("work");
    choose(name);
    showTab(TABS.find((each) => each === tab) ?? "task");
  } else if (hasLesson && kind === "lesson") {
    showView("lesson");
    lesson.open(Number(name) - 1);
  } else if (hasLesson && ["course", "scene", "exercise"].includes(kind)) {
    openView("course");
  } else {
    openView(firstView());
  }
  showScene(kind === "scene" ? name : undefined);
}

// ---- The controls ----

/** @param {KeyboardEvent} event */
function onKey(event) {
  if (part("work").hidden) {
    return;
  }
  if (event.key === "Enter" && (event.ctrlKey || event.metaKey)) {
    event.preventDefault();
    run();
  } else if (event.key === "F8") {
    event.preventDefault();
    stepper.move(event.shiftKey ? -1 : 1);
  }
}

editor.onChange = () => {
  showOutdated(trial !== null && trial.code !== editor.workspace.fingerprint());
  player.showOutdated();
};
addEventListener("keydown", onKey);
watchOtherTabs(() => isWorkDrawn && editor.show());
part("run").onclick = () => (document.body.dataset.phase === "running" ? dropResult("stopped") : run());
part("every-step").onchange = () => trial?.showEveryStep(field("every-step").checked);
part("language").onchange = () => choose(field("exercise").value, field("language").value);
part("algorithm").onchange = () => demand(field("algorithm").value || undefined);
part("exercise").onchange = () => openExercise(field("exercise").value);
part("onward-exercise").hidden = false;
part("onward-exercise").onclick = () => {
  openView("work");
  openExercise(FIRST_EXERCISE);
};
part("views").hidden = !hasLesson;
VIEWS.forEach((view) => (part(`view-${view}`).onclick = () => openView(view)));
part("translate").onclick = () => {
  switchLanguage();
  if (isWorkDrawn) {
    drawWork();
  }
  openView(shownView() ?? firstView());
};
part("toggle-editor").onclick = () => {
  showEditor(!isEditorShown());
  if (isEditorShown()) {
    stepper.showInEditor();
    part("writing").scrollIntoView({ block: "nearest" }); // on a phone, it is below the stage
  }
};
part("more").onclick = () => {
  part("more").setAttribute("aria-expanded", String(part("more").getAttribute("aria-expanded") !== "true"));
};

restoreLanguage();
makeTabs(TABS, onTab);
makeBorderMovable();
translatePage();
followAddress(describeView, openAddress);
prepare().catch((error) => {
  showError(say("crashed", error.message));
  showTab("result");
});
