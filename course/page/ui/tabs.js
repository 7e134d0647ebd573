/* The tabs beside the editor. Each shows the section of page.html that has its name. */
import { recordAddress } from "../../../lab/lesson/ui/address.js";
import { part } from "../../../lab/lesson/ui/parts.js";

/** @typedef {"task" | "guide" | "tutorial" | "result" | "play" | "about"} Tab */

/** @type {(name: Tab) => void} */
let onShow = () => {};

/** @param {Tab} name */
export const isTabShown = (name) => !part(name).inert;

/** @param {Tab} name */
export function showTab(name) {
  const isNew = !isTabShown(name);
  for (const section of part("reading").querySelectorAll("section")) {
    const tab = document.getElementById(`tab-${section.id}`);
    const hadFocus = section.contains(document.activeElement);
    section.inert = section.id !== name;
    tab?.setAttribute("aria-selected", String(!section.inert));
    tab?.setAttribute("tabindex", section.inert ? "-1" : "0");
    if (hadFocus && section.inert) {
      part(`tab-${name}`).focus();
    }
  }
  part("work").dataset.tab = name;
  if (isNew) {
    part(`tab-${name}`).scrollIntoView({ block: "nearest", inline: "nearest" }); // on a phone
    onShow(name);
    recordAddress();
  }
}

/** @param {Tab[]} names
 * @param {(name: Tab) => void} listener called when another tab has appeared */
export function makeTabs(names, listener) {
  for (const [index, name] of names.entries()) {
    const onkeydown = (/** @type {KeyboardEvent} */ { key }) => {
      const distance = { ArrowRight: 1, ArrowLeft: -1 }[key];
      if (distance !== undefined) {
        const other = names[(index + distance + names.length) % names.length];
        showTab(other);
        part(`tab-${other}`).focus();
      }
    };
    const properties = { id: `tab-${name}`, role: "tab", "aria-controls": name, "data-word": name };
    part("tabs").append(make("button", { ...properties, onclick: () => showTab(name), onkeydown }));
    part(name).setAttribute("role", "tabpanel");
    part(name).setAttribute("aria-labelledby", `tab-${name}`);
    part(name).tabIndex = name === "result" || name === "play" ? -1 : 0; // the keyboard can scroll a text
  }
  showTab(names[0]);
  onShow = listener;
}
