/* The story of a run. The chosen step is marked in the diagram and in the editor, and shows the nodes. */
import { part, reveal } from "./parts.js";
import { drawStates, followStory } from "./states.js";
import { say } from "./words.js";

/** @typedef {import("./editor.js").Mark} Mark */

/** @param {StoryLine} line */
function drawLine({ kind, number, time, node, text }) {
  if (kind === "remark" || kind === "detail") {
    return make("div", { class: kind }, text);
  }
  return make(
    "div",
    { class: kind, role: "option", "aria-selected": "false" },
    make("span", { class: "number" }, number),
    " ",
    make("span", { class: "time" }, time),
    " ",
    ...(node ? [make("b", {}, node), " "] : []),
    text,
  );
}

/** The handler of a step, and the lines that ran.
 * @param {import("./states.js").Step} step
 * @returns {Mark[]} */
function marksOf({ line, during }) {
  const description = line.node ? during.nodes[line.node] : null;
  /** @type {Mark[]} */
  const marks = [];
  if (description?.handler) {
    const { file, first, last } = description.handler;
    for (let number = first; number <= last; number++) {
      marks.push({ file, line: number, style: "in-handler" });
    }
  }
  description?.lines.forEach(([file, number]) => marks.push({ file, line: number, style: "has-run" }));
  return marks;
}

/** The editor shows the last line that ran in the handler, or else the handler's first line.
 * @param {Mark[]} marks */
function chooseTarget(marks) {
  const handler = marks.filter(({ style }) => style === "in-handler");
  const ran = marks.filter(({ style }) => style === "has-run");
  const hasRun = (/** @type {Mark} */ mark) =>
    ran.some(({ file, line }) => file === mark.file && line === mark.line);
  return handler.findLast(hasRun) ?? handler[0] ?? ran[0];
}

export class Stepper {
  /** @type {import("./states.js").Step[]} */
  #steps = [];
  /** @type {HTMLElement[]} The element of each step in the story. */
  #options = [];
  #chosen = -1;
  #headline = "";
  /** @type {Mark[]} */
  #errors = [];

  /** @param {import("./editor.js").Editor} editor
   * @param {() => void} onChoice */
  constructor(editor, onChoice) {
    this.editor = editor;
    this.onChoice = onChoice;
    part("previous").onclick = () => this.move(-1);
    part("next").onclick = () => this.move(1);
    part("story").onkeydown = (event) => this.#onKey(event);
    part("diagram").onclick = ({ target }) => {
      const row = /** @type {Element} */ (target).closest(".event");
      const index = this.#steps.findIndex(({ line }) => row !== null && this.#rowOf(line) === row);
      if (index >= 0) {
        this.#choose(index);
      }
    };
  }

  /** The chosen step stays, if the new story has the same ending.
   * @param {Story | undefined} story
   * @param {string} caption
   * @param {boolean} offersEveryStep */
  show(story, caption, offersEveryStep) {
    const number = story?.headline === this.#headline ? this.#steps[this.#chosen]?.line.number : undefined;
    this.#steps = story ? followStory(story) : [];
    this.#headline = story?.headline ?? "";
    part("failure").hidden = part("stepper").hidden = story === undefined;
    part("failure").classList.remove("stale");
    part("detail").hidden = !offersEveryStep;
    this.#draw(story, caption);

    this.#chosen = -1;
    part("states").hidden = true;
    part("step").replaceChildren(make("span", { class: "muted" }, say("chooseStep")));
    this.markError(story?.fails ? story.headline : "");
    const index = this.#steps.findIndex(({ line }) => number && line.number === number);
    if (index >= 0) {
      this.#display(index);
    }
  }

  /** Marks the first line of the student's files that a message names, as in "raft.py:12".
   * @param {string} message */
  markError(message) {
    const places = [...message.matchAll(/\.(?:py|[mc]?js):(\d+)/g)];
    const names = Object.keys(this.editor.workspace.files()).sort((a, b) => b.length - a.length);
    this.#errors = places.slice(0, 1).flatMap((place) => {
      const before = message.slice(0, place.index + place[0].indexOf(":"));
      const file = names.find((name) => before.endsWith(name));
      return file === undefined ? [] : [{ file, line: Number(place[1]), style: "has-error" }];
    });
    this.editor.mark(this.#errors, this.#errors[0]);
  }

  /** From no step, backwards leads to the last one.
   * @param {number} distance */
  move(distance) {
    const from = this.#chosen < 0 && distance < 0 ? this.#steps.length : this.#chosen;
    if (this.#steps.length > 0) {
      this.#choose(Math.max(0, Math.min(from + distance, this.#steps.length - 1)));
    }
  }

  /** @param {Story | undefined} story
   * @param {string} caption */
  #draw(story, caption) {
    const headline = `${story?.fails ? "✗" : "✓"} ${this.#headline}`;
    part("headline").replaceChildren(
      make("span", { class: "muted" }, `${caption}:`),
      make("b", { class: story?.fails ? "bad" : "good" }, headline),
    );
    part("diagram-style").textContent = story?.style ?? "";
    part("diagram").innerHTML = story?.diagram ?? ""; // lab/diagram escapes all texts
    part("story").replaceChildren();
    part("story").removeAttribute("aria-activedescendant");
    this.#options = [];
    for (const line of story?.lines ?? []) {
      const element = drawLine(line);
      const index = this.#options.length;
      if (line.during) {
        this.#options.push(
          Object.assign(element, { id: `step-${index}`, onclick: () => this.#choose(index) }),
        );
      }
      (line.kind === "detail" ? this.#options[index - 1] : part("story")).append(element);
    }
  }

  /** The diagram's row for a line. The first starts have no numbers, and come first in both.
   * @param {StoryLine} line */
  #rowOf(line) {
    const rows = [...part("diagram").querySelectorAll(".event")];
    if (line.kind === "omission") {
      return rows.find((row) => row.matches(".remark") && row.textContent?.startsWith(`${line.number}:`));
    }
    if (line.number === "") {
      return rows[this.#steps.findIndex((step) => step.line === line)];
    }
    return rows.find((row) => row.firstElementChild?.textContent === line.number);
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
    this.onChoice();
    this.#display(index);
  }

  /** @param {number} index */
  #display(index) {
    const step = this.#steps[index];
    const { kind, number, node, text } = step.line;
    const row = this.#rowOf(step.line);

    this.#chosen = index;
    this.#options.forEach((option, each) => option.setAttribute("aria-selected", String(each === index)));
    part("story").setAttribute("aria-activedescendant", this.#options[index].id);
    part("diagram").querySelector(".chosen")?.classList.remove("chosen");
    row?.classList.add("chosen");

    const when =
      number === "" ? say("afterStart") : say(kind === "step" ? "afterStep" : "afterSteps", number);
    part("step").replaceChildren(make("b", {}, when), ` ${node ?? ""} ${text}`);
    part("states").hidden = false;
    part("states").replaceChildren(drawStates(this.#steps, step));

    reveal(part("story"), this.#options[index]);
    reveal(part("diagram"), row);
    reveal(part("states"), part("states").querySelector(".changed"));
    const marks = marksOf(step);
    this.editor.mark([...marks, ...this.#errors], chooseTarget(marks));
  }
}
