/* The run that is shown: that of the result, or the one that is being played. The chosen step is marked in
 * the timeline and in the editor, and shows the nodes. */
import { part, reveal } from "../../../lab/lesson/ui/parts.js";
import { chooseTarget, marksOfError, marksOfStep } from "./code_marks.js";
import { drawStates, followStory } from "./states.js";
import { isTabShown } from "./tabs.js";
import { drawTimeline } from "./timeline.js";
import { isEditorShown, showEditor } from "./views.js";
import { say } from "./words.js";

/** @typedef {import("./editor.js").Mark} Mark */
/** @typedef {import("./states.js").Step} Step */
/** @typedef {"result" | "play"} StepperTab */

/** @typedef {object} Shown
 * @property {Story} [story]
 * @property {string} [caption]
 * @property {string} [ifKept] the headline if the story does not fail
 * @property {boolean} [isStuck] it does not fail yet, but can only end in a failure
 * @property {boolean} [offersEveryStep]
 * @property {string} [number] of the chosen step */

export class Stepper {
  /** @type {StepperTab} The one that has the timeline. */
  tab = "result";
  /** @type {(line: StoryLine) => void} Called when the student chooses a step of the played run. */
  onLookBack = () => {};
  /** @type {Record<StepperTab, Shown>} */
  #shown = { result: {}, play: {} };
  /** @type {Step[]} */
  #steps = [];
  /** @type {Element[]} The row of each step in the timeline. */
  #rows = [];
  #chosen = -1;
  /** @type {Mark[]} */
  #errors = [];

  /** @param {import("./editor.js").Editor} editor
   * @param {(tab: StepperTab) => void} showTab
   * @param {(story: Story, steps: number) => void} takeOver */
  constructor(editor, showTab, takeOver) {
    this.editor = editor;
    this.showTab = showTab;
    part("previous").onclick = () => this.move(-1);
    part("next").onclick = () => this.move(1);
    part("take-over").onclick = () => {
      const { story } = this.#shown[this.tab];
      if (story) {
        takeOver(story, this.#steps[this.#chosen]?.line.end ?? 0);
      }
    };
    part("story").onkeydown = (event) => this.#onKey(event);
    part("story").onclick = (event) => {
      const index = this.#rows.findIndex((row) => event.composedPath().includes(row));
      if (index >= 0) {
        this.#choose(index);
      }
    };
  }

  /** Sets the story of the result. The chosen step stays, if the new story has the same ending.
   * @param {Story | undefined} story
   * @param {string} caption
   * @param {boolean} offersEveryStep */
  show(story, caption, offersEveryStep) {
    const old = this.#shown.result;
    const number = story?.headline === old.story?.headline ? old.number : undefined;
    this.#shown.result = {
      story,
      caption: `${caption}:`,
      ifKept: say("nothingBroken"),
      offersEveryStep,
      number,
    };
    if (this.tab === "result") {
      this.#draw();
    }
  }

  /** @param {Play | null} play */
  showPlay(play) {
    const others = play?.broken.slice(1).map(({ title }) => title) ?? [];
    this.#shown.play = {
      story: play?.story,
      caption: others.length > 0 ? say("alsoBroken", others.join("; ")) : "",
      ifKept: say(play?.isCalm ? "nothingBroken" : "keptSoFar"),
      isStuck: play?.isStuck,
    };
    if (this.tab === "play") {
      this.#draw();
    }
  }

  /** @param {StepperTab} tab */
  moveTo(tab) {
    if (tab !== this.tab) {
      this.tab = tab;
      part(tab).append(part("failure"));
      part(tab === "play" ? "play-verdict" : "story-heading").prepend(part("headline"));
      this.#draw();
    }
  }

  /** @param {string} message */
  markError(message) {
    this.#findError(message);
    this.editor.mark(this.#errors, this.#errors[0]);
  }

  /** @param {string} message */
  #findError(message) {
    this.#errors = marksOfError(message, Object.keys(this.editor.workspace.files()));
  }

  /** From no step, backwards leads to the last one.
   * @param {number} distance */
  move(distance) {
    const from = this.#chosen < 0 && distance < 0 ? this.#steps.length : this.#chosen;
    if (this.#steps.length > 0) {
      this.#choose(Math.max(0, Math.min(from + distance, this.#steps.length - 1)));
    }
  }

  /** A run that is being played shows its last step. */
  #draw() {
    const { story, caption = "", offersEveryStep, number } = this.#shown[this.tab];

    this.#steps = story ? followStory(story) : [];
    this.#rows = drawTimeline(story);
    this.#chosen = -1;
    part("failure").hidden = part("headline").hidden = part("stepper").hidden = story === undefined;
    part("failure").classList.remove("stale");
    part("detail").hidden = !offersEveryStep;
    part("headline").replaceChildren(make("span", { class: "muted" }, caption), this.#drawVerdict());
    part("proof").replaceChildren(...this.#drawProof());
    part("states").hidden = true;
    part("step").replaceChildren(make("span", { class: "muted" }, say("chooseStep")));
    this.#findError(story?.fails ? story.headline : "");

    const index = this.#steps.findLastIndex(
      ({ line }) => this.tab === "play" || (number && line.number === number),
    );
    if (index >= 0) {
      this.#display(index);
    } else {
      this.editor.mark(this.#errors, this.#errors[0]);
    }
  }

  #drawVerdict() {
    const { story, ifKept, isStuck } = this.#shown[this.tab];
    if (story?.fails) {
      return make("b", { class: "bad" }, `✗ ${story.headline}`);
    }
    return isStuck
      ? make("b", { class: "doubt" }, say("stuck"))
      : make("b", { class: "good" }, `✓ ${ifKept}`);
  }

  /** A button for each step that the verdict cites. */
  #drawProof() {
    const buttons = this.#steps.flatMap(({ line }, index) =>
      line.number !== "" && line.slot?.isCited
        ? [" ", make("button", { onclick: () => this.#choose(index) }, line.number)]
        : [],
    );
    return buttons.length > 0 ? [say("proof"), ...buttons] : [];
  }

  /** @param {KeyboardEvent} event */
  #onKey(event) {
    const all = this.#steps.length;
    const distance = { ArrowDown: 1, ArrowRight: 1, ArrowUp: -1, ArrowLeft: -1, End: all, Home: -all }[
      event.key
    ];
    if (distance !== undefined && !event.altKey) {
      event.preventDefault();
      this.move(distance);
    }
  }

  /** @param {number} index */
  #choose(index) {
    this.showTab(this.tab);
    if (this.tab === "play") {
      showEditor(true); // the nodes at that step stand below it
    }
    this.#display(index);
    if (this.tab === "play") {
      this.onLookBack(this.#steps[index].line);
    }
  }

  /** @param {number} index */
  #display(index) {
    const step = this.#steps[index];
    const { kind, number, node, text } = step.line;

    this.#rows[this.#chosen]?.removeAttribute("aria-current");
    this.#rows[index]?.setAttribute("aria-current", "step");
    this.#chosen = index;
    this.#shown[this.tab].number = number;

    const numbered = kind === "step" ? "afterStep" : "afterSteps";
    const when = number === "" ? say("afterStart") : say(numbered, number);
    part("step").replaceChildren(make("b", {}, when), ` ${node ?? ""} ${text}`);
    if (!isTabShown("play") || isEditorShown()) {
      this.showInEditor();
    }
    reveal(part("story"), this.#rows[index]);
  }

  /** Marks the lines of the chosen step, and shows its nodes. A hidden editor does not follow the steps,
   * because that would slow each move down. So call this when it appears. */
  showInEditor() {
    const step = this.#steps[this.#chosen];
    if (step === undefined) {
      return;
    }
    const marks = marksOfStep(step);

    part("states").hidden = false;
    part("states").replaceChildren(drawStates(this.#steps, step));
    this.editor.mark([...marks, ...this.#errors], chooseTarget(marks));
    reveal(part("states"), part("states").querySelector(".changed"));
  }
}
