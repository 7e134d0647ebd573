/* A student's files for one exercise in one language. The browser's storage is their only copy, so that a tab
 * never saves its old version of a file over that of another tab. */
import { load, save } from "./storage.js";

export class Workspace {
  /** @type {{path: string, content: Uint8Array} | null} The engine's file of the last failing run. */
  savedRun = null;

  /** @param {import("./contents.js").Exercise} exercise
   * @param {import("./contents.js").Language} language */
  constructor(exercise, language) {
    this.exercise = exercise;
    this.language = language;
    this.key = `files/${exercise.name}/${language}`;
    this.skeleton = exercise.skeleton(language);
  }

  /** The texts by name. There is at least one.
   * @returns {Record<string, string>} */
  files() {
    try {
      const texts = Object.entries(JSON.parse(load(this.key) ?? "{}")).filter(
        ([, text]) => typeof text === "string",
      );
      return texts.length > 0 ? Object.fromEntries(texts) : { ...this.skeleton };
    } catch {
      return { ...this.skeleton };
    }
  }

  /** @param {string} name
   * @param {string} text */
  write(name, text) {
    save(this.key, JSON.stringify({ ...this.files(), [name]: text }));
  }

  /** @param {string} name */
  remove(name) {
    const files = this.files();
    delete files[name];
    save(this.key, JSON.stringify(files));
  }

  /** True if the file holds something that the student has written.
   * @param {string} name */
  hasWork(name) {
    const text = this.files()[name];
    return Boolean(text?.trim()) && text !== this.skeleton[name];
  }
}

/** @type {Map<string, Workspace>} */
const workspaces = new Map();

/** @param {import("./contents.js").Exercise} exercise
 * @param {import("./contents.js").Language} language */
export function workspaceOf(exercise, language) {
  const made = new Workspace(exercise, language);
  const workspace = workspaces.get(made.key) ?? made;
  workspaces.set(made.key, workspace);
  return workspace;
}
