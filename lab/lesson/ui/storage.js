/* Keeps texts in the browser. If it refuses, this file keeps them until the page is closed, and warns. */

const PREFIX = "ordem/";

/** @type {Map<string, string>} What the browser has refused. */
const unsaved = new Map();

/** @param {string} key */
export function load(key) {
  try {
    return unsaved.get(key) ?? localStorage.getItem(PREFIX + key);
  } catch {
    return null;
  }
}

/** @param {string} key
 * @param {string} text */
export function save(key, text) {
  try {
    localStorage.setItem(PREFIX + key, text);
    unsaved.delete(key);
  } catch {
    unsaved.set(key, text);
  }
  document.getElementById("no-storage")?.toggleAttribute("hidden", unsaved.size === 0); // the lesson has none
}

/** Calls a function when another tab may have saved something. A sleeping tab misses the first event.
 * @param {() => void} onChange */
export function watchOtherTabs(onChange) {
  for (const event of ["storage", "focus", "pageshow"]) {
    addEventListener(event, onChange);
  }
}

addEventListener("beforeunload", (event) => {
  if ([...unsaved.keys()].some((key) => /^(files|replaced)\//.test(key))) {
    event.preventDefault();
  }
});
