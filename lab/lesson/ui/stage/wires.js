/* The wires of the stage. CSS lays the cards out, and the wires follow them. */
import { classes, sketch } from "./patch.js";
import { channelOf, toneClass } from "./scenery.js";

const CORNER_RADIUS = 14;
const DOOR_TIP = 8; // pixels below a door

/** @typedef {[x: number, y: number]} Point */

/** @typedef {{x: number, y: number, left: number, top: number, bottom: number, width: number}} Box Its x and
 * y are those of its centre. */

/** @param {Point[]} corners */
function roundedPath(corners) {
  /** @type {(corner: Point, neighbour: Point) => Point} */
  const toward = ([x, y], [otherX, otherY]) => {
    const distance = Math.hypot(otherX - x, otherY - y) || 1;
    const share = Math.min(CORNER_RADIUS / distance, 1 / 2);
    return [x + (otherX - x) * share, y + (otherY - y) * share];
  };
  const bends = corners
    .slice(1, -1)
    .map((corner, i) => `L${toward(corner, corners[i])}Q${corner} ${toward(corner, corners[i + 2])}`);
  return `M${corners[0]}${bends.join("")}L${corners.at(-1)}`;
}

/** The places of the elements that show one state. */
export class Geometry {
  /** @param {HTMLElement} floor has the columns
   * @param {StageState} state */
  constructor(floor, state) {
    this.floor = floor;
    this.state = state;
    this.origin = floor.getBoundingClientRect();
    this.port = parseFloat(getComputedStyle(floor).getPropertyValue("--port")); // where a wire leaves a card
  }

  /** @param {"id" | "card" | "door" | "seat" | "porch"} kind
   * @param {string} name */
  find(kind, name) {
    return this.floor.querySelector(`[data-${kind}="${CSS.escape(name)}"]`);
  }

  /** @param {Element | null} element
   * @returns {Box} */
  box(element) {
    const { x, y, width, height } = (element ?? this.floor).getBoundingClientRect();
    const [left, top] = [x - this.origin.x, y - this.origin.y];
    return { x: left + width / 2, y: top + height / 2, left, top, bottom: top + height, width };
  }

  /** Where a message is. One that is inside a bundle has no element of its own.
   * @param {StageMessage} message */
  boxOfMessage(message) {
    return this.box(this.find("id", message.id) ?? this.find("seat", channelOf(message)));
  }

  /** @param {string} id */
  #process(id) {
    return /** @type {StageProcess} */ (this.state.processes.find((each) => each.id === id));
  }

  /** The corners of a channel's wire.
   * @param {{from: string, to: string}} channel
   * @param {Box} [end] a message on the wire, at which the route stops
   * @returns {Point[]} */
  route({ from, to }, end) {
    const [sender, receiver] = [this.box(this.find("card", from)), this.box(this.find("card", to))];
    const port = sender.left + this.port;
    /** @type {(...numbers: number[]) => Point[]} */
    const points = (...numbers) => numbers.flatMap((x, i) => (i % 2 === 0 ? [[x, numbers[i + 1]]] : []));

    if (this.#process(from).position === "below") {
      const { y } = this.box(this.find("porch", to));
      const last = end ? points(end.x, y) : points(receiver.x, y, receiver.x, receiver.bottom);
      return [...points(sender.x, sender.top, sender.x, y), ...last];
    }
    if (this.#process(to).position === "above") {
      return points(port, sender.top, port, receiver.y, end?.x ?? receiver.left, receiver.y);
    }
    const seat = end ?? this.box(this.find("seat", channelOf({ from, to })));
    const door = this.box(this.find("door", to));
    const inlet = end || this.state.hasBundles ? [] : points(seat.x, door.bottom + DOOR_TIP);
    if (this.#process(from).position === undefined) {
      return [...points(port, sender.top, port, seat.y, seat.x, seat.y), ...inlet];
    }
    const fork = (sender.bottom + door.top) / 2;
    const { x } = this.box(this.find("card", from)?.closest(".column")?.querySelector(".door") ?? null);
    return [...points(x, sender.bottom, x, fork, door.x, fork, door.x, door.top, seat.x, seat.y), ...inlet];
  }

  /** A wire with messages lies above the others, and has their colour if they share one. */
  drawWires() {
    const { processes, messages, hasBundles } = this.state;
    const wires = processes.flatMap((sender) =>
      sender.to.map((to) => {
        const carried = messages.filter((each) => each.from === sender.id && each.to === to);
        return { from: sender.id, to, tones: [...new Set(carried.map(({ tone }) => tone))] };
      }),
    );
    wires.sort((a, b) => a.tones.length - b.tones.length);

    return wires.map((wire) => {
      const [sender, receiver] = [this.#process(wire.from), this.#process(wire.to)];
      const isBusy = wire.tones.length > 0;
      const isCut = sender.position !== "below" && sender.isCutOff !== receiver.isCutOff;
      const isBroken = receiver.isDown || isCut || (sender.isDown && !isBusy);
      const tone = toneClass(wire.tones.length === 1 && !hasBundles ? wire.tones[0] : undefined);
      return sketch("path", {
        key: channelOf(wire),
        "data-wire": channelOf(wire),
        d: roundedPath(this.route(wire)),
        class: classes(tone, isBusy && "busy", isBroken && "broken"),
      });
    });
  }
}
