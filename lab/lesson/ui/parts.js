/* The elements of the page. */

/** @param {string} id */
export const part = (id) => /** @type {HTMLElement} */ (document.getElementById(id));

/** A control that has a value.
 * @param {string} id */
export const field = (id) => /** @type {HTMLInputElement} */ (part(id));

/** Scrolls a box until an element in it is visible. scrollIntoView would also scroll a phone's whole page.
 * @param {HTMLElement} box
 * @param {Element | null | undefined} element */
export function reveal(box, element) {
  const MARGIN = 40;
  if (element) {
    const outer = box.getBoundingClientRect();
    const inner = element.getBoundingClientRect();
    const hiddenBelow = Math.max(inner.bottom + MARGIN - outer.bottom, 0);
    box.scrollTop += Math.min(inner.top - MARGIN - outer.top, hiddenBelow);
  }
}
