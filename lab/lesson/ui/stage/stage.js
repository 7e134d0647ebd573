/* The stage draws processes and the messages between them (state.d.ts), and animates each change. */
import { Motion } from "./motion.js";
import { patch } from "./patch.js";
import { Scenery, channelOf } from "./scenery.js";
import { Geometry } from "./wires.js";

const ARROWS = { ArrowLeft: [-1, 0], ArrowRight: [1, 0], ArrowUp: [0, -1], ArrowDown: [0, 1] };
const SIDEWAYS_COST = 5; // an arrow key prefers a button in its own row or column
const TIP_GAP = 6;

export class Stage {
  /** @type {StageState} */
  #state = { run: -1, processes: [], messages: [] };
  /** @type {string | null} The channel whose bundle is open. */
  #listed = null;
  #wires = svg("svg", { class: "wires", "aria-hidden": "true" });
  #floor = make("div", { class: "floor" });
  #ghosts = make("div", { class: "ghosts", "aria-hidden": "true" });
  #tip = make("p", { class: "tip", role: "status" });

  /** @param {HTMLElement} root
   * @param {(messages: StageMessage[], wantsLoss: boolean) => void} onPick a click, or the key Delete */
  constructor(root, onPick) {
    this.root = root;
    this.onPick = onPick;
    root.classList.add("stage");
    root.append(this.#wires, this.#floor, this.#ghosts, this.#tip);
    for (const event of ["pointerover", "focusin", "click"]) {
      root.addEventListener(event, ({ target }) => this.#point(/** @type {Element} */ (target)));
    }
    for (const event of ["pointerleave", "focusout"]) {
      root.addEventListener(event, () => this.#point(root));
    }
    root.addEventListener("keydown", (event) => this.#onKey(event));
    addEventListener("pointerdown", ({ target }) => {
      if (this.#listed && !(/** @type {Element} */ (target).closest(".list, .count"))) {
        this.#list(null);
      }
    });
    new ResizeObserver(() => patch(this.#wires, this.#measure().drawWires())).observe(this.#floor);
  }

  /** @param {StageState} state */
  draw(state) {
    const motion = new Motion(this.#ghosts, state.run === this.#state.run ? this.#measure() : undefined);
    this.#state = state;
    const scenery = this.#drawScenery();
    const geometry = this.#measure();
    patch(this.#wires, geometry.drawWires());
    motion.play(geometry, scenery);
    this.#point(this.#floor.querySelector(":focus-visible") ?? this.root);
  }

  #measure() {
    return new Geometry(this.#floor, this.#state);
  }

  /** If the button with the focus disappears, the first one of its seat or its card gets the focus. */
  #drawScenery() {
    const { messages, hasBundles = false } = this.#state;
    if (messages.filter((each) => channelOf(each) === this.#listed).length < 2) {
      this.#listed = null;
    }
    const focused = this.#floor.querySelector(":focus");
    const home = focused?.closest(".seat, .card");
    const scenery = new Scenery(this.#state, this.#listed, {
      pick: (picked, event) => this.onPick(picked, event.type === "keydown"),
      toggleList: (channel) => this.#list(channel === this.#listed ? null : channel),
    });

    this.root.classList.toggle("bundles", hasBundles);
    this.root.style.setProperty("--columns", String(scenery.at(undefined).length));
    patch(this.#floor, scenery.drawColumns(), scenery.drawOutlines());
    if (focused && !focused.isConnected) {
      home?.querySelector("button")?.focus({ preventScroll: true });
    }
    return scenery;
  }

  /** @param {string | null} channel */
  #list(channel) {
    this.#listed = channel;
    this.#drawScenery();
  }

  /** Lights the wire of a message, and shows its whole text, or the reason why a move is not possible.
   * @param {Element} target */
  #point(target) {
    const channel = target.closest(".place:not([aria-disabled])")?.getAttribute("data-channel");
    for (const wire of this.#wires.children) {
      wire.classList.toggle("lit", wire.getAttribute("data-wire") === channel);
    }
    const owner = target.closest("[data-tip]");
    this.#tip.textContent = owner?.getAttribute("data-tip") ?? "";
    if (owner) {
      const { x, bottom } = this.#measure().box(owner);
      const width = this.#tip.offsetWidth;
      const left = Math.max(0, Math.min(x - width / 2, this.root.clientWidth - width));
      this.#tip.style.translate = `${left}px ${bottom + TIP_GAP}px`;
    }
  }

  /** An arrow key moves the focus to the nearest button in its direction. The lesson's cards can only crash,
   * so there it leads only to messages.
   * @param {KeyboardEvent} event */
  #onKey(event) {
    const target = /** @type {Element} */ (event.target);
    const direction = ARROWS[/** @type {keyof typeof ARROWS} */ (event.key)];
    if (event.key === "Escape") {
      this.#list(null);
      this.#point(this.root);
    }
    if (direction === undefined || event.altKey || event.metaKey || !target.matches("button")) {
      return;
    }
    event.preventDefault();
    const [dx, dy] = direction;
    const geometry = this.#measure();
    const from = geometry.box(target);
    const kind = this.#state.hasBundles ? "button" : ".place";
    const buttons = (target.closest(".list") ?? this.#floor).querySelectorAll(`${kind}:not([tabindex='-1'])`);
    const candidates = [...buttons].flatMap((button) => {
      const { x, y } = geometry.box(button);
      const ahead = (x - from.x) * dx + (y - from.y) * dy;
      const sideways = Math.abs((x - from.x) * dy + (y - from.y) * dx);
      return ahead > 1 ? [{ button, cost: ahead + SIDEWAYS_COST * sideways }] : [];
    });
    const [best] = candidates.sort((a, b) => a.cost - b.cost);
    /** @type {HTMLElement | undefined} */ (best?.button)?.focus();
  }
}
