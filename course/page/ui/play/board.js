/* Describes a played run for the stage: the engine's cards (port/cards.c), and the student's variables. */
import { finalStates } from "../states.js";
import { say } from "../words.js";

const MOST_VARIABLES = 9; // on a card; the others share one line
const MOST_OUTPUTS = 2;
const STAGE_COLUMNS = 130; // of small text in all doors together
const OUTPUTS_KEY = "outputs";

/** What a click does to a message.
 * @typedef {"deliver" | "lose" | "repeat"} Mode */

const MOVE_WORDS = /** @type {const} */ ({
  timer: "fireTimer",
  request: "makeRequest",
  crash: "crash",
  restart: "restart",
  cut: "cutOff",
  reconnect: "reconnect",
  wait: "wait",
  lull: "lull",
  calm: "calm",
  calmApart: "calmApart",
});

/** A move and its opposite share a button. */
const OPPOSITES = { restart: "crash", reconnect: "cut" };

/** @param {Move[]} moves
 * @param {(step: string) => void} take
 * @returns {StageAction[]} */
export function describeMoves(moves, take) {
  return moves.map(({ kind, label, step, obstacle }, index) => {
    const rank = moves.slice(0, index).filter((each) => each.kind === kind).length;
    return {
      key: `${OPPOSITES[/** @type {keyof typeof OPPOSITES} */ (kind)] ?? kind}${rank}`,
      label: say(MOVE_WORDS[kind], label).replace(/: $/, ""),
      look: kind,
      obstacle: obstacle && say(obstacle, label),
      perform: () => take(String(step)),
    };
  });
}

/** The fields of a label of lab/base/diagram, with its cells as a list.
 * @param {string} label HTML, in which all texts are escaped */
function fieldsOf(label) {
  const { content } = make("template", { innerHTML: label });
  content.querySelector("b")?.remove();
  for (const cells of content.querySelectorAll(".cells")) {
    cells.replaceWith(`[${[...cells.children].map((cell) => cell.textContent).join(", ")}]`);
  }
  return String(content.textContent).trim();
}

/** "prevLogIndex=0 leader_commit=1" becomes "pli=0 lc=1". A string in quotes stays as it is.
 * @param {string} fields */
function withInitials(fields) {
  const initials = (/** @type {string} */ name) =>
    name.replace(/(\p{Lu}*[^\p{Lu}_]+|\p{Lu}+)_*/gu, (word) => [...word][0].toLowerCase());
  return fields.replace(/"(?:\\.|[^"\\])*"|(?<=^| )(\p{L}[\p{L}\d_]*)(?==)/gu, (whole, name) =>
    name === undefined ? whole : initials(name),
  );
}

/** All messages of a kind keep their fields, in one form, so that the reader can compare them.
 * @param {StageMessage[]} messages
 * @param {number} columns the room of a message */
function shortenAlike(messages, columns) {
  const tooLong = messages.filter(({ detail = "" }) => detail.length > columns);
  const kinds = new Set(tooLong.map(({ label }) => label));
  return messages.map((each) =>
    kinds.has(each.label) ? { ...each, detail: withInitials(each.detail ?? "") } : each,
  );
}

/** A card has no room for the quotes around a plain word.
 * @param {string} value */
const withoutQuotes = (value) => value.replace(/(['"])([a-z][\w-]*)\1/g, "$2");

/** It remembers the state before, to mark what the last move has changed. */
export class Board {
  /** @type {Map<string, number>} For each type of message, in the order of their first appearance. */
  #tones = new Map();
  /** @type {Map<string, {text: string, changedAt: number}>} By the node and the name. */
  #facts = new Map();
  #moves = 0;
  /** @type {import("../states.js").States} */
  #states = {};

  /** A board for an earlier step of the run. It has the same colours, and marks no change.
   * @param {Play} past */
  forPast(past) {
    const board = new Board();
    board.#tones = this.#tones;
    board.follow(past);
    return board;
  }

  /** Call it once for each answer of the engine.
   * @param {Play} play */
  follow(play) {
    const old = this.#facts;
    this.#states = finalStates(play.story);
    this.#facts = new Map();
    for (const card of play.cards) {
      for (const [key, text] of this.#textsOf(card)) {
        const known = old.get(`${card.name} ${key}`);
        this.#facts.set(
          `${card.name} ${key}`,
          known?.text === text ? known : { text, changedAt: this.#moves },
        );
      }
    }
    this.#moves++;
  }

  /** A node that is down has only its disk.
   * @param {Card} card
   * @returns {[key: string, text: string][]} */
  #textsOf({ name, isDown, outputs }) {
    const { variables, disk } = this.#states[name];
    const values = [...(isDown ? disk : variables)].map(([key, value]) => [`.${key}`, withoutQuotes(value)]);
    return /** @type {[string, string][]} */ ([...values, [OUTPUTS_KEY, outputs.join("\n")]]);
  }

  /** The variables keep their order. If they are many, those that have changed last get their own lines.
   * @param {Card} card
   * @returns {Fact[]} */
  #describeFacts(card) {
    const all = this.#textsOf(card).map(([key, text]) => {
      const changedAt = Number(this.#facts.get(`${card.name} ${key}`)?.changedAt);
      const name = card.isDown ? say("onDisk", key.slice(1)) : key.slice(1);
      return { name, text, changedAt, isChanged: changedAt > 0 && changedAt === this.#moves - 1 };
    });
    const [variables, output] = [all.slice(0, -1), all[all.length - 1]];
    const others = variables.toSorted((a, b) => b.changedAt - a.changedAt).slice(MOST_VARIABLES);
    const rest = others.map(({ name, text }) => `${name} = ${text}`).join("; ");
    const outputs = card.outputs.slice(-MOST_OUTPUTS).toReversed().join("; ");

    return [
      ...variables.filter((each) => !others.includes(each)),
      { name: say("more", others.length), text: rest, isAside: true },
      { name: say("outputs"), text: outputs, isAside: true, isChanged: output.isChanged },
    ].filter((fact) => fact.text !== "");
  }

  /** @param {Card} card
   * @param {Card["messages"][number]} message
   * @param {Mode} mode
   * @returns {StageMessage} */
  #describeMessage({ name: to }, { number, from, text, label, obstacle }, mode) {
    const [kind, ...fields] = text.split(" ");
    const isInTheWay = obstacle !== undefined && (mode !== "lose" || obstacle === "hasEnded");
    this.#tones.set(kind, this.#tones.get(kind) ?? this.#tones.size + 1);
    return {
      id: String(number),
      from,
      to,
      label: kind,
      detail: fieldsOf(label),
      allDetails: fields.join(" "),
      tone: this.#tones.get(kind),
      whole: say(mode, text, from, to),
      obstacle: isInTheWay ? say(obstacle, to) : undefined,
    };
  }

  /** @param {Play} play
   * @param {Mode} mode
   * @param {(step: string) => void} take
   * @param {(card: Card, given: number) => void} give
   * @returns {Pick<StageState, "processes" | "messages">} */
  describe({ cards, givens }, mode, take, give) {
    const messages = cards.flatMap((card) =>
      card.messages
        .filter(({ hasArrived }) => hasArrived === (mode === "repeat"))
        .map((message) => this.#describeMessage(card, message, mode)),
    );
    const processes = cards.map((card) => {
      const { name, isDown, hasFailed, isCutOff, moves, given } = card;
      const writesToItself = card.messages.some(({ from }) => from === name);
      const choose = (/** @type {number} */ index) => give(card, index);
      return {
        id: name,
        name,
        role: hasFailed ? say("hasFailed") : undefined,
        isDown,
        isCutOff,
        to: cards.map((each) => each.name).filter((other) => other !== name || writesToItself),
        facts: this.#describeFacts(card),
        actions: describeMoves(moves, take),
        choice:
          givens.length > 1
            ? { label: say("given", name), options: givens, chosen: given, choose }
            : undefined,
      };
    });
    messages.sort((a, b) => Number(a.id) - Number(b.id));
    return { processes, messages: shortenAlike(messages, STAGE_COLUMNS / cards.length) };
  }
}
