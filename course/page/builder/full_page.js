/* node full_page.js FOLDER, in Ordem's top folder. It adds the lesson, the course, the tutorial and all
 * exercises to FOLDER/template.html, and writes ordem.html, and site/ for a static host. */
import fs from "node:fs";
import {
  embed,
  embedFiles,
  embedLesson,
  filesBelow,
  hashOf,
  inBothLanguages,
  read,
  replaceFile,
} from "../../../lab/lesson/builder/embedding.js";

const [out] = process.argv.slice(2);

const OWN_FILES = /.*\.(py|[mc]?js|md|svg|png|jpg|webp)|(exercise|algorithms\/.*)\.txt/;
const EXERCISE_FILES = new RegExp(`^exercises/(?!lib/)[^/]+/(?!rule/)(${OWN_FILES.source})$`);

const recordingOf = (/** @type {string} */ scene) => `${out}/scenes/${scene}.html`;

/** The scenes of the exercises, in the order of `lab live`. The other scenes need real processes. */
function readScenes() {
  const names = read("course/scenes/order.txt").match(/^[\w-]+(?=\.scene$)/gm) ?? [];
  return names
    .filter((name) => fs.existsSync(`course/scenes/${name}.scene`))
    .map((name) => {
      const text = read(`course/scenes/${name}.scene`);
      const line = String(text.match(/^title\s+(.*)/m)?.[1]);
      const [english, portuguese = english] = line.split("|").map((title) => title.trim());
      return { name, exercise: text.match(/^exercise\s+(\S+)/m)?.[1], title: [english, portuguese] };
    });
}

/** The rows of the semester's table whose task is an exercise. */
function readTopics() {
  const rows = read("course/docs/semester.md").matchAll(
    /^\|.*\(\.\.\/\.\.\/exercises\/([\w-]+)\/README\.md\)/gm,
  );
  return [...rows].map(([, exercise]) => exercise);
}

const scenes = readScenes();
const course = { topics: readTopics(), scenes };
const recordings = scenes.map(({ name }) => read(recordingOf(name)));
const files = [
  embedFiles(filesBelow("exercises").filter((each) => EXERCISE_FILES.test(each))),
  embedFiles(inBothLanguages("course/docs/tutorial")),
  embed("file", "course.json", JSON.stringify(course)),
  embedLesson(),
];

// The frame of a scene inherits the page's policy, which must therefore allow its script.
const hashes = new Set(recordings.map((html) => hashOf(String(html.match(/<script>(.*)<\/script>/s)?.[1]))));
const page = read(`${out}/template.html`)
  .replace("script-src ", () => `script-src ${[...hashes].join(" ")} `)
  .replace("<!-- exercises -->", () => files.join(""))
  .replace("<!-- scenes -->", () =>
    scenes.map(({ name }, i) => embed("scene", name, recordings[i])).join(""),
  );

replaceFile(`${out}/site/index.html`, page);
replaceFile(`${out}/ordem.html`, page);
