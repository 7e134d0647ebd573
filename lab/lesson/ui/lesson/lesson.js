/* The lesson: the visitor is the network of five systems, and each of these steps begins with the choices of
 * the one before. A sixth step shows why Paxos is safe. */
import { recordAddress } from "../address.js";
import { files } from "../files.js";
import { part, reveal } from "../parts.js";
import { classes, patch, sketch } from "../stage/patch.js";
import { drawAction, toneClass } from "../stage/scenery.js";
import { Stage } from "../stage/stage.js";
import { say } from "../words.js";
import { drawCode } from "./code.js";
import { judge } from "./outcome.js";
import { describeCluster } from "./picture.js";
import { Run, carryOver } from "./run.js";
import { STEPS, makeCluster } from "./steps.js";

/** @typedef {import("./cluster.js").Cluster} Cluster */
/** @typedef {import("./outcome.js").Outcome} Outcome */
/** @typedef {import("./run.js").Choice} Choice */

/** The time until the lesson's own next move. */
const PAUSE_MS = { start: 300, travel: 1200, announce: 400, nextChoice: 450, held: 1800 };

const MOODS = /** @type {const} */ ({
  disagree: "bad",
  stop: "bad",
  lost: "bad",
  agree: "good",
  survive: "good",
  safe: "good",
  lucky: "",
});

export const hasLesson = files.has("/lesson/code.json");

/** @type {Map<string, WebAssembly.Module>} */
const modules = new Map();

/** @param {string} name */
function moduleOf(name) {
  const bytes = /** @type {BufferSource} */ (files.get(`/lesson/${name}.wasm`));
  const module = modules.get(name) ?? new WebAssembly.Module(bytes);
  modules.set(name, module);
  return module;
}

/** @param {ReturnType<Run["makeOwnMove"]>} move
 * @param {Cluster} cluster after that move */
function pauseAfter(move, cluster) {
  if (move === "announcement") {
    return PAUSE_MS.announce;
  }
  if (move === "event" || cluster.nextEvent()) {
    return PAUSE_MS.travel;
  }
  return cluster.nodes.some(({ held }) => held.length > 0) ? PAUSE_MS.held : PAUSE_MS.nextChoice;
}

export class Lesson {
  /** From 0. */
  step = 0;
  /** It exists once the lesson has been opened. */
  #run = /** @type {Run} */ (/** @type {unknown} */ (undefined));
  #runs = 0;
  /** @type {Choice[]} The visitor's, in the last run that had any. The last step has no part in them. */
  #choices = [];
  #timer = 0;
  #switch = /** @type {HTMLInputElement} */ (part("lesson-empties"));
  /** @type {{result?: import("./outcome.js").Result, count?: number}[]} What each tab shows. */
  #findings = STEPS.map(() => ({}));

  constructor() {
    this.stage = new Stage(part("lesson-stage"), ([picked], wantsLoss) => {
      const message = this.#run.cluster.offers().find(({ id }) => id === picked?.id);
      if (message && !wantsLoss) {
        this.#choose({ kind: message.kind, to: message.to, value: message.value, id: message.id });
      }
    });
    this.#switch.onchange = () => this.#start([]);
    part("onward-close").onclick = () => this.#onward.close();
  }

  /** The dialog that ends the lesson. */
  get #onward() {
    return /** @type {HTMLDialogElement} */ (part("onward"));
  }

  get #isTakeover() {
    return STEPS[this.step].name === "takeover";
  }

  /** Continues the run, if it has that step.
   * @param {number} step */
  open(step = this.step) {
    if (this.#runs > 0 && step === this.step) {
      this.#show(PAUSE_MS.start);
    } else {
      this.#go(STEPS[step] ? step : 0);
    }
  }

  pause() {
    clearTimeout(this.#timer);
    this.#onward.close();
  }

  // ---- Moves ----

  /** The visitor decides anew about a crash.
   * @param {number} step */
  #go(step) {
    this.pause();
    this.step = step;
    this.#choices = carryOver(this.#choices);
    this.#switch.checked = false;
    this.#start(this.#isTakeover ? [] : this.#choices);
    recordAddress();
  }

  #makeCluster() {
    const step = STEPS[this.step];
    return makeCluster(step, moduleOf(step.design.name), this.#switch.checked);
  }

  /** @param {Choice[]} replay */
  #start(replay) {
    this.#run = new Run(this.#makeCluster(), replay);
    this.#runs++;
    this.#show(PAUSE_MS.start);
  }

  /** @param {Choice} choice */
  #choose(choice) {
    this.#run.choose(choice);
    this.#keepChoices();
    this.#show(choice.kind === "crash" ? PAUSE_MS.nextChoice : PAUSE_MS.travel);
  }

  #undo() {
    this.#run = this.#run.undo(this.#makeCluster());
    this.#runs++;
    this.#keepChoices();
    this.#show(PAUSE_MS.travel);
  }

  #keepChoices() {
    if (!this.#isTakeover) {
      this.#choices = [...this.#run.made];
    }
  }

  #emptyPromises() {
    this.#switch.checked = true;
    this.#start([]);
  }

  /** A tab keeps the most that the visitor has shown, and the count of a run without a crash.
   * @param {import("./outcome.js").Result} result */
  #noteResult(result) {
    const { findings } = STEPS[this.step];
    const kept = this.#findings[this.step];
    const { processes, counted } = this.#run.cluster;

    if (findings.indexOf(result) > findings.findIndex((each) => each === kept.result)) {
      kept.result = result;
    }
    if (!this.#isTakeover && !processes.some(({ isDown }) => isDown)) {
      kept.count = counted.length;
    }
  }

  // ---- Drawing ----

  /** @param {number} pause until the lesson's own next move */
  #show(pause) {
    const run = this.#run;
    const { cluster } = run;
    const { name, design } = STEPS[this.step];
    const outcome = judge(cluster, run.isReplay());
    const { result, head, text } = outcome;

    clearTimeout(this.#timer);
    if (run.hasOwnMove()) {
      this.#timer = window.setTimeout(() => this.#show(pauseAfter(run.makeOwnMove(), cluster)), pause);
    }
    if (result) {
      this.#noteResult(result);
    }
    part("lesson").dataset.step = name;
    part("lesson-stage").setAttribute("aria-busy", String(run.hasOwnMove()));
    part("lesson-title").textContent = say(`${name}Title`);
    part("lesson-text").textContent = say(`${name}Text`);
    part("lesson-command").textContent =
      `make ${design.name} lab && build/lab run ${design.name} --delay 0-30ms`;
    part("lesson-switch").hidden = name !== "takeover";
    part("lesson-meter").hidden = name === "takeover";
    patch(part("lesson-verdict"), sketch("b", { class: result && MOODS[result] }, head), ` ${text}`);
    this.#drawSteps();
    if (name !== "takeover") {
      this.#drawMeter(cluster, say(`${name}Count`));
    }
    this.#drawButtons(outcome);
    if (!part("lesson-code").hidden) {
      this.#drawCode(cluster);
    }
    this.#drawStage(cluster, outcome);
  }

  #drawSteps() {
    const buttons = STEPS.map(({ name }, step) => {
      const { result, count } = this.#findings[step];
      const words = [
        result && result !== "lost" && say(`${result}Result`),
        count && say("fewMessages", count),
      ];
      const summary = result && sketch("small", {}, words.filter(Boolean).join(" · "));
      return sketch(
        "button",
        { "aria-current": step === this.step && "step", onclick: () => this.#go(step) },
        sketch("i", { class: result }, String(step + 1)),
        sketch("span", {}, sketch("b", {}, say(name)), summary),
      );
    });
    patch(part("lesson-steps"), buttons);
  }

  /** @param {Cluster} cluster
   * @param {string} caption says which messages count */
  #drawMeter({ counted }, caption) {
    const dots = counted.map(({ kind, value }, i) =>
      sketch("i", { key: `${this.#runs}/${i}`, class: toneClass(kind === "promise" ? 0 : value) }),
    );
    patch(
      part("lesson-meter"),
      sketch("span", { class: "dots" }, dots),
      sketch("span", {}, sketch("b", {}, String(counted.length)), ` ${say("messages")}`),
      sketch("small", {}, caption),
    );
  }

  /** @param {Outcome} outcome
   * @returns {Pick<StageAction, "label" | "perform">} */
  #findMainAction({ result, victim, move }) {
    const { name } = STEPS[this.step];
    if (victim) {
      const label = say(victim === "sequencer" ? "crashSequencer" : "crashLeader");
      return { label, perform: () => this.#choose({ kind: "crash", to: victim }) };
    }
    if (move === "reconnect") {
      return { label: say("reconnectLeader"), perform: () => this.#choose({ kind: move, to: "node1" }) };
    }
    if (result === "safe") {
      return { label: say("emptyPromises"), perform: () => this.#emptyPromises() };
    }
    if (result === "lucky" || (result === "stop" && name === "paxos")) {
      return { label: say("tryAgain"), perform: () => this.#start([]) };
    }
    if (name === "takeover") {
      return { label: say("onward"), perform: () => this.#onward.showModal() };
    }
    return { label: say(result ? `${name}After` : "nextStep"), perform: () => this.#go(this.step + 1) };
  }

  /** @param {Outcome} outcome */
  #drawButtons(outcome) {
    const showsCode = !part("lesson-code").hidden;
    const toggleCode = () => {
      part("lesson-code").hidden = showsCode;
      this.#show(PAUSE_MS.nextChoice);
      part("lesson-code").scrollIntoView({ block: "nearest" }); // on a phone, it is below the stage
    };
    const actions = [
      { key: "code", label: say(showsCode ? "hideCode" : "showCode"), perform: toggleCode },
      {
        key: "undo",
        label: say("undo"),
        obstacle: this.#run.made.length === 0 ? "" : undefined,
        perform: () => this.#undo(),
      },
      { key: "reset", label: say("reset"), perform: () => this.#start([]) },
      {
        key: "again",
        label: say("sameChoices"),
        obstacle: this.#choices.length === 0 ? "" : undefined,
        perform: () => this.#start(this.#choices),
      },
      {
        key: "main",
        look: classes("main", (outcome.result || outcome.move) && "ready"),
        ...this.#findMainAction(outcome),
      },
    ];
    patch(
      part("lesson-buttons"),
      actions.map((action) => drawAction({ look: action.key, ...action })),
    );
  }

  /** @param {Cluster} cluster */
  #drawCode({ marks }) {
    patch(part("lesson-lines"), drawCode(this.step, marks));
    reveal(part("lesson-lines"), [...part("lesson-lines").querySelectorAll("mark")].at(-1));
  }

  /** The button on a card: a crash, or in the last step the end of the cut.
   * @param {import("./cluster.js").Process} process
   * @param {Outcome} outcome
   * @returns {StageAction[]} */
  #findCardActions(process, { victim }) {
    const { id, isDown, isCutOff } = process;
    const survivors = this.#run.cluster.survivors();

    if (this.#isTakeover) {
      const perform = () => this.#choose({ kind: "reconnect", to: id });
      return isCutOff ? [{ key: "reconnect", label: say("reconnect"), look: "reconnect", perform }] : [];
    }
    const isLast = survivors.length === 1 && survivors[0] === process;
    const crash = {
      key: "crash",
      label: say("crash"),
      look: classes("crash", id === victim && "danger"),
      obstacle: isDown || isLast ? say(isLast ? "lastNode" : "down") : undefined,
      perform: () => this.#choose({ kind: "crash", to: id }),
    };
    return [crash];
  }

  /** @param {Cluster} cluster
   * @param {Outcome} outcome */
  #drawStage(cluster, outcome) {
    const { result } = outcome;
    const picture = describeCluster(cluster, (process) => {
      const isJudged = cluster.survivors().includes(process) && result !== undefined && result !== "stop";
      return {
        actions: this.#findCardActions(process, outcome),
        mood: (isJudged && MOODS[result]) || undefined,
      };
    });
    this.stage.draw({ ...picture, run: this.#runs, next: this.#run.announced });
  }
}
