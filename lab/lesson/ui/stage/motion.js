/* The motion of the stage is the difference between two states. Tokens are matched by their ids. */
import { patch } from "./patch.js";
import { channelOf } from "./scenery.js";

/** @typedef {import("./wires.js").Box} Box */
/** @typedef {import("./wires.js").Geometry} Geometry */

const MS = { fade: 220, arrival: 420, travel: 800, afterArrival: 280, inTurn: 260, inBundle: 70 };
const HIDDEN = { opacity: 0, scale: 0.5 };

const reducedMotion = matchMedia("(prefers-reduced-motion: reduce)");

/** @param {Element} element
 * @param {number} delay */
const fadeIn = (element, delay) =>
  element.animate({ opacity: [0, 1] }, { duration: MS.fade, delay, fill: "backwards" });

/** Moves an element along the corners, at an even pace.
 * @param {Element} element
 * @param {Box} home its own place
 * @param {number[][]} corners
 * @param {KeyframeAnimationOptions & {first?: Keyframe, last?: Keyframe}} options */
function glide(element, home, corners, { first, last, ...timing }) {
  let length = 0;
  const distances = corners.map(([x, y], i) => {
    const [oldX, oldY] = corners[Math.max(i - 1, 0)];
    return (length += Math.hypot(x - oldX, y - oldY));
  });
  const shown = (/** @type {number} */ offset) => ({ offset, opacity: 1, scale: 1 });
  const frames = [
    ...corners.map(([x, y], i) => ({
      offset: distances[i] / (length || 1),
      translate: `${x - home.x}px ${y - home.y}px`,
    })),
    { ...shown(0), ...first },
    shown(0.12),
    shown(0.3),
    { ...shown(1), ...last },
  ];
  frames.sort((a, b) => Number(a.offset) - Number(b.offset));
  return element.animate(frames, { easing: "cubic-bezier(.45,0,.25,1)", fill: "backwards", ...timing });
}

/** @param {Box} from
 * @param {Box} to */
const straight = (from, to) => [from, to].map(({ x, y }) => [x, y]);

/** Remembers where everything is before the stage changes, and then moves it to its new place. */
export class Motion {
  /** @type {Map<string, Box & {element?: Element}>} */
  #places = new Map();
  /** @type {StageMessage[]} */
  #oldMessages = [];

  /** @param {HTMLElement} ghosts holds the messages that have no element of their own
   * @param {Geometry} [old] without it, a new run begins */
  constructor(ghosts, old) {
    this.ghosts = ghosts;
    if (old === undefined) {
      ghosts.replaceChildren();
      return;
    }
    this.#oldMessages = old.state.messages;
    this.#oldMessages.forEach((message) => this.#places.set(message.id, old.boxOfMessage(message)));
    for (const element of old.floor.querySelectorAll("[data-id]")) {
      this.#places.set(String(element.getAttribute("data-id")), { ...old.box(element), element });
    }
  }

  /** All measurements come before the first animation, so that the browser needs only one layout.
   * @param {Geometry} now
   * @param {import("./scenery.js").Scenery} scenery */
  play(now, scenery) {
    const ids = new Set(now.state.messages.map(({ id }) => id));
    const gone = this.#oldMessages.filter(({ id }) => !ids.has(id));
    const fresh = now.state.messages.filter(({ id }) => !this.#places.has(id));
    const changed = [...now.floor.querySelectorAll("[data-id]")].filter(
      (element) => this.#places.get(String(element.getAttribute("data-id")))?.element !== element,
    );
    if (reducedMotion.matches) {
      changed.forEach((element) => fadeIn(element, 0));
      return;
    }
    const delay = gone.length > 0 ? MS.afterArrival : 0;
    const moves = [
      ...changed.filter((each) => !each.matches(".message")).map((each) => this.#settle(now, each, delay)),
      ...gone.filter(({ id }) => !now.find("id", id)).map((each) => this.#leave(now, scenery, each)),
      ...fresh.map((message, index) => {
        const ahead = fresh.slice(0, index).filter((each) => channelOf(each) === channelOf(message)).length;
        const turn = ahead * (now.state.hasBundles ? MS.inBundle : MS.inTurn); // so that none hides another
        return this.#travel(now, scenery, message, delay + turn);
      }),
    ];
    moves.forEach((move) => move());
  }

  /** A cell comes from where its token was, and a new value pulses.
   * @param {Geometry} now
   * @param {Element} element
   * @param {number} delay */
  #settle(now, element, delay) {
    const [old, home] = [this.#places.get(String(element.getAttribute("data-id"))), now.box(element)];
    if (old) {
      return () => glide(element, home, straight(old, home), { duration: MS.arrival });
    }
    if (element.closest(".value")) {
      return () => element.animate({ scale: [1, 1.14, 1] }, { duration: MS.arrival, delay: MS.fade });
    }
    return () => fadeIn(element, delay);
  }

  /** A message disappears into its receiver, or is lost where it is.
   * @param {Geometry} now
   * @param {import("./scenery.js").Scenery} scenery
   * @param {StageMessage} message */
  #leave(now, scenery, message) {
    const old = /** @type {Box} */ (this.#places.get(message.id));
    const path = straight(old, now.box(now.find("card", message.to)));
    return () =>
      this.#showGhost(scenery, message, old, (ghost) =>
        now.state.lost?.includes(message.id)
          ? ghost.animate({ opacity: [1, 0], rotate: ["0deg", "14deg"], scale: [1, 0.6] }, MS.arrival)
          : glide(ghost, old, path, { duration: MS.arrival, last: HIDDEN }),
      );
  }

  /** A new message follows its wire.
   * @param {Geometry} now
   * @param {import("./scenery.js").Scenery} scenery
   * @param {StageMessage} message
   * @param {number} delay */
  #travel(now, scenery, message, delay) {
    const [element, home] = [now.find("id", message.id), now.boxOfMessage(message)];
    const path = now.route(message, home);
    const move = (/** @type {Element} */ moved) =>
      glide(moved, home, path, { duration: MS.travel, delay, first: HIDDEN });
    return () => (element ? move(element) : this.#showGhost(scenery, message, home, move));
  }

  /** Shows a copy of a message for the time of one animation.
   * @param {import("./scenery.js").Scenery} scenery
   * @param {StageMessage} message
   * @param {Box} box
   * @param {(ghost: Element) => Animation} move */
  #showGhost(scenery, message, { x, y, width }, move) {
    const ghost = make("div", { style: `left: ${x}px; top: ${y}px; width: ${width}px` });
    patch(ghost, scenery.drawMessage({ ...message, id: "" }));
    this.ghosts.append(ghost);
    move(ghost).onfinish = () => ghost.remove();
  }
}
