/* The keys of a presenter: Space, and those that a presentation remote sends. */

const FORWARD_KEYS = [" ", "PageDown", "ArrowRight"];
const BACK_KEYS = ["PageUp", "ArrowLeft"];

/** Calls the handlers while `root` is shown. The stage, the code and a dialog keep their own keys.
 * @param {HTMLElement} root
 * @param {{forward: () => void, back: () => void}} handlers */
export function listenToRemote(root, { forward, back }) {
  /** @type {Element | null} Space presses a button only if the keyboard has focused it. */
  let keyboardFocus = null;

  addEventListener("focusin", () => (keyboardFocus = document.querySelector(":focus-visible")));
  addEventListener("keydown", (event) => {
    const { key } = event;
    const target = /** @type {Element} */ (event.target);
    const hasModifier = event.altKey || event.ctrlKey || event.metaKey || event.shiftKey;
    const pressesButton = key === " " && target === keyboardFocus && !target.ariaDisabled;
    const isTaken = event.defaultPrevented || pressesButton || target.closest("dialog[open], #lesson-code");
    const handler = (FORWARD_KEYS.includes(key) && forward) || (BACK_KEYS.includes(key) && back);

    if (!handler || root.hidden || hasModifier || isTaken) {
      return;
    }
    event.preventDefault();
    if (!event.repeat) {
      handler();
    }
  });
}
