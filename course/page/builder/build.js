/* node build.js FOLDER CATALOGUE, in Ordem's top folder. FOLDER has node_modules, engine.wasm and
 * python_stdlib.zip. It gets template.html, the page without exercises, for `lab handout` (page.c) and for
 * full_page.js. */
import fs from "node:fs";
import { Assembler } from "../../../lab/lesson/builder/assembler.js";
import {
  embed,
  embedFiles,
  filesBelow,
  hashOf,
  inBothLanguages,
  replaceFile,
} from "../../../lab/lesson/builder/embedding.js";
import { collectLicences } from "../../../lab/lesson/builder/licences.js";
import { describePyodide } from "./pyodide_licences.js";

const [out, catalogue] = process.argv.slice(2);
const assembler = new Assembler(out);
const { modules } = assembler;

const STYLES = [
  "lab/lesson/ui/base.css",
  "course/page/ui/page.css",
  "course/page/ui/course.css",
  "lab/lesson/ui/stage/stage.css",
  "course/page/ui/play/bundles.css",
  "lab/lesson/ui/lesson/lesson.css",
  "course/page/ui/play/play.css",
];
const LIBRARY_FILES = /^exercises\/lib\/(python|javascript|checker)\/(?!ordem_real)[^/]*\.(py|js)$/;

/** The page and its web workers, with the student's code, can reach no server.
 * @param {string} script */
function policyFor(script) {
  return (
    `default-src 'none'; script-src ${hashOf(script)} 'unsafe-eval' blob:; worker-src data: blob:; ` +
    "style-src 'unsafe-inline'; img-src data:; font-src data:; base-uri 'none'; form-action 'none'"
  );
}

function makeTemplate() {
  const worker = assembler.bundle("course/page/worker/main.js", {
    format: "esm",
    loader: { ".py": "text" },
    external: ["node:*", "ws"], // Pyodide imports them only in Node.js
  });
  const { script, inputs } = assembler.bundleScript("course/page/ui/main.js");
  const licences = collectLicences(
    modules,
    [...inputs, ...worker.inputs, assembler.font],
    describePyodide(modules),
  );
  const scripts = [
    embedFiles(filesBelow("exercises/lib").filter((each) => LIBRARY_FILES.test(each))),
    embedFiles(["exercises/lib/comments.txt", ...inBothLanguages("course/docs/node")]),
    embed("file", "licences.json", JSON.stringify(licences)),
    `<script>${script}</script>\n`,
    embed("asset", "worker.js", worker.code),
    embed("asset", "ordem.mo", fs.readFileSync(catalogue)),
    embed("asset", "engine.wasm", fs.readFileSync(`${out}/engine.wasm`)),
    embed("asset", "python_stdlib.zip", fs.readFileSync(`${out}/python_stdlib.zip`)),
    embed("asset", "pyodide.asm.wasm", fs.readFileSync(`${modules}/pyodide/pyodide.asm.wasm`)),
  ];
  return assembler.fill("course/page/ui/page.html", policyFor(script), STYLES, scripts);
}

replaceFile(`${out}/template.html`, makeTemplate());
