/* Measures the time of a program from inside its loops. A page from file:// has no shared memory, so no other
 * thread could interrupt an endless loop. */

/* A web worker has no processor clock. In a long gap between two looks, other programs have probably run, or
 * the computer has slept. So only a part of such a gap counts. */
const SHORT_GAP_MS = 5;
const LONG_GAP_SHARE = 0.1;
const LONGEST_GAP_MS = 1000;

const SIGN_OF_LIFE_MS = 1000;

let signedAt = 0;

/** Without these messages, ui/runner.js assumes a loop inside a built-in function. */
function giveSignOfLife(now = performance.now()) {
  if (now - signedAt > SIGN_OF_LIFE_MS) {
    signedAt = now;
    postMessage({ kind: "alive" });
  }
}

setInterval(() => giveSignOfLife(), SIGN_OF_LIFE_MS);

export class Stopwatch {
  /** @type {number | null} */
  #lookedAt = null;
  #usedMs = 0;

  restart() {
    this.#lookedAt = null;
    this.#usedMs = 0;
  }

  /** The running program calls this often. Returns its milliseconds since the restart. */
  look() {
    const now = performance.now();
    const gap = now - (this.#lookedAt ?? now);
    this.#usedMs += gap < SHORT_GAP_MS ? gap : Math.min(gap, LONGEST_GAP_MS) * LONG_GAP_SHARE;
    this.#lookedAt = now;
    giveSignOfLife(now);
    return this.#usedMs;
  }
}
