/* The lesson. In each of five steps, the visitor chooses the order in which the messages of one system
 * arrive. A step begins with a replay of the choices of the one before. A sixth step shows why Paxos is
 * safe; its switch decides whether a promise reports earlier votes. */
import { recordAddress } from "../address.js";
import { files } from "../files.js";
import { part, reveal } from "../parts.js";
import { classes, patch, sketch } from "../stage/patch.js";
import { drawAction, toneClass } from "../stage/scenery.js";
import { Stage } from "../stage/stage.js";
import { say } from "../words.js";
import { HIDDEN_BROKER } from "./cluster.js";
import { drawCode } from "./code.js";
import { findingOf, forgetFindings, noteFinding } from "./findings.js";
import { judge } from "./outcome.js";
import { describeCluster } from "./picture.js";
import { drawRecap, messagesPerWrite } from "./recap.js";
import { listenToRemote } from "./remote.js";
import { Run, carryOver } from "./run.js";
import { STEPS, makeCluster } from "./steps.js";
import { Takeover } from "./takeover.js";

/** @typedef {import("./cluster.js").Cluster} Cluster */
/** @typedef {import("./outcome.js").Outcome} Outcome */
/** @typedef {import("./run.js").Choice} Choice */
/** @typedef {ReturnType<Run["makeOwnMove"]> | "start"} Move */

/** The time until the next move that the lesson makes by itself: an event, or a step of a replay. */
const PAUSE_MS = { start: 300, travel: 1200, announce: 400, nextChoice: 450, held: 1800, reading: 3200 };
const WORD_MS = 280; // the time to read one word of a replay

/** @type {Choice} */
const CUT = { kind: "cut", to: "node1" };

const MOODS = /** @type {const} */ ({
  disagree: "bad",
  stop: "bad",
  lost: "bad",
  agree: "good",
  survive: "good",
  safe: "good",
  lucky: "",
});

const hasWebAssembly = typeof WebAssembly === "object";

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

/** The pause before the next move. A moment to read gets a longer one in Paxos, which has a new sentence for
 * each; the other steps only report a write that is held back.
 * @param {Move} move
 * @param {Cluster} cluster after that move
 * @param {Outcome} outcome */
function pauseAfter(move, cluster, { isMoment }) {
  if (move === "announcement") {
    return PAUSE_MS.announce;
  }
  if (isMoment) {
    return cluster.design.hasElection ? PAUSE_MS.reading : PAUSE_MS.held;
  }
  if (move === "start") {
    return PAUSE_MS.start;
  }
  const hasSent = cluster.messages.some(({ kind, place }) => kind !== "queued" && place === undefined);
  const isQueueEmptied = cluster.arrivals.some(({ kind }) => kind === "queued");
  return hasSent || (move === "event" && !isQueueEmptied) ? PAUSE_MS.travel : PAUSE_MS.nextChoice;
}

/** The meter draws these messages as hollow dots, and its caption counts them.
 * @param {import("./cluster.js").Message} message */
const isHollow = ({ kind, to }) => kind === "vote" || to === HIDDEN_BROKER;

/** The message that "Go on" lets arrive: the oldest. Up to step 5, node3 gets its newest instead, so that the
 * two writes race.
 * @param {Cluster} cluster */
function findNextArrival(cluster) {
  const offers = cluster.offers();
  const [oldest] = offers;
  const isOvertaken = oldest.to === "node3" && !(cluster instanceof Takeover);
  return (isOvertaken && offers.findLast(({ to }) => to === oldest.to)) || oldest;
}

export class Lesson {
  /** From 0. */
  step = 0;
  /** It exists once the lesson has been opened. */
  #run = /** @type {Run} */ (/** @type {unknown} */ (undefined));
  #runs = 0;
  /** @type {Choice[]} The visitor's latest choices in steps 1 to 5, for the next replay. */
  #choices = [];
  #timer = 0;
  /** A paused lesson makes its own next move only on request, also in the later steps. */
  #isPaused = false;
  #switch = /** @type {HTMLInputElement} */ (part("lesson-reports"));

  constructor() {
    this.stage = new Stage(part("lesson-stage"), ([picked], wantsLoss) => {
      const message = this.#run.cluster.offers().find(({ id }) => id === picked?.id);
      if (message && !wantsLoss) {
        this.#letArrive(message);
      }
    });
    this.#switch.onchange = () => this.#startAtCut(this.#switch.checked);
    part("onward-close").onclick = () => this.#onward.close();
    part("onward-again").onclick = () => {
      forgetFindings();
      this.#choices = [];
      this.#go(0);
    };
    part("lesson-unsupported").hidden = hasWebAssembly;
    if (hasWebAssembly) {
      listenToRemote(part("lesson"), { forward: () => this.#onForward(), back: () => this.#onBack() });
    }
  }

  /** The dialog that ends the lesson. */
  get #onward() {
    return /** @type {HTMLDialogElement} */ (part("onward"));
  }

  get #isTakeover() {
    return STEPS[this.step].name === "takeover";
  }

  get #isPlaying() {
    return this.#run.hasOwnMove() && !this.#isPaused;
  }

  /** Shows a step. If that is the current one, its run continues.
   * @param {number} step */
  open(step = this.step) {
    if (!hasWebAssembly) {
      return;
    }
    if (this.#runs > 0 && step === this.step) {
      this.#show("start");
    } else {
      this.#go(STEPS[step] ? step : 0);
    }
  }

  leave() {
    clearTimeout(this.#timer);
    this.#onward.close();
  }

  // ---- Moves ----

  /** Starts a step, and replays the visitor's choices up to the first crash.
   * @param {number} step */
  #go(step) {
    this.leave();
    this.step = step;
    this.#choices = carryOver(this.#choices);
    this.#switch.checked = true;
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
    this.#show("start");
  }

  /** Sets the switch, and restarts the last step at its cut: the switch has no effect before that.
   * @param {boolean} reportsVotes */
  #startAtCut(reportsVotes) {
    this.#switch.checked = reportsVotes;
    this.#run = new Run(this.#makeCluster(), [CUT]);
    this.#run.skipReplay();
    this.#runs++;
    this.#show("start");
  }

  /** @param {import("./cluster.js").Message} message */
  #letArrive({ kind, to, value, id }) {
    this.#choose({ kind, to, value, id });
  }

  /** Makes the lesson's own next move now, or else lets a message arrive. */
  #goOn() {
    const run = this.#run;
    if (run.hasOwnMove()) {
      const move = run.makeOwnMove();
      this.#show(move === "announcement" ? run.makeOwnMove() : move);
    } else {
      this.#letArrive(findNextArrival(run.cluster));
    }
  }

  #end() {
    patch(part("onward-recap"), drawRecap());
    this.#onward.showModal();
  }

  /** @param {Choice} choice */
  #choose(choice) {
    this.#run.choose(choice);
    this.#keepChoices();
    this.#show("choice");
  }

  #undo() {
    this.#run = this.#run.undo(this.#makeCluster());
    this.#runs++;
    this.#keepChoices();
    this.#show("event");
  }

  #keepChoices() {
    if (!this.#isTakeover) {
      this.#choices = [...this.#run.made];
    }
  }

  // ---- The pace ----

  /** @param {boolean} isPaused */
  #setPaused(isPaused) {
    this.#isPaused = isPaused;
    this.#show("start");
  }

  /** The forward key pauses a lesson that is playing, and otherwise presses the main button. */
  #onForward() {
    if (this.#isPlaying) {
      this.#setPaused(true);
    } else {
      this.#findMainAction(judge(this.#run.cluster, this.#run.isReplay())).perform?.();
    }
  }

  #onBack() {
    if (this.#isPlaying) {
      this.#setPaused(true);
    } else if (this.#run.made.length > 0) {
      this.#undo();
    }
  }

  /** Sets the timer for the lesson's own next move. A replay of Paxos waits until a new sentence can be read.
   * @param {Move} move that has led to this state
   * @param {Outcome} outcome that is about to be drawn */
  #schedule(move, outcome) {
    const run = this.#run;
    const sentence = `${outcome.head} ${outcome.text}`;
    const isNew = sentence !== part("lesson-verdict").textContent;
    const mustBeRead = isNew && run.isReplay() && run.cluster.design.hasElection && move !== "start";
    const pause = mustBeRead ? sentence.split(" ").length * WORD_MS : pauseAfter(move, run.cluster, outcome);

    clearTimeout(this.#timer);
    if (this.#isPlaying) {
      this.#timer = window.setTimeout(() => this.#show(run.makeOwnMove()), pause);
    }
  }

  // ---- Drawing ----

  /** @param {Move} move that has led to this state */
  #show(move) {
    const run = this.#run;
    const { cluster } = run;
    const { name, design } = STEPS[this.step];
    const outcome = judge(cluster, run.isReplay());
    const { result, head, text } = outcome;

    this.#schedule(move, outcome);
    if (result) {
      const hasFault = this.#isTakeover || cluster.processes.some(({ isDown }) => isDown);
      noteFinding(this.step, result, hasFault ? undefined : cluster.counted.length);
    }
    part("lesson").dataset.step = name;
    part("lesson").classList.toggle("has-votes", design.hasElection === true);
    part("lesson-stage").setAttribute("aria-busy", String(this.#isPlaying));
    part("lesson-title").textContent = say(`${name}Title`);
    part("lesson-text").textContent = say(`${name}Text`);
    part("lesson-command").textContent =
      `make ${design.name} lab && build/lab run ${design.name} --delay 0-30ms`;
    part("lesson-switch").hidden = name !== "takeover";
    part("lesson-meter").hidden = name === "takeover";
    patch(part("lesson-verdict"), sketch("b", { class: result && MOODS[result] }, head), ` ${text}`);
    this.#drawSteps();
    if (name !== "takeover") {
      this.#drawMeter(cluster, say(`${name}Count`, cluster.counted.filter(isHollow).length));
    }
    this.#drawButtons(outcome);
    if (!part("lesson-code").hidden) {
      this.#drawCode(cluster);
    }
    this.#drawStage(cluster, outcome);
  }

  #drawSteps() {
    const buttons = STEPS.map(({ name }, step) => {
      const { result, count } = findingOf(step);
      const words = [
        result && result !== "lost" && say(`${result}Result`),
        count && say("fewMessages", messagesPerWrite(name)),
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
    const dots = counted.map((message, i) =>
      sketch("i", {
        key: `${this.#runs}/${i}`,
        class: classes(
          toneClass(message.kind === "promise" ? 0 : message.value),
          isHollow(message) && "hollow",
        ),
      }),
    );
    patch(
      part("lesson-meter"),
      sketch("span", { class: "dots" }, dots),
      sketch("span", {}, sketch("b", {}, String(counted.length)), ` ${say("messages")}`),
      sketch("small", {}, caption),
    );
  }

  /** The main button of the last step. It ends the lesson once the visitor has seen both positions of the
   * switch.
   * @param {Outcome} outcome
   * @returns {Pick<StageAction, "label" | "perform">} */
  #findTakeoverAction({ result, move }) {
    if (move) {
      return { label: say(`${move}Leader`), perform: () => this.#choose({ kind: move, to: "node1" }) };
    }
    if (result === "safe") {
      return { label: say("withoutVote"), perform: () => this.#startAtCut(false) };
    }
    if (findingOf(this.step).result !== "safe") {
      return { label: say("withVote"), perform: () => this.#startAtCut(true) };
    }
    return { label: say("onward"), perform: () => this.#end() };
  }

  /** @param {Outcome} outcome
   * @returns {Pick<StageAction, "label" | "perform">} */
  #findMainAction(outcome) {
    const { result, victim } = outcome;
    const { name } = STEPS[this.step];
    const tryAgain = { label: say("tryAgain"), perform: () => this.#start([]) };
    if (result === undefined && outcome.move === undefined) {
      return { label: say("goOn"), perform: () => this.#goOn() };
    }
    if (name === "takeover") {
      return this.#findTakeoverAction(outcome);
    }
    if (victim) {
      const label = say(victim === "sequencer" ? "crashSequencer" : "crashLeader");
      const [{ obstacle, perform }] = this.#findCardActions(this.#run.cluster.process(victim), outcome);
      return obstacle === undefined ? { label, perform } : tryAgain;
    }
    if (result === "lucky" || (result === "stop" && name === "paxos")) {
      return tryAgain;
    }
    return { label: say(`${name}After`), perform: () => this.#go(this.step + 1) };
  }

  /** @param {Outcome} outcome */
  #drawButtons(outcome) {
    const showsCode = !part("lesson-code").hidden;
    const isWaiting = outcome.result || outcome.move || (this.#isPaused && this.#run.hasOwnMove());
    const toggleCode = () => {
      part("lesson-code").hidden = showsCode;
      this.#show("event");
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
        key: "pause",
        label: say(this.#isPaused ? "resumeLesson" : "pauseLesson"),
        look: classes("pause", this.#isPaused && "paused"),
        perform: () => this.#setPaused(!this.#isPaused),
      },
      {
        key: "main",
        look: classes("main", isWaiting && "ready"),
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
    const marked = [...part("lesson-lines").querySelectorAll("mark")];
    part("lesson-marks").textContent = say(marked.length > 0 ? "markedLines" : "noMarkedLines");
    reveal(part("lesson-lines"), marked.at(-1));
  }

  /** The button on a card: a crash, or in the last step the cut and its end.
   * @param {import("./cluster.js").Process} process
   * @param {Outcome} outcome
   * @returns {StageAction[]} */
  #findCardActions(process, { victim }) {
    const { cluster } = this.#run;
    const { id, isDown } = process;
    const survivors = cluster.survivors();

    if (cluster instanceof Takeover) {
      const kind = id === CUT.to ? cluster.findFault() : undefined;
      const look = classes(kind, kind === "cut" && "danger");
      return kind
        ? [{ key: kind, label: say(kind), look, perform: () => this.#choose({ kind, to: id }) }]
        : [];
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
