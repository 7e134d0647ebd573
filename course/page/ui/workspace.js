/* A student's files for one exercise in one language. The browser's storage is their only copy, so that a tab
 * never saves its old version of a file over that of another tab. */
import { load, save } from "../../../lab/lesson/ui/storage.js";

/** What the last run has found. A story may be large, so the page tells it again from `savedRun`.
 * @typedef {object} StoredResult
 * @property {number} code the fingerprint of the files that ran
 * @property {string} [seed]
 * @property {Verdict} verdict
 * @property {SavedRun | null} savedRun */

/** @typedef {{path: string, text: string}} SavedRun The engine's file of the last failing run. */

/** @param {string} key */
function loadJson(key) {
  try {
    return JSON.parse(load(key) ?? "null");
  } catch {
    return null;
  }
}

export class Workspace {
  /** @param {import("./contents.js").Exercise} exercise
   * @param {import("./contents.js").Language} language */
  constructor(exercise, language) {
    this.exercise = exercise;
    this.language = language;
    this.key = `files/${exercise.name}/${language}`;
    this.replacedKey = `replaced/${exercise.name}/${language}`;
    this.skeleton = exercise.skeleton(language);
    this.savedRun = this.result()?.savedRun ?? null;
  }

  /** Each algorithm has its own result and its own game, because these name its levels.
   * @param {"result" | "game"} kind */
  #keyOf(kind) {
    const { name, algorithm } = this.exercise;
    return `${kind}/${name}/${this.language}${algorithm === undefined ? "" : `/${algorithm}`}`;
  }

  /** @returns {Record<string, string>} */
  #stored() {
    const texts = Object.entries(loadJson(this.key) ?? {}).filter(([, text]) => typeof text === "string");
    return texts.length > 0 ? Object.fromEntries(texts) : { ...this.skeleton };
  }

  /** The texts by name. There is at least one. An untouched skeleton is in the reader's language.
   * @returns {Record<string, string>} */
  files() {
    const texts = this.#stored();
    for (const [name, text] of Object.entries(texts)) {
      texts[name] = text === this.skeleton[name] ? this.exercise.translate(text) : text;
    }
    return texts;
  }

  /** @param {string} name
   * @param {string} text */
  write(name, text) {
    const original = this.skeleton[name];
    const isUntouched = Object.hasOwn(this.skeleton, name) && text === this.exercise.translate(original);
    save(this.key, JSON.stringify({ ...this.#stored(), [name]: isUntouched ? original : text }));
  }

  /** @param {string} name */
  remove(name) {
    const files = this.#stored();
    delete files[name];
    save(this.key, JSON.stringify(files));
  }

  /** A hash (FNV-1a) of all files. */
  fingerprint() {
    const text = JSON.stringify(Object.entries(this.#stored()).sort());
    let hash = 0x811c9dc5;
    for (let i = 0; i < text.length; i++) {
      hash = Math.imul(hash ^ text.charCodeAt(i), 0x01000193);
    }
    return hash;
  }

  /** @returns {StoredResult | null} */
  result() {
    const result = loadJson(this.#keyOf("result"));
    return Array.isArray(result?.verdict?.levels) ? result : null;
  }

  /** @param {StoredResult} result */
  keepResult(result) {
    const verdict = { ...result.verdict, story: undefined, example: undefined };
    save(this.#keyOf("result"), JSON.stringify({ ...result, verdict }));
  }

  /** The moves of the tab "Play".
   * @returns {import("./play/play.js").Game | null} */
  game() {
    const game = loadJson(this.#keyOf("game"));
    return Array.isArray(game?.steps) ? game : null;
  }

  /** @param {import("./play/play.js").Game} game */
  keepGame(game) {
    save(this.#keyOf("game"), JSON.stringify(game));
  }

  /** All code that the page has replaced or removed in this file, the newest first. Until version 2.0.0, the
   * page stored one text instead of a list.
   * @param {string} name
   * @returns {string[]} */
  earlierTexts(name) {
    return [loadJson(this.replacedKey)?.[name]].flat().filter((text) => typeof text === "string");
  }

  /** @param {string} name
   * @param {string[]} texts */
  keepEarlierTexts(name, texts) {
    save(this.replacedKey, JSON.stringify({ ...loadJson(this.replacedKey), [name]: [...new Set(texts)] }));
  }

  /** Adds the text of a file to its earlier ones, before the page replaces or removes it.
   * @param {string} name */
  setAside(name) {
    this.keepEarlierTexts(name, [this.files()[name], ...this.earlierTexts(name)]);
  }

  /** True if the file holds something that the student has written.
   * @param {string} name */
  hasWork(name) {
    const text = this.#stored()[name];
    return Boolean(text?.trim()) && text !== this.skeleton[name];
  }
}

/** @type {Map<string, Workspace>} */
const workspaces = new Map();

/** The files stay. A failing run belongs to the levels of one algorithm.
 * @param {import("./contents.js").Exercise} exercise
 * @param {string | undefined} algorithm */
export function chooseAlgorithm(exercise, algorithm) {
  exercise.algorithm = algorithm;
  save(`algorithm/${exercise.name}`, algorithm ?? "");
  for (const workspace of workspaces.values()) {
    if (workspace.exercise === exercise) {
      workspace.savedRun = workspace.result()?.savedRun ?? null;
    }
  }
}

/** @param {import("./contents.js").Exercise} exercise
 * @param {import("./contents.js").Language} language */
export function workspaceOf(exercise, language) {
  const made = new Workspace(exercise, language);
  const workspace = workspaces.get(made.key) ?? made;
  workspaces.set(made.key, workspace);
  return workspace;
}
