/* A web worker that runs `lab try`, one job at a time. ui/runner.js is the other side. */
import { Engine } from "./engine.js";
import { removeFolder } from "./files.js";
import { JavaScriptHost } from "./javascript.js";
import { startPython } from "./python.js";
import { unpack } from "../ui/packing.js";

const CATALOGUE = "/locale/pt_BR/LC_MESSAGES/ordem.mo";
const FOLDERS_OF_A_JOB = ["/student", "/runs", "/cache"];

/** @type {import("./engine.js").Machine} */
let machine;

/** @type {Engine | null} */
let engine = null;

/** @param {FromWorker} message
 * @param {Transferable[]} transfer */
function send(message, transfer = []) {
  postMessage(message, { transfer });
}

/** @param {Record<string, string>} assets
 * @param {FileMap} files */
async function start(assets, files) {
  const [python, module, catalogue] = await Promise.all([
    startPython(unpack(assets["pyodide.asm.wasm"]), unpack(assets["python_stdlib.zip"]), files),
    unpack(assets["engine.wasm"]).then(WebAssembly.compile),
    unpack(assets["ordem.mo"]),
  ]);

  /** Recognises the commands of lab/engine/program/solution.c and lab/engine/exercise/checker.c.
   * @param {string[]} command
   * @param {string} folder */
  function startProgram(command, folder) {
    const words = command.slice(command.findIndex((word) => /\.(py|js)$/.test(word)));
    if (words[0].endsWith("/ordem.js")) {
      return new JavaScriptHost(`${folder}/${words[1]}`, files);
    }
    if (words[0].endsWith("/ordem.py")) {
      return python.startHost(`${folder}/${words[1]}`);
    }
    return words[0].endsWith(".py") ? python.startChecker(folder, words) : null;
  }

  files.set(CATALOGUE, catalogue);
  machine = { module, files, startProgram, send };
  send({ kind: "ready" });
}

/** @param {FileMap} files
 * @param {(engine: Engine) => Promise<Ending | null>} work */
async function runEngine(files, work) {
  FOLDERS_OF_A_JOB.forEach((folder) => removeFolder(machine.files, folder));
  files.forEach((content, path) => machine.files.set(path, content));
  engine = new Engine(machine);
  const ending = await work(engine);
  engine = null;
  send(ending === null ? { kind: "cancelled" } : { kind: "ended", ending });
}

/** @param {ToWorker} message */
async function handle(message) {
  if (message.kind === "start") {
    await start(message.assets, message.files);
  } else if (message.kind === "job") {
    const { job } = message;
    await runEngine(job.files, (engine) => engine.run(job));
  } else if (message.kind === "fork") {
    const { fork } = message;
    await runEngine(fork.files, (engine) => engine.continueFork(fork));
  } else if (message.kind === "joined") {
    engine?.joined(message.result);
  } else {
    engine?.cancel();
  }
}

onmessage = ({ data }) => handle(data).catch((error) => send({ kind: "crashed", reason: String(error) }));
