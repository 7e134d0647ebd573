/* Builds the layout of a stage's state. Each sender has a lane, each receiver has a door, and a message waits
 * where the two cross, in the element of class `seat`. So traffic never changes the layout. */
import { say } from "../words.js";
import { classes, sketch } from "./patch.js";

const TONES = 4;

/** @typedef {object} Handlers
 * @property {(messages: StageMessage[], event: Event) => void} pick
 * @property {(channel: string) => void} toggleList */

/** @param {{from: string, to: string}} message */
export const channelOf = ({ from, to }) => `${from}>${to}`;

/** @param {number | undefined} tone */
export const toneClass = (tone) => `tone${tone ? ((tone - 1) % TONES) + 1 : 0}`;

/** "3" for node3.
 * @param {string} id */
const numberOf = (id) => id.replace(/^\D+/, "");

/** @param {Token} token
 * @param {string} kind its classes
 * @param {import("./patch.js").Content} [badge] */
function drawToken({ id, label, tag, detail, tone, look }, kind, badge) {
  return sketch(
    "span",
    { key: id, "data-id": id || undefined, class: classes("token", toneClass(tone), look, kind) },
    badge,
    tag && sketch("i", {}, `${tag} `),
    sketch("b", {}, `${label} `),
    detail && sketch("small", {}, detail),
  );
}

/** The button stays if the action is not possible, and the stage then shows the reason.
 * @param {StageAction} action
 * @param {string} [owner] */
export function drawAction({ key, label, look, obstacle, perform }, owner) {
  const attributes = {
    key,
    class: look,
    "aria-label": owner && `${label}: ${owner}`,
    "aria-disabled": obstacle !== undefined && "true",
    "data-tip": obstacle,
    onclick: obstacle === undefined ? perform : undefined,
  };
  return sketch("button", attributes, label);
}

/** @param {NonNullable<StageProcess["choice"]>} choice */
function drawChoice({ label, options, chosen, choose }) {
  const onchange = (/** @type {{target: HTMLSelectElement}} */ { target }) => choose(target.selectedIndex);
  const items = options.map((text, index) =>
    sketch("option", { key: `${index}/${chosen}`, selected: index === chosen }, text),
  );
  return sketch("select", { key: "choice", "aria-label": label, onchange }, items);
}

/** Long values are cut, unless the list has the focus.
 * @param {Fact[]} facts */
function drawFacts(facts) {
  const rows = facts.map(({ name, text, isChanged, isAside }) =>
    sketch(
      "div",
      { key: `${name}/${isAside}`, class: classes(isChanged && "changed", isAside && "aside") },
      sketch("dt", {}, name),
      sketch("dd", {}, text),
    ),
  );
  return sketch("dl", { key: "facts", class: "facts", tabindex: 0 }, rows);
}

/** @param {{name: string, cells: Token[]}} line
 * @param {string} kind its class */
function drawLine({ name, cells }, kind) {
  return sketch(
    "div",
    { key: name, class: kind },
    sketch("span", { class: "caption" }, name),
    sketch("div", {}, ...cells.map((cell) => drawToken(cell, "cell"))),
  );
}

/** A narrow card shows a check mark instead of the voter's name.
 * @param {Tally["votes"][number] | undefined} vote */
function drawVote(vote) {
  if (vote === undefined) {
    return sketch("span", { class: "vote" });
  }
  return sketch("span", { key: vote.id, class: "vote cast", "data-id": vote.id }, `${vote.from} `);
}

/** The places that make a majority form one group.
 * @param {Tally} tally */
function drawTally({ write, votes, places, majority, status, isFresh }) {
  const drawn = Array.from({ length: places }, (_, index) => drawVote(votes[index]));
  const looks = classes(
    "tally",
    toneClass(write.tone),
    votes.length >= majority && "decided",
    isFresh && "fresh",
  );
  return sketch(
    "div",
    { key: write.id, class: looks },
    drawToken(write, "cell"),
    sketch("span", { class: "majority" }, drawn.slice(0, majority)),
    drawn.slice(majority),
    sketch("span", { key: "status", class: "status" }, status),
  );
}

/** @param {NonNullable<StageProcess["tallies"]>} tallies */
function drawTallies({ name, rows }) {
  const caption = sketch("span", { class: "caption" }, name);
  return sketch("div", { key: "tallies", class: "tallies" }, caption, rows.map(drawTally));
}

/** @param {string} id of the process
 * @param {StageValue[]} values */
function drawValues(id, values) {
  const lines = values.map(({ label, tone, isLost }) =>
    sketch(
      "p",
      { class: classes("value", toneClass(tone), isLost && "is-lost") },
      sketch("span", { key: label, "data-id": id + label }, label),
    ),
  );
  return sketch("div", { key: "values", class: classes("values", values.length > 1 && "several") }, lines);
}

/** @param {StageProcess} process */
function drawCard(process) {
  const { id, name, values, lines = [], tallies, facts = [], actions = [], choice } = process;
  const role = process.isDown ? say("down") : process.role;
  const looks = classes(
    "card",
    process.position,
    process.mood,
    process.leads && "leads",
    process.isDown && "down",
    process.isCutOff && "cut-off",
  );
  return sketch(
    "div",
    { key: id, class: looks, "data-card": id, role: "group", "aria-label": name },
    sketch(
      "div",
      { key: "head", class: "head" },
      sketch("b", {}, name),
      role && sketch("span", { class: "role" }, role),
      process.isCutOff && sketch("mark", {}, say("isCutOff")),
      process.note && sketch("span", { key: process.note, class: "remark" }, process.note),
    ),
    values && drawValues(id, values),
    choice && drawChoice(choice),
    sketch("div", { key: "actions", class: "actions" }, ...actions.map((each) => drawAction(each, name))),
    lines.map((line) => drawLine(line, "row")),
    tallies && drawTallies(tallies),
    facts.length > 0 && drawFacts(facts),
  );
}

export class Scenery {
  /** @param {StageState} state
   * @param {string | null} listed the channel whose bundle is open
   * @param {Handlers} handlers */
  constructor(state, listed, handlers) {
    this.state = state;
    this.listed = listed;
    this.handlers = handlers;
  }

  /** @param {StageProcess["position"]} position */
  at(position) {
    return this.state.processes.filter((each) => each.position === position);
  }

  /** @param {string} from
   * @param {string} to */
  channel(from, to) {
    return this.state.messages.filter((each) => each.from === from && each.to === to);
  }

  /** One for each node, with its door above its card. */
  drawColumns() {
    const [nodes, hubs, clients] = [this.at(undefined), this.at("above"), this.at("below")];
    const lanes = [...hubs, ...nodes].filter(({ to }) => nodes.some(({ id }) => to.includes(id)));
    const middle = Math.floor(nodes.length / 2);
    const drawHub = (/** @type {StageProcess} */ hub) =>
      sketch("div", { key: hub.id, class: "hub" }, this.#drawPorch(hub, nodes), drawCard(hub));

    return nodes.map((node, index) => {
      const net = [
        ...(index === middle ? hubs.map(drawHub) : []),
        this.#drawDoor(node, lanes),
        node.queue && drawLine(node.queue, "queue"),
      ];
      const client = clients.find(({ column }, position) => (column ?? position) === index);
      const under = [this.#drawPorch(node, clients, client), client && drawCard(client)];
      return sketch(
        "div",
        { key: node.id, class: "column" },
        sketch("div", { key: "net", class: "net" }, net),
        drawCard(node),
        clients.length > 0 && sketch("div", { key: "under", class: "under" }, under),
      );
    });
  }

  drawOutlines() {
    return (this.state.outlines ?? []).map(({ key, first, last, label, detail, tone }) =>
      sketch(
        "div",
        {
          key,
          class: classes("outline", key, toneClass(tone)),
          style: `grid-column: ${first + 1} / ${last + 2}`,
        },
        label && sketch("p", {}, sketch("b", {}, label), detail && sketch("span", {}, ` · ${detail}`)),
      ),
    );
  }

  /** @param {StageMessage} message */
  drawMessage(message) {
    const { hasBundles, next } = this.state;
    const kind = classes("message", message.obstacle && "blocked", message.id === next && "next");
    return drawToken(message, kind, hasBundles && sketch("em", {}, `${numberOf(message.from)} `));
  }

  /** The attributes of a button for these messages. An emptied button stays, and so keeps the focus.
   * @param {StageMessage[]} messages
   * @param {string} description */
  #picking(messages, description) {
    const pick = (/** @type {Event} */ event) => this.handlers.pick(messages, event);
    const isPossible = messages.some(({ obstacle }) => obstacle === undefined);
    return {
      onclick: pick,
      onkeydown: (/** @type {KeyboardEvent} */ event) => void (event.key === "Delete" && pick(event)),
      "aria-description": description,
      "aria-disabled": !isPossible && "true",
      tabindex: messages.length > 0 ? 0 : -1,
    };
  }

  /** @param {string} channel
   * @param {StageMessage | undefined} message
   * @param {number} index */
  #drawPlace(channel, message, index) {
    const name = message ? [message.whole, message.obstacle].join("\n").trim() : say("noMessage");
    const attributes = {
      key: index,
      class: "place",
      "data-channel": channel,
      "aria-label": message ? undefined : name,
      "data-tip": (this.state.hasBundles || message?.obstacle) && message ? name : undefined,
      ...this.#picking(message ? [message] : [], name),
    };
    return sketch("button", attributes, message && this.drawMessage(message));
  }

  /** Each message keeps its place, so that none moves under the pointer.
   * @param {StageProcess} sender
   * @param {string} to */
  #drawPlaces({ id, places = 1 }, to) {
    const messages = this.channel(id, to);
    const length = Math.max(places, ...messages.map(({ place = 0 }) => place + 1));
    const small = messages.filter(({ place }) => place === undefined);
    const drawAt = (/** @type {unknown} */ _, /** @type {number} */ index) =>
      this.#drawPlace(
        channelOf({ from: id, to }),
        messages.find(({ place }) => place === index),
        index,
      );
    return [
      ...Array.from({ length }, drawAt),
      sketch("span", { key: "notes", class: "notes" }, ...small.map((each) => this.drawMessage(each))),
    ];
  }

  /** A bundle shows its oldest message, and lists all on request.
   * @param {string} from
   * @param {string} to */
  #drawBundle(from, to) {
    const channel = channelOf({ from, to });
    const messages = this.channel(from, to);
    const count = {
      key: "count",
      class: "count",
      onclick: () => this.handlers.toggleList(channel),
      "aria-expanded": String(this.listed === channel),
      "aria-description": say("listMessages", messages.length, from, to),
    };
    const entries = messages.map((message, index) =>
      sketch(
        "button",
        { key: index, "data-tip": message.obstacle, ...this.#picking([message], message.whole) },
        this.drawMessage({ ...message, id: "", detail: message.allDetails }),
      ),
    );
    const title = sketch("p", { key: "title" }, say("oldestFirst", from, to));
    return [
      this.#drawPlace(channel, messages[0], 0),
      messages.length > 1 && sketch("button", count, sketch("span", {}, `+${messages.length - 1}`)),
      this.listed === channel && sketch("div", { key: "list", class: "list" }, title, entries),
    ];
  }

  /** The button at the beginning of a lane. It lets all messages of that sender arrive.
   * @param {string} id */
  #drawKnob(id) {
    const sent = this.state.messages.filter(({ from }) => from === id);
    const name = say("allFrom", sent.length, id);
    const attributes = { key: "knob", class: "knob", "data-tip": name, ...this.#picking(sent, name) };
    return sketch("button", attributes, numberOf(id));
  }

  /** @param {StageProcess} node
   * @param {StageProcess[]} lanes */
  #drawDoor({ id }, lanes) {
    const { hasBundles, messages } = this.state;
    const due = messages.filter(({ to }) => to === id);
    const seats = lanes.map((lane) => {
      const channel = channelOf({ from: lane.id, to: id });
      const isBundle = hasBundles && this.channel(lane.id, id).length > 1;
      const style = `--places: ${lane.places ?? 1}`;
      return sketch(
        "div",
        { key: lane.id, class: classes("seat", isBundle && "bundle"), "data-seat": channel, style },
        lane.to.includes(id) && (hasBundles ? this.#drawBundle(lane.id, id) : this.#drawPlaces(lane, id)),
        hasBundles && lane.id === id && this.#drawKnob(id),
      );
    });
    const name = say("allTo", due.length, id);
    const all = {
      key: "all",
      class: "all",
      "aria-label": due.length === 0 && name,
      ...this.#picking(due, name),
    };
    const isUsed = lanes.some(({ to }) => to.includes(id));
    return sketch(
      "div",
      { key: "door", class: classes("door", !isUsed && "unused"), "data-door": id },
      seats,
      hasBundles && sketch("button", all, due.length > 0 && say("all", due.length)),
    );
  }

  /** The place for messages that need no click: those of clients, and those for a process above.
   * @param {StageProcess} receiver
   * @param {StageProcess[]} senders
   * @param {StageProcess} [nearest] the sender right below it */
  #drawPorch(receiver, senders, nearest) {
    const spots = senders.map((sender) =>
      sketch(
        "span",
        { key: sender.id, class: sender === nearest && "near" },
        this.channel(sender.id, receiver.id).map((each) => this.drawMessage(each)),
      ),
    );
    return sketch("div", { key: "porch", class: "porch", "data-porch": receiver.id }, spots);
  }
}
