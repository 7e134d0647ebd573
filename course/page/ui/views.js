/* The three views of the full page. A handout has only the last. */
import { recordAddress } from "../../../lab/lesson/ui/address.js";
import { part } from "../../../lab/lesson/ui/parts.js";
import { save } from "../../../lab/lesson/ui/storage.js";
import { say } from "./words.js";

export const VIEWS = /** @type {const} */ (["lesson", "course", "work"]);

/** @typedef {(typeof VIEWS)[number]} View */

/** @param {View} name */
export function showView(name) {
  const hadFocus = VIEWS.some((view) => view !== name && part(view).contains(document.activeElement));
  for (const view of VIEWS) {
    part(view).hidden = view !== name;
    part(`view-${view}`).setAttribute("aria-current", String(view === name));
  }
  document.body.dataset.view = name;
  part("work-controls").hidden = name !== "work";
  if (!part("views").hidden) {
    save("view", name);
  }
  if (hadFocus) {
    part(`view-${name}`).focus();
  }
  recordAddress();
}

export const shownView = () => VIEWS.find((view) => !part(view).hidden);

export const isEditorShown = () => part("work").classList.contains("with-editor");

/** Only the tab "Play" can be without the editor.
 * @param {boolean} isWanted */
export function showEditor(isWanted) {
  part("work").classList.toggle("with-editor", isWanted);
  part("toggle-editor").textContent = say(isWanted ? "hideCode" : "showCode");
}
