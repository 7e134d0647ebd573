/* Starts Pyodide from the page's own bytes, and runs the programs of programs.py in it. */
import { loadPyodide } from "pyodide";
import lockFile from "pyodide/pyodide-lock.json";
import createPyodideModule from "pyodide/pyodide.asm.mjs";
import { Stopwatch } from "./patience.js";
import processesSource from "./page_processes.py";
import programsSource from "./page_programs.py";
import variablesSource from "./page_variables.py";

const SIGTERM = 15;
const SIGNAL_EVERY_MS = 1000;
const CHECKS_PER_POLL = 1000; // Python's own 50 would cost a tenth of its time
const STACK_BYTES = 128 * 1024;
const SOURCES = {
  page_processes: processesSource,
  page_variables: variablesSource,
  page_programs: programsSource,
};

/** @param {Promise<Uint8Array<ArrayBuffer>>} binary
 * @param {Promise<Uint8Array<ArrayBuffer>>} library */
async function load(binary, library) {
  const headers = { "Content-Type": "application/wasm" };
  globalThis.fetch = async (url) =>
    new Response(await (String(url).endsWith(".wasm") ? binary : library), { headers });
  return loadPyodide({
    indexURL: "file:///pyodide/",
    createPyodideModule,
    lockFileContents: { info: lockFile.info, packages: {} },
    env: { PYTHONHASHSEED: "0" },
    stdin: () => null,
  });
}

/** A recursion through a property or `__str__` passes through C. Python guards only its own stack of C, and
 * the browser's stack would overflow first, which ends the interpreter. So Python gets a smaller stack, and
 * raises a RecursionError in time.
 * @param {any} interpreter Emscripten's module */
function limitStack(interpreter) {
  const end = interpreter._emscripten_stack_get_base() - STACK_BYTES;
  interpreter._PyUnstable_ThreadState_SetStackProtection(interpreter._PyThreadState_Get(), end, STACK_BYTES);
}

/** Returns a function that makes Python's files equal to `files`.
 * @param {any} disk Emscripten's file system
 * @param {FileMap} files */
function mirror(disk, files) {
  /** @type {FileMap} */
  let copied = new Map();

  /** Also removes the folders that this empties: Python would take them for packages.
   * @param {string} path */
  function remove(path) {
    disk.unlink(path);
    for (let folder = path; disk.readdir((folder = folder.replace(/\/[^/]*$/, "") || "/")).length === 2;) {
      disk.rmdir(folder); // it has only "." and ".."
    }
  }

  return () => {
    const wanted = new Map([...files].filter(([path]) => /^\/(exercises|cache)\//.test(path)));
    [...copied.keys()].filter((path) => !wanted.has(path)).forEach(remove);
    for (const [path, content] of wanted) {
      if (copied.get(path) !== content) {
        disk.mkdirTree(path.replace(/\/[^/]*$/, ""));
        disk.writeFile(path, content);
      }
    }
    copied = wanted;
  };
}

/** @param {Promise<Uint8Array<ArrayBuffer>>} binary
 * @param {Promise<Uint8Array<ArrayBuffer>>} library
 * @param {FileMap} files */
export async function startPython(binary, library, files) {
  const pyodide = await load(binary, library);
  const updateFiles = mirror(pyodide.FS, files);
  const stopwatch = new Stopwatch();

  for (const [name, source] of Object.entries(SOURCES)) {
    pyodide.FS.writeFile(`${pyodide.FS.cwd()}/${name}.py`, source);
  }
  const programs = pyodide.pyimport("page_programs");

  // Python polls element 0 of this "buffer" for a signal. It expects shared memory, but a getter works.
  const interpreter = /** @type {any} */ (pyodide)._module;
  const countdown = interpreter.__Py_emscripten_signal_clock / Int32Array.BYTES_PER_ELEMENT;
  const signals = {
    get 0() {
      interpreter.HEAP32[countdown] = CHECKS_PER_POLL;
      if (stopwatch.look() < SIGNAL_EVERY_MS) {
        return 0;
      }
      stopwatch.restart();
      return SIGTERM;
    },
    set 0(_) {},
  };
  pyodide.setInterruptBuffer(/** @type {any} */ (signals));
  limitStack(interpreter);

  /** @param {any} program an object of page_programs.py
   * @returns {Program} */
  function wrap(program) {
    const ask = program.ask;
    updateFiles();
    return {
      ask(lines, recordsLines) {
        stopwatch.restart();
        return ask(lines, recordsLines);
      },
      describe: (node) => program.describe(node),
      stop() {
        program.stop();
        program.destroy();
      },
    };
  }

  return {
    startHost: (/** @type {string} */ path) => wrap(programs.NodeHost(path)),
    startChecker: (/** @type {string} */ folder, /** @type {string[]} */ words) =>
      wrap(programs.Checker(folder, ...words)),
  };
}
