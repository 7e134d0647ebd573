/* The engine in two web workers. The second takes half of a long search. */
import { strToU8 } from "fflate";
import { Runner, SILENCE_SECONDS, Silence } from "./runner.js";
import { say } from "./words.js";

const NO_VERDICT = 2; // the exit status of `lab try`
const MOST_PROCESSORS = 2; // each worker has its own Python, of about 100 MB
const HELPER_DELAY_MS = 5000; // its start would slow the first verdict down

const main = new Runner();
const helper = new Runner();
const processors = Math.min(navigator.hardwareConcurrency ?? 1, MOST_PROCESSORS);

/** Starts the workers before a job needs them. If the second fails, a fork tries again and reports that. */
export async function prepare() {
  await main.prepare();
  if (processors > 1) {
    setTimeout(() => helper.prepare().catch(() => {}), HELPER_DELAY_MS);
  }
}

/** The files of a job. The preferred ones come first, and so win if several define a node.
 * @param {Record<string, string>} texts
 * @param {(string | undefined)[]} preferred
 * @returns {FileMap} */
export function studentFiles(texts, ...preferred) {
  const names = [...preferred, ...Object.keys(texts)].flatMap((name) =>
    name !== undefined && Object.hasOwn(texts, name) ? name : [],
  );
  return new Map(names.map((name) => [`/student/${name}`, strToU8(texts[name])]));
}

/** Returns undefined unless the job has ended without a verdict, or has thrown an error.
 * @param {Ending | Error | null} outcome */
export function describeFailure(outcome) {
  if (outcome instanceof Error) {
    return outcome instanceof Silence ? say("silent", SILENCE_SECONDS) : say("crashed", outcome.message);
  }
  return outcome?.status === NO_VERDICT
    ? outcome.errors.replace(/^lab: /, "").replaceAll("/student/", "")
    : undefined;
}

/** As AbortSignal.any, which Firefox has only since version 124, and Safari since 17.4.
 * @param {AbortSignal[]} signals */
function eitherOf(...signals) {
  const either = new AbortController();
  for (const signal of signals) {
    if (signal.aborted) {
      either.abort();
    }
    signal.addEventListener("abort", () => either.abort(), { signal: either.signal });
  }
  return either.signal;
}

/** Returns null if the signal has cancelled the job.
 * @param {Omit<Job, "processors">} job
 * @param {AbortSignal} signal
 * @param {(news: News) => void} onNews
 * @returns {Promise<Ending | null>} */
export async function tryJob(job, signal, onNews) {
  const failure = new AbortController(); // of the fork
  const whole = eitherOf(signal, failure.signal);
  let fork = new AbortController();

  /** @param {FromWorker} message */
  function onMessage(message) {
    if (message.kind === "fork") {
      fork = new AbortController();
      helper
        .perform(message, eitherOf(whole, fork.signal), onMessage)
        .then((ending) => ending && main.post({ kind: "joined", result: ending.result }))
        .catch((error) => failure.abort(error));
    } else if (message.kind === "cancelFork") {
      fork.abort();
    } else {
      onNews(/** @type {News} */ (message));
    }
  }

  try {
    const ending = await main.perform({ kind: "job", job: { ...job, processors } }, whole, onMessage);
    failure.signal.throwIfAborted();
    return ending;
  } finally {
    fork.abort();
  }
}
