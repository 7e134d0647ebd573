/* node build.js FOLDER CATALOGUE, in Ordem's top folder. FOLDER has node_modules, engine.wasm and
 * python_stdlib.zip, and gets:
 *
 *     template.html    the page without exercises, for `lab handout` (page.c)
 *     ordem.html       the page with all exercises and the tutorial
 *     site/            the same for a static host */
import { createHash } from "node:crypto";
import fs from "node:fs";
import { createRequire } from "node:module";
import path from "node:path";
import { gzipSync } from "node:zlib";
import { collectLicences } from "./licences.js";

const [out, catalogue] = process.argv.slice(2);
const modules = path.resolve(out, "node_modules");
/** @type {typeof import("esbuild")} */
const esbuild = createRequire(`${modules}/`)("esbuild");

const LIBRARY_FILES = /^exercises\/lib\/(python|javascript|checker|lazy)\/(?!ordem_real)[^/]*\.(py|js)$/;
const EXERCISE_FILES = /^exercises\/(?!lib\/).*(\.(py|[mc]?js|md|svg|png|jpg|webp)|\/exercise\.txt)$/;
const EXERCISES_MARK = "<!-- exercises -->";

const read = (/** @type {string} */ file) => fs.readFileSync(file, "utf8");

/** @param {string} folder
 * @returns {string[]} */
function filesBelow(folder) {
  const paths = fs.readdirSync(folder).map((name) => `${folder}/${name}`);
  return paths.sort().flatMap((each) => (fs.statSync(each).isDirectory() ? filesBelow(each) : [each]));
}

/** @param {string} entry
 * @param {import("esbuild").BuildOptions} options */
function bundle(entry, options) {
  const settings = {
    entryPoints: [entry],
    nodePaths: [modules],
    tsconfigRaw: "{}",
    bundle: true,
    minify: true,
  };
  const { outputFiles, metafile } = esbuild.buildSync({
    ...settings,
    ...options,
    write: false,
    metafile: true,
  });
  return { code: outputFiles[0].text, inputs: Object.keys(metafile.inputs) };
}

/** ui/contents.js reads these elements.
 * @param {"file" | "asset"} kind
 * @param {string} name
 * @param {string | Buffer} content */
function embed(kind, name, content) {
  const bytes = kind === "asset" ? gzipSync(content) : Buffer.from(content);
  return `<script type="text/plain" data-${kind}="${name}">${bytes.toString("base64")}</script>\n`;
}

/** @param {string[]} paths */
const embedFiles = (paths) => paths.map((each) => embed("file", each, fs.readFileSync(each))).join("");

/** @param {string} name */
const inBothLanguages = (name) => [`${name}.md`, `${name}.pt-BR.md`];

/** The page and its web workers, with the student's code, can reach no server.
 * @param {string} script */
function policyFor(script) {
  const hash = createHash("sha256").update(script).digest("base64");
  return (
    `default-src 'none'; script-src 'sha256-${hash}' 'unsafe-eval' blob:; worker-src data: blob:; ` +
    "style-src 'unsafe-inline'; img-src data:; base-uri 'none'; form-action 'none'"
  );
}

function makeTemplate() {
  const worker = bundle("lab/page/worker/main.js", {
    format: "esm",
    loader: { ".py": "text" },
    external: ["node:*", "ws"], // Pyodide imports them only in Node.js
  });
  const ui = bundle("lab/page/ui/main.js", {
    format: "iife",
    banner: { js: read("common/web/elements.js") },
  });
  const script = ui.code.replaceAll("<!--", "\\x3C!--"); // it would change where the element ends
  const licences = collectLicences(modules, [...ui.inputs, ...worker.inputs]);
  const scripts = [
    embedFiles(filesBelow("exercises/lib").filter((each) => LIBRARY_FILES.test(each))),
    embedFiles(inBothLanguages("docs/exercises/node")),
    embed("file", "licences.json", JSON.stringify(licences)),
    `<script>${script}</script>\n`,
    embed("asset", "worker.js", worker.code),
    embed("asset", "ordem.mo", fs.readFileSync(catalogue)),
    embed("asset", "engine.wasm", fs.readFileSync(`${out}/engine.wasm`)),
    embed("asset", "python_stdlib.zip", fs.readFileSync(`${out}/python_stdlib.zip`)),
    embed("asset", "pyodide.asm.wasm", fs.readFileSync(`${modules}/pyodide/pyodide.asm.wasm`)),
  ];
  return read("lab/page/ui/page.html")
    .replace("@POLICY@", policyFor(script))
    .replace(
      "<!-- style -->",
      () => `<style>${read("common/web/colours.css")}${read("lab/page/ui/page.css")}</style>`,
    )
    .replace("<!-- scripts -->", () => scripts.join(""));
}

/** Another process may be reading the old file.
 * @param {string} file
 * @param {string} text */
function replaceFile(file, text) {
  fs.mkdirSync(path.dirname(file), { recursive: true });
  fs.writeFileSync(`${file}.new`, text);
  fs.renameSync(`${file}.new`, file);
}

const template = makeTemplate();
const exercises = filesBelow("exercises").filter((each) => EXERCISE_FILES.test(each));
const page = template.replace(EXERCISES_MARK, () =>
  embedFiles([...exercises, ...inBothLanguages("docs/tutorial")]),
);

replaceFile(`${out}/template.html`, template);
replaceFile(`${out}/site/index.html`, page);
replaceFile(`${out}/ordem.html`, page);
