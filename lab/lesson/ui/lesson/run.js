/* One run of a step: a cluster, the choices that were made in it, and those that the lesson has yet to
 * repeat. It has no clock; lesson.js decides when the lesson makes its own next move. */
import { Takeover } from "./takeover.js";

/** @typedef {import("./cluster.js").Message} Message */

/** @typedef {object} Choice
 * @property {Message["kind"] | "crash" | "cut" | "reconnect"} kind of the message, or what else to do
 * @property {string} to the process
 * @property {number} [value] of the message
 * @property {string} [id] of the message. Like `events`, it fits only the step in which the choice was made
 * @property {number} [events] how many had happened by themselves */

/** @param {Choice} choice */
const isArrival = ({ kind }) => kind !== "crash" && kind !== "cut" && kind !== "reconnect";

/** The arrivals before the first crash, in a form that fits other steps.
 * @param {Choice[]} choices
 * @returns {Choice[]} */
export function carryOver(choices) {
  const crash = choices.findIndex((choice) => !isArrival(choice));
  return choices.slice(0, crash < 0 ? undefined : crash).map(({ kind, to, value }) => ({ kind, to, value }));
}

export class Run {
  /** @type {Choice[]} */
  made = [];
  /** @type {string | undefined} The id of the message that the replay lets arrive next. */
  announced;
  #events = 0;
  #replay;

  /** @param {import("./cluster.js").Cluster} cluster at its beginning
   * @param {Choice[]} replay */
  constructor(cluster, replay) {
    this.cluster = cluster;
    this.#replay = replay;
  }

  /** The visitor's own choice ends a replay.
   * @param {Choice} choice */
  choose(choice) {
    this.#replay = [];
    this.#make(choice);
  }

  /** Returns the run as it was before the last choice.
   * @param {import("./cluster.js").Cluster} cluster a new one of the same step */
  undo(cluster) {
    const run = new Run(cluster, this.made.slice(0, -1));
    const events = this.made.at(-1)?.events ?? 0;
    run.skipReplay();
    while (run.#events < events) {
      run.makeOwnMove();
    }
    return run;
  }

  /** Makes all moves up to the last choice of the replay. */
  skipReplay() {
    while (this.#replay.length > 0) {
      this.makeOwnMove();
    }
  }

  hasOwnMove() {
    return this.cluster.nextEvent() !== undefined || this.#findNextChoice() !== undefined;
  }

  isReplay() {
    return this.#replay.length > 0 && this.hasOwnMove();
  }

  /** Lets the next event happen, or announces or repeats a choice. Returns which it was.
   * @returns {"event" | "announcement" | "choice"} */
  makeOwnMove() {
    const event = this.cluster.nextEvent();
    const isChoiceDue = this.#replay[0]?.events === this.#events;
    if (event && !isChoiceDue) {
      this.cluster.arrivals = [];
      event();
      this.#events++;
      return "event";
    }
    const choice = this.#findNextChoice();
    if (choice === undefined) {
      throw new Error("the lesson has no move of its own");
    }
    const message = this.#findMessage(choice);
    if (message && this.announced !== message.id) {
      this.announced = message.id;
      return "announcement";
    }
    this.#replay = this.#replay.slice(this.#replay.indexOf(choice) + 1);
    this.#make(choice);
    return "choice";
  }

  /** A replay skips the arrivals that this step does not have. */
  #findNextChoice() {
    return this.#replay.find((choice) => !isArrival(choice) || this.#findMessage(choice));
  }

  /** @param {Choice} choice */
  #findMessage({ kind, to, value, id }) {
    const fits = (/** @type {Message} */ each) =>
      each.kind === kind && each.to === to && each.value === value;
    return this.cluster.offers().find((each) => (id === undefined ? fits(each) : each.id === id));
  }

  /** @param {Choice} choice */
  #make(choice) {
    const { cluster } = this;
    const message = this.#findMessage(choice);

    cluster.marks.clear();
    cluster.arrivals = [];
    if (message) {
      cluster.pass(message);
    } else if (choice.kind === "crash") {
      cluster.crash(choice.to);
    } else if (choice.kind === "cut" && cluster instanceof Takeover) {
      cluster.cut();
    } else if (choice.kind === "reconnect" && cluster instanceof Takeover) {
      cluster.reconnect();
    } else {
      throw new Error(`no ${choice.kind} can arrive at ${choice.to}`);
    }
    this.made.push({ ...choice, id: message?.id, events: this.#events });
    this.announced = undefined;
  }
}
