/* One run of the engine's WebAssembly module. This file implements port/imports.h. */
import { decoder, encoder, listFolder, normalise, removeFolder } from "./files.js";
import { nextTask } from "./tasks.js";
import { Wasi } from "./wasi.js";

const PAUSE_EVERY_MS = 200; // to report progress, and to let a message cancel the run
const ERROR_CHARACTERS = 2000;
const PAGE_BYTES = 65536; // of WebAssembly's memory
const ASYNCIFY = { running: 0, unwinding: 1, rewinding: 2 };

/** What all runs in a web worker share.
 * @typedef {object} Machine
 * @property {WebAssembly.Module} module
 * @property {FileMap} files
 * @property {(command: string[], folder: string) => Program | null} startProgram
 * @property {(message: FromWorker, transfer?: Transferable[]) => void} send */

export class Engine {
  /** @type {any} */
  #exports;
  /** @type {Map<number, Program>} */
  #programs = new Map();
  /** @type {Job | null} A fork has none. */
  #job = null;
  #lastProgram = 0;
  #recordsLines = false;
  /** @type {Uint8Array} The bytes for page_take, or those of page_give. */
  #result = new Uint8Array();
  /** @type {Promise<number> | null} The result of the import in which the module has paused. */
  #pending = null;
  #resumeWith = 0;
  #pausedAt = performance.now();
  #events = 0; // since the last report
  #isCancelled = false;
  /** @type {Promise<Uint8Array>} */
  #forkResult = Promise.resolve(new Uint8Array());
  /** @type {(result: Uint8Array) => void} */
  joined = () => {};

  /** @param {Machine} machine */
  constructor(machine) {
    this.machine = machine;
    this.wasi = new Wasi(
      machine.files,
      () => this.#exports.memory.buffer,
      (path, content) => path.endsWith("/run") && machine.send({ kind: "savedRun", path, content }),
    );
  }

  /** Returns null if the job was cancelled.
   * @param {Job} job */
  async run(job) {
    this.#job = job;
    await this.#instantiate();
    this.#exports._initialize();
    return this.#call(() => this.#exports[job.entry](job.isPortuguese, job.wantsPoints));
  }

  /** Runs the task of another web worker's engine.
   * @param {Fork} fork */
  async continueFork({ memory, stackPointer, task, context }) {
    await this.#instantiate();
    const own = this.#exports.memory;
    own.grow((memory.byteLength - own.buffer.byteLength) / PAGE_BYTES);
    new Uint8Array(own.buffer).set(new Uint8Array(memory));
    this.#exports.__stack_pointer.value = stackPointer;
    return this.#call(() => this.#exports.work(task, context));
  }

  /** The module never continues after its next pause. */
  cancel() {
    this.#isCancelled = true;
    this.joined(new Uint8Array());
  }

  async #instantiate() {
    const imports = { page: this.#imports(), wasi_snapshot_preview1: this.wasi.imports() };
    this.#exports = (await WebAssembly.instantiate(this.machine.module, imports)).exports;
  }

  // ---- Pausing ----

  /** After a pause, Asyncify needs the same call again, and returns through it to the paused import.
   * @param {() => number} entry
   * @returns {Promise<Ending | null>} */
  async #call(entry) {
    this.room = this.#exports.pause_room();
    let status = entry();
    while (this.#exports.asyncify_get_state() === ASYNCIFY.unwinding) {
      this.#exports.asyncify_stop_unwind();
      this.#resumeWith = Number(await this.#pending);
      if (this.#isCancelled) {
        this.#programs.forEach((program) => program.stop());
        return null;
      }
      this.#exports.asyncify_start_rewind(this.room);
      status = entry();
    }
    return { status, ...this.wasi.printed(), result: this.#result };
  }

  /** Makes an import that pauses the module if `implementation` returns a promise.
   * @param {(...values: number[]) => number | Promise<number>} implementation */
  #pausing(implementation) {
    return (/** @type {number[]} */ ...values) => {
      if (this.#exports.asyncify_get_state() === ASYNCIFY.rewinding) {
        this.#exports.asyncify_stop_rewind();
        return this.#resumeWith;
      }
      const result = implementation(...values);
      if (typeof result === "number") {
        return result;
      }
      this.#pending = result;
      this.#exports.asyncify_start_unwind(this.room);
      return 0;
    };
  }

  // ---- Memory ----

  /** @param {number} address
   * @param {number} [length] */
  #bytes(address, length) {
    return new Uint8Array(this.#exports.memory.buffer, address, length);
  }

  /** Without a length, the text ends with a NUL.
   * @param {number} address */
  #text(address, length = this.#bytes(address).indexOf(0)) {
    return decoder.decode(this.#bytes(address, length));
  }

  /** Keeps a result for page_take, and returns its length.
   * @param {string | Uint8Array} result */
  #offer(result) {
    this.#result = typeof result === "string" ? encoder.encode(result) : result;
    return this.#result.length;
  }

  // ---- Imports ----

  /** @returns {Record<string, (...values: number[]) => unknown>} */
  #imports() {
    const { files, send } = this.machine;
    return {
      take: (to) => this.#bytes(to).set(this.#result),
      arguments: () => this.#offer(this.#job?.arguments.join("\n") ?? ""),
      tell: (json, length) => send(JSON.parse(this.#text(json, length))),

      is_file: (path) => files.has(normalise(this.#text(path))),
      list: (folder) => this.#offer(listFolder(files, this.#text(folder)).join("\n")),
      remove: (folder) => removeFolder(files, this.#text(folder)),

      start: (command, folder) => this.#start(this.#text(command).trimEnd().split("\n"), this.#text(folder)),
      ask: this.#pausing((program, lines, length) => this.#askOrPause(program, this.#text(lines, length))),
      stop: (program) => this.#stop(program),
      record_lines: (isWanted) => (this.#recordsLines = isWanted !== 0),
      describe: (node) => this.#offer(this.#describe(this.#text(node))),

      count_processors: () => this.#job?.processors,
      fork: (task, context) => this.#fork(task, context),
      give: (result, length) => this.#offer(this.#bytes(result, length).slice()),
      join: this.#pausing(async () => this.#offer(await this.#forkResult)),
      cancel: () => send({ kind: "cancelFork" }),
    };
  }

  /** @param {string[]} command
   * @param {string} folder */
  #start(command, folder) {
    const program = this.machine.startProgram(command, folder);
    if (program === null) {
      return 0;
    }
    this.#programs.set(++this.#lastProgram, program);
    return this.#lastProgram;
  }

  /** @param {number} program */
  #stop(program) {
    this.#programs.get(program)?.stop();
    this.#programs.delete(program);
  }

  /** @param {number} program
   * @param {string} lines */
  #askOrPause(program, lines) {
    if (performance.now() - this.#pausedAt < PAUSE_EVERY_MS) {
      return this.#ask(program, lines);
    }
    this.machine.send({ kind: "progress", events: this.#events });
    this.#events = 0;
    return nextTask().then(() => {
      this.#pausedAt = performance.now();
      return this.#isCancelled ? 0 : this.#ask(program, lines);
    });
  }

  /** @param {number} number
   * @param {string} lines */
  #ask(number, lines) {
    const program = /** @type {Program} */ (this.#programs.get(number));
    const onAnswers = (/** @type {string} */ answers) => this.#offer(answers);
    const onEnd = (/** @type {any} */ error) => {
      if (error?.pyodide_fatal_error) {
        throw error;
      }
      return -this.#offer(String(error?.message ?? error).slice(-ERROR_CHARACTERS));
    };

    for (let at = 0; (at = lines.indexOf("\n", at) + 1) > 0;) {
      this.#events++;
    }
    try {
      const answers = program.ask(lines, this.#recordsLines);
      return typeof answers === "string" ? onAnswers(answers) : answers.then(onAnswers, onEnd);
    } catch (error) {
      return onEnd(error);
    }
  }

  /** @param {string} node */
  #describe(node) {
    const descriptions = [...this.#programs.values()].map((program) => program.describe(node));
    return descriptions.findLast((description) => description !== undefined) ?? "null";
  }

  /** @param {number} task
   * @param {number} context */
  #fork(task, context) {
    const memory = this.#exports.memory.buffer.slice(0);
    const stackPointer = this.#exports.__stack_pointer.value;
    const files = new Map([...this.machine.files].filter(([path]) => path.startsWith("/cache/")));
    const fork = { memory, stackPointer, task, context, files };

    this.#forkResult = new Promise((resolve) => (this.joined = resolve));
    this.machine.send({ kind: "fork", fork }, [memory]);
  }
}
