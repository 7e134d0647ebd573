/* Measures the time of a program from inside its loops. A page from file:// has no shared memory, so no other
 * thread could interrupt an endless loop. */

const CALLS_PER_LOOK = 200; // reading the clock costs more than counting
const LONGEST_GAP_MS = 100; // a web worker has no processor clock, and a longer gap may be a sleeping laptop

export class Stopwatch {
  #calls = 0;
  #lookedAt = 0;
  #usedMs = 0;

  restart() {
    this.#calls = this.#usedMs = 0;
  }

  /** The running program calls this often. Returns true if it has run so long since the restart.
   * @param {number} ms */
  hasPassed(ms) {
    if (++this.#calls % CALLS_PER_LOOK === 0) {
      const now = performance.now();
      this.#usedMs += Math.min(now - this.#lookedAt, LONGEST_GAP_MS);
      this.#lookedAt = now;
    }
    return this.#usedMs > ms;
  }
}
