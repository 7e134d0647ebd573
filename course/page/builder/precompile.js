/* node precompile.js FOLDER: writes FOLDER/python_stdlib.zip with precompile.py. FOLDER has node_modules. */
import fs from "node:fs";
import path from "node:path";
import { pathToFileURL } from "node:url";

const folder = path.resolve(process.argv[2]);
const { loadPyodide } = await import(pathToFileURL(`${folder}/node_modules/pyodide/pyodide.mjs`).href);
const pyodide = await loadPyodide();

pyodide.runPython(fs.readFileSync(new URL("precompile.py", import.meta.url), "utf8"));
fs.writeFileSync(`${folder}/python_stdlib.zip`, pyodide.FS.readFile("/tmp/library.zip"));
