/* A web worker that runs the engine, one job at a time. ui/runner.js is the other side. */
import { Engine } from "./engine.js";
import { decoder, removeFolder } from "./files.js";
import { JavaScriptHost } from "./javascript.js";
import { startPython } from "./python.js";
import { Recollection } from "./recollection.js";
import { unpack } from "../../../lab/lesson/ui/packing.js";

const CATALOGUE = "/locale/pt_BR/LC_MESSAGES/ordem.mo";
const FOLDERS_OF_A_JOB = ["/student", "/runs", "/cache"];

/** @type {import("./engine.js").Machine} */
let machine;

/** @type {Engine | null} */
let engine = null;

/** @type {Recollection | null} Only while the jobs play one solution. */
let recollection = null;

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

  /** Recognises the commands of course/engine/program/solution.c and course/engine/exercise/checker.c.
   * @param {string[]} command
   * @param {string} folder */
  function startProgram(command, folder) {
    const words = command.slice(command.findIndex((word) => /\.(py|js)$/.test(word)));
    const path = `${folder}/${words[1]}`;
    const startHost = () =>
      words[0].endsWith(".js") ? new JavaScriptHost(path, files) : python.startHost(path);
    const startChecker = () => python.startChecker(folder, words);

    if (/\/ordem\.(py|js)$/.test(words[0])) {
      return recollection?.host(startHost) ?? startHost();
    }
    return words[0].endsWith(".py") ? (recollection?.checker(startChecker) ?? startChecker()) : null;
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

/** @param {Job} job */
function renewRecollection({ entry, arguments: [exercise], files }) {
  const sources = [...files].filter(([path]) => path.startsWith("/student/"));
  const subject = JSON.stringify([
    exercise,
    ...sources.map(([path, bytes]) => [path, decoder.decode(bytes)]),
  ]);

  if (entry !== "play" || recollection?.subject !== subject) {
    recollection?.close();
    recollection = entry === "play" ? new Recollection(subject) : null;
  }
}

/** @param {ToWorker} message */
async function handle(message) {
  if (message.kind === "start") {
    await start(message.assets, message.files);
  } else if (message.kind === "job") {
    const { job } = message;
    renewRecollection(job);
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
