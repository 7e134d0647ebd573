/* The exercises and the pages among the files that build.js and page.c have put into the page. */
import { files, readText, scriptsWith } from "../../../lab/lesson/ui/files.js";
import { load } from "../../../lab/lesson/ui/storage.js";
import { language } from "../../../lab/lesson/ui/words.js";

/** @typedef {"python" | "javascript"} Language */

/** @type {Record<Language, {title: string, ending: string, files: RegExp}>} */
export const LANGUAGES = {
  python: { title: "Python", ending: ".py", files: /\.py$/ },
  javascript: { title: "JavaScript", ending: ".js", files: /\.[mc]?js$/ },
};

/** The large parts end the page, so that the task appears before they have arrived.
 * @type {Promise<Record<string, string>>} */
export const assets = new Promise((resolve) =>
  addEventListener("DOMContentLoaded", () => resolve(Object.fromEntries(scriptsWith("data-asset")))),
);

/** PATH.md in the reader's language.
 * @param {string} path */
export function readPage(path) {
  return (language.isPortuguese && readText(`${path}.pt-BR.md`)) || readText(`${path}.md`);
}

/** The title in a file of settings.
 * @param {string} path */
function readTitle(path) {
  const line = readText(path)?.match(/^title\s+(.*)/m)?.[1];
  const [english, portuguese = english] = line?.split("|").map((title) => title.trim()) ?? [];
  return language.isPortuguese ? portuguese : english;
}

// The marks that open a comment, its words, and the marks that close it.
const COMMENT_LINE = /^([ \t#/*"]*)(.+?)([ \t]*(?:\*\/|""")?[ \t]*)$/gm;

/** Works line by line, as course/grade/handout/handout_comments.c does. A line without a translation
 * stays as it is.
 * @param {string} skeleton
 * @param {string} table lines "English | Portuguese" */
function translateComments(skeleton, table) {
  const entries = table.split("\n").map((entry) => entry.split(/\|(.*)/).map((half) => half.trim()));
  const translate = (/** @type {string} */ words) =>
    entries.find(([english, portuguese]) => english === words && portuguese)?.[1] ?? words;

  return skeleton.replace(COMMENT_LINE, (_, opening, words, closing) => opening + translate(words) + closing);
}

export class Exercise {
  /** @param {string} name */
  constructor(name) {
    this.name = name;
    this.folder = `/exercises/${name}`;
    /** A handout may end at a level, and may have the teacher's own points. */
    this.lastLevel = readText(`${this.folder}/last-level`);
    this.ownPoints = readText(`${this.folder}/points.txt`);
    /** It may also demand one of the algorithms. */
    this.ownAlgorithm = readText(`${this.folder}/algorithm`);
    const algorithms = [...files.keys()]
      .filter((path) => path.startsWith(`${this.folder}/algorithms/`))
      .flatMap((path) => path.match(/([^/]+)\.txt$/)?.[1] ?? []);
    const canChoose = this.lastLevel === undefined && this.ownPoints === undefined;
    /** Those that the student may choose. A handout's levels and points belong to one choice. */
    this.choices = canChoose && this.ownAlgorithm === undefined ? algorithms : [];
    /** It applies until the student chooses. */
    this.defaultAlgorithm = readText(`${this.folder}/exercise.txt`)?.match(/^algorithm\s+([\w-]+)/m)?.[1];
    const chosen = load(`algorithm/${name}`) ?? this.defaultAlgorithm;
    this.algorithm = this.ownAlgorithm ?? this.choices.find((each) => each === chosen);
    this.languages = /** @type {Language[]} */ (Object.keys(LANGUAGES)).filter(
      (each) => Object.keys(this.skeleton(each)).length > 0,
    );
  }

  title() {
    return readTitle(`${this.folder}/exercise.txt`) ?? this.name;
  }

  /** @param {string} algorithm */
  algorithmTitle(algorithm) {
    return readTitle(`${this.folder}/algorithms/${algorithm}.txt`) ?? algorithm;
  }

  /** The texts of its files, by name.
   * @param {Language} wanted */
  skeleton(wanted) {
    const folder = `${this.folder}/skeleton/`;
    const paths = [...files.keys()].filter(
      (path) => path.startsWith(folder) && LANGUAGES[wanted].files.test(path),
    );
    return Object.fromEntries(paths.map((path) => [path.slice(folder.length), String(readText(path))]));
  }

  /** A file of the skeleton, with its comments in the reader's language.
   * @param {string} text */
  translate(text) {
    const tables = [this.folder, "/exercises/lib"].map((folder) => readText(`${folder}/comments.txt`));
    return language.isPortuguese ? translateComments(text, tables.join("\n")) : text;
  }
}

export const exercises = [...files.keys()]
  .flatMap((path) => path.match(/^\/exercises\/([^/]+)\/exercise\.txt$/)?.[1] ?? [])
  .map((name) => new Exercise(name))
  .filter((exercise) => exercise.languages.length > 0);
