/* The page's address names what it shows, so that Back, a reload and a link lead there:
 *
 *     #lesson/3    #course    #scene/raft-figure-8    #exercise/raft    #exercise/raft/play */

/** @type {() => string[]} */
let describe = () => [];
let isScheduled = false;
let addsEntry = false;

/** Call it after each change of the view. The changes of one click become one entry of the history. */
export function recordAddress() {
  if (isScheduled) {
    return;
  }
  isScheduled = true;
  queueMicrotask(() => {
    const hash = `#${describe().map(encodeURIComponent).join("/")}`;
    const change = addsEntry ? "pushState" : "replaceState";
    isScheduled = false;
    addsEntry = true;
    if (hash !== location.hash) {
      history[change](null, "", hash);
    }
  });
}

/** @param {string} hash */
function wordsOf(hash) {
  try {
    return hash.slice(1).split("/").map(decodeURIComponent);
  } catch {
    return []; // a damaged link
  }
}

/** Opens the current address, and each later one. If the page has no such place, it corrects the address.
 * @param {() => string[]} describeView
 * @param {(words: string[]) => void} open */
export function followAddress(describeView, open) {
  describe = describeView;
  const follow = () => {
    addsEntry = false;
    open(wordsOf(location.hash));
    recordAddress();
  };
  addEventListener("hashchange", follow);
  follow();
}
