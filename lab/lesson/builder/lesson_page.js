/* node lesson_page.js FOLDER, in Ordem's top folder. It writes FOLDER/lesson.html, the lesson without the
 * course. The repository has a copy, so its bytes must not depend on the time or the folder. */
import { Assembler } from "./assembler.js";
import { embedLesson, hashOf, replaceFile } from "./embedding.js";
import { collectLicences } from "./licences.js";

const [out] = process.argv.slice(2);
const assembler = new Assembler(out);

const STYLES = ["base", "stage/stage", "lesson/lesson"].map((name) => `lab/lesson/ui/${name}.css`);

const { script, inputs } = assembler.bundleScript("lab/lesson/ui/lesson/alone.js");
const licences = collectLicences(assembler.modules, [...inputs, assembler.font], []);
const notices = licences.map(({ name, text }) => `\n==== ${name} ====\n\n${text}`).join("");
const policy =
  `default-src 'none'; script-src ${hashOf(script)} 'wasm-unsafe-eval'; style-src 'unsafe-inline'; ` +
  "img-src data:; font-src data:; base-uri 'none'; form-action 'none'";
const scripts = [
  embedLesson(),
  `<script>${script}</script>\n`,
  `<script type="text/plain" id="licences">${notices}</script>\n`,
];

replaceFile(`${out}/lesson.html`, assembler.fill("lab/lesson/ui/lesson/alone.html", policy, STYLES, scripts));
