/* `lab try` in two web workers. The second takes half of a long search. */
import { Runner } from "./runner.js";

export const SILENCE_SECONDS = 20;
const MOST_PROCESSORS = 2; // each worker has its own Python, of about 100 MB

/** A loop inside a built-in function, which the program cannot notice itself. */
export class Silence extends Error {}

const main = new Runner();
const helper = new Runner();
const processors = Math.min(navigator.hardwareConcurrency ?? 1, MOST_PROCESSORS);

/** Starts the workers one after the other, because the first verdict needs only the first. */
export async function prepare() {
  await main.prepare();
  if (processors > 1) {
    helper.prepare().catch(() => {}); // a fork tries again, and reports the error
  }
}

/** Returns null if the signal has cancelled the job.
 * @param {Omit<Job, "processors">} job
 * @param {AbortSignal} signal
 * @param {(news: News) => void} onNews
 * @returns {Promise<Ending | null>} */
export async function tryJob(job, signal, onNews) {
  const whole = new AbortController();
  const abort = (/** @type {unknown} */ reason) => whole.abort(reason);
  let fork = new AbortController();
  let silentSeconds = 0;

  /** @param {FromWorker} message */
  function onMessage(message) {
    silentSeconds = 0;
    if (message.kind === "fork") {
      fork = new AbortController();
      helper
        .perform(message, fork.signal, onMessage)
        .then((ending) => ending && main.post({ kind: "joined", result: ending.result }))
        .catch(abort);
    } else if (message.kind === "cancelFork") {
      fork.abort();
    } else {
      onNews(/** @type {News} */ (message));
    }
  }

  await prepare();
  if (signal.aborted) {
    return null;
  }
  signal.addEventListener("abort", abort);
  whole.signal.addEventListener("abort", () => fork.abort());
  const watch = setInterval(() => ++silentSeconds > SILENCE_SECONDS && abort(new Silence()), 1000);
  try {
    const ending = await main.perform({ kind: "job", job: { ...job, processors } }, whole.signal, onMessage);
    if (whole.signal.aborted && !signal.aborted) {
      throw whole.signal.reason;
    }
    return ending;
  } finally {
    fork.abort();
    clearInterval(watch);
    signal.removeEventListener("abort", abort);
  }
}
