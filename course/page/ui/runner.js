/* One web worker of worker/main.js. It performs one request at a time, and is replaced if it fails. */
import { files } from "../../../lab/lesson/ui/files.js";
import { unpack } from "../../../lab/lesson/ui/packing.js";
import { assets } from "./contents.js";

export const SILENCE_SECONDS = 20;
const CANCEL_PATIENCE_MS = 2000; // a worker in an endless loop reads no message

/** A loop inside a built-in function, which the program cannot notice itself. */
export class Silence extends Error {}

/* Pyodide needs a module worker. On file://, Chromium starts one from a data URL, but not from a blob. */
const LOADER = `onmessage = ({ data }) =>
  import(URL.createObjectURL(new Blob([data], { type: "text/javascript" }))).then(
    () => postMessage({ kind: "ready" }),
    (error) => postMessage({ kind: "crashed", reason: String(error) }))`;

async function startWorker() {
  const worker = new Worker(`data:text/javascript,${encodeURIComponent(LOADER)}`, { type: "module" });
  const send = (/** @type {Uint8Array | ToWorker} */ message) =>
    new Promise((resolve, reject) => {
      worker.onmessage = ({ data }) => {
        if (data.kind === "ready") {
          resolve(null);
        } else if (data.kind === "crashed") {
          reject(new Error(data.reason));
        }
      };
      worker.onerror = (event) => reject(new Error(event.message));
      worker.postMessage(message);
    });

  try {
    await send(await unpack((await assets)["worker.js"]));
    await send({ kind: "start", assets: await assets, files });
  } catch (error) {
    worker.terminate();
    throw error;
  }
  return worker;
}

export class Runner {
  /** @type {Promise<Worker> | null} */
  #worker = null;
  /** @type {Promise<unknown>} */
  #idle = Promise.resolve();

  /** Starts the worker, unless it runs. */
  prepare() {
    return (this.#worker ??= startWorker().catch((error) => {
      this.#worker = null;
      throw error;
    }));
  }

  /** Sends a message to the request that is running.
   * @param {ToWorker} message */
  async post(message) {
    (await this.#worker)?.postMessage(message);
  }

  /** Returns null if the signal has cancelled the request.
   * @param {ToWorker} request
   * @param {AbortSignal} signal
   * @param {(message: FromWorker) => void} onMessage
   * @returns {Promise<Ending | null>} */
  perform(request, signal, onMessage) {
    const ending = this.#idle.then(async () => {
      const worker = await this.prepare();
      return signal.aborted ? null : this.#converse(worker, request, signal, onMessage);
    });
    this.#idle = ending.catch(() => {});
    return ending;
  }

  /** @param {Worker} worker */
  #discard(worker) {
    worker.terminate();
    this.#worker = null;
  }

  /** @param {Worker} worker
   * @param {ToWorker} request
   * @param {AbortSignal} signal
   * @param {(message: FromWorker) => void} onMessage
   * @returns {Promise<Ending | null>} */
  #converse(worker, request, signal, onMessage) {
    let timer = 0;
    let watch = 0;
    let silentSeconds = 0;
    let cancel = () => {};

    return new Promise((resolve, reject) => {
      const fail = (/** @type {Error} */ error) => {
        this.#discard(worker);
        reject(error);
      };
      watch = window.setInterval(() => ++silentSeconds > SILENCE_SECONDS && fail(new Silence()), 1000);
      cancel = () => {
        worker.postMessage({ kind: "cancel" });
        timer = window.setTimeout(() => {
          this.#discard(worker);
          resolve(null);
        }, CANCEL_PATIENCE_MS);
      };
      worker.onmessage = (/** @type {MessageEvent<FromWorker>} */ { data }) => {
        silentSeconds = 0;
        if (data.kind === "crashed") {
          fail(new Error(data.reason));
        } else if (data.kind === "ended" || data.kind === "cancelled") {
          resolve(data.kind === "ended" && !signal.aborted ? data.ending : null);
        } else if (data.kind !== "alive" && !signal.aborted) {
          onMessage(data);
        }
      };
      signal.addEventListener("abort", cancel);
      worker.postMessage(request, request.kind === "fork" ? [request.fork.memory] : []);
    }).finally(() => {
      clearTimeout(timer);
      clearInterval(watch);
      signal.removeEventListener("abort", cancel);
    });
  }
}
