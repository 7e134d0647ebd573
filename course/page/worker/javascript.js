/* Hosts nodes in JavaScript with the files of exercises/lib/javascript, as they are. */
import { decoder } from "./files.js";
import { findHandler, listVariables } from "./javascript_variables.js";
import { GLOBALS, MODULES, evaluate } from "./node_api.js";
import { Stopwatch } from "./patience.js";
import { VISIT, addVisits } from "./visits.js";

const LIBRARY = "/exercises/lib/javascript";
const PATIENCE_MS = 3000; // for one event
const VISITS_PER_LOOK = 1000; // reading the clock costs more than counting

/** @type {JavaScriptHost | null} The one that is answering. */
let asked = null;

Error.stackTraceLimit = 100; // as in ordem_host.js
Object.defineProperty(globalThis, VISIT, { value: (/** @type {number} */ place) => asked?.visit(place) });

addEventListener("unhandledrejection", (event) => {
  event.preventDefault();
  asked?.host.fail(event.reason);
});
addEventListener("error", (event) => {
  if (asked !== null) {
    event.preventDefault();
    asked.host.fail(event.error);
  }
});

/** @implements {Program} */
export class JavaScriptHost {
  /** @type {any} The library's Host. */
  host = null;
  #written = ""; // by the library to its standard output
  #lastLine = "";
  #stopwatch = new Stopwatch();
  #visitCount = 0;
  #isStuck = false;
  /** @type {(stack?: string) => void} */
  #reportStuck = () => {};
  /** @type {[string, number][]} The file and the line of each call of visit. */
  #places = [];
  /** @type {Set<number> | null} */
  #visited = null;

  /** @type {Record<string, any>} */
  #modules = {
    ...MODULES,
    fs: {
      readFileSync: (/** @type {string} */ path) => this.#readSolution(path),
      writeFileSync: (/** @type {number} */ _output, /** @type {string} */ text) => (this.#written += text),
    },
    "./ordem_watch": {
      watch: (/** @type {(stack?: string) => void} */ onStuck) => {
        this.#reportStuck = onStuck;
        return () => this.#stopwatch.restart();
      },
    },
  };

  /** @param {string} main
   * @param {FileMap} files */
  constructor(main, files) {
    this.main = main;
    this.files = files;
  }

  /** @param {string} lines
   * @param {boolean} recordsLines */
  async ask(lines, recordsLines) {
    this.host ??= new (this.#require("./ordem_host").Host)(this.main);
    this.#visited = recordsLines ? new Set() : null;
    this.#written = "";
    asked = this;
    try {
      for (const line of lines.slice(0, -1).split("\n")) {
        this.#lastLine = line;
        await this.host.answer(line);
        if (this.#isStuck) {
          return this.#written;
        }
      }
      this.host.flush();
      return this.#written;
    } finally {
      asked = null;
    }
  }

  /** The solution calls this before each statement. Once it is stuck, no statement runs.
   * @param {number} place */
  visit(place) {
    this.#visited?.add(place);
    const isTimeToLook = ++this.#visitCount % VISITS_PER_LOOK === 0 && !this.#isStuck;
    if (isTimeToLook && this.#stopwatch.look() > PATIENCE_MS) {
      this.#isStuck = true;
      this.#reportStuck(new Error().stack);
    }
    if (this.#isStuck) {
      throw new Error("stuck");
    }
  }

  /** The lab names a copy after its node only if each node has a program of its own.
   * @param {string} node */
  describe(node) {
    const copy = this.host?.copies.get(node);
    if (!copy?.node) {
      return undefined;
    }
    const handler = findHandler(copy, JSON.parse(this.#lastLine).event);
    return JSON.stringify({
      variables: listVariables(copy),
      handler: handler && { ...handler, file: this.#nameOf(handler.file) },
      lines: [...(this.#visited ?? [])].map((place) => this.#places[place]),
    });
  }

  stop() {
    this.host = null;
  }

  /** @param {string} path */
  #nameOf(path) {
    return path.replace(this.main.replace(/[^/]*$/, ""), "");
  }

  /** @param {string} path */
  #readSolution(path) {
    const source = decoder.decode(this.files.get(path));
    return addVisits(source, (line) => this.#places.push([this.#nameOf(path), line]) - 1);
  }

  /** Finds a file of the solution, as require.resolve does.
   * @param {string} path */
  #resolve(path) {
    const found = ["", ".js", "/index.js"].map((end) => path + end).find((each) => this.files.has(each));
    if (found === undefined) {
      throw new Error(`Cannot find module './${this.#nameOf(path)}'`);
    }
    return found;
  }

  /** Loads a file of the library, or a stand-in for a module of Node.js.
   * @param {string} request */
  #require(request) {
    const name = request.replace(/^node:/, "");
    const path = `${LIBRARY}/${name.replace("./", "")}.js`;
    if (Object.hasOwn(this.#modules, name)) {
      return this.#modules[name];
    }
    if (!name.startsWith("./") || !this.files.has(path)) {
      throw new Error(`Cannot find module '${request}' in a browser`);
    }
    const module = { exports: {} };
    const require = Object.assign(this.#require.bind(this), { resolve: this.#resolve.bind(this) });
    const body = decoder.decode(this.files.get(path));
    const source = `(module, require, ${Object.keys(GLOBALS)}) => {${body}\n}`;
    evaluate(source, path)(module, require, ...Object.values(GLOBALS));
    return (this.#modules[name] = module.exports);
  }
}
