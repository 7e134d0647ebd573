/* Puts files into a page. ui/files.js, and the course's page, read these elements. */
import { createHash } from "node:crypto";
import fs from "node:fs";
import path from "node:path";
import { gzipSync } from "node:zlib";

export const read = (/** @type {string} */ file) => fs.readFileSync(file, "utf8");

/** @param {string} folder
 * @returns {string[]} */
export function filesBelow(folder) {
  const paths = fs.readdirSync(folder).map((name) => `${folder}/${name}`);
  return paths.sort().flatMap((each) => (fs.statSync(each).isDirectory() ? filesBelow(each) : [each]));
}

/** @param {"file" | "asset" | "scene"} kind
 * @param {string} name
 * @param {string | Buffer} content */
export function embed(kind, name, content) {
  const bytes = kind === "file" ? Buffer.from(content) : gzipSync(content);
  return `<script type="text/plain" data-${kind}="${name}">${bytes.toString("base64")}</script>\n`;
}

/** @param {string[]} paths */
export const embedFiles = (paths) => paths.map((each) => embed("file", each, fs.readFileSync(each))).join("");

/** The lesson's modules, and the code that it shows. */
export function embedLesson() {
  const folder = "build/lesson";
  const names = fs.readdirSync(folder).filter((name) => /\.wasm$|^code\.json$/.test(name));
  return names
    .sort()
    .map((name) => embed("file", `lesson/${name}`, fs.readFileSync(`${folder}/${name}`)))
    .join("");
}

/** @param {string} name */
export const inBothLanguages = (name) => [`${name}.md`, `${name}.pt-BR.md`];

/** The words by which a Content-Security-Policy allows this script.
 * @param {string} script */
export const hashOf = (script) => `'sha256-${createHash("sha256").update(script).digest("base64")}'`;

/** Another process may be reading the old file.
 * @param {string} file
 * @param {string} text */
export function replaceFile(file, text) {
  fs.mkdirSync(path.dirname(file), { recursive: true });
  fs.writeFileSync(`${file}.new`, text);
  fs.renameSync(`${file}.new`, file);
}
