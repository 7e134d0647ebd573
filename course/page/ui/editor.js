/* The editor and its tabs of files. It saves each change at once. */
import { isolateHistory } from "@codemirror/commands";
import { ChangeSet } from "@codemirror/state";
import { Decoration, EditorView } from "@codemirror/view";
import { part } from "../../../lab/lesson/ui/parts.js";
import { makeState, setMarks, translation } from "./code_view.js";

/** @typedef {{file: string, line: number, style: "in-handler" | "has-run" | "has-error"}} Mark */

/** A file that the editor knows. It keeps its own history for Ctrl-Z.
 * @typedef {object} OpenFile
 * @property {import("@codemirror/state").EditorState} state
 * @property {import("@codemirror/state").Text} ran its text at the last run
 * @property {ChangeSet} sinceRun */

export class Editor {
  /** The name of the file that is shown. */
  name = "";
  /** Called after the code may have changed. */
  onChange = () => {};
  #view = new EditorView({ parent: part("editor") });
  /** @type {Map<string, OpenFile>} By the workspace's key and the name. */
  #files = new Map();
  /** @type {Mark[]} Their lines are those of the last run. */
  #marks = [];
  #isLoading = false;

  /** @param {import("./workspace.js").Workspace} workspace */
  constructor(workspace) {
    this.workspace = workspace;
  }

  /** Shows a file of a workspace; if it has none of that name, its first one. */
  show(name = this.name, workspace = this.workspace) {
    const texts = workspace.files();
    this.workspace = workspace;
    this.name = Object.hasOwn(texts, name) ? name : Object.keys(texts)[0];

    const file = this.#open(this.name);
    if (this.#view.state !== file.state) {
      this.#view.setState(file.state);
    }
    this.#view.dispatch({ effects: [translation(), setMarks.of(this.#decorations())] });
    this.#drawTabs(Object.keys(texts));
    this.onChange();
  }

  /** Replaces or adds a file, and shows it. Ctrl-Z undoes the change.
   * @param {string} name
   * @param {string} text */
  put(name, text) {
    if (Object.hasOwn(this.workspace.files(), name)) {
      this.#open(name); // its history needs the old text
    }
    this.workspace.write(name, text);
    this.#marks = [];
    this.show(name);
  }

  focus() {
    this.#view.focus();
  }

  beginRun() {
    this.fixLines();
    this.mark([]);
  }

  /** Later marks refer to the files as they are now. */
  fixLines() {
    for (const name of Object.keys(this.workspace.files())) {
      const file = this.#open(name);
      file.ran = file.state.doc;
      file.sinceRun = ChangeSet.empty(file.ran.length);
    }
  }

  /** Replaces all marks, and shows the line of `target`.
   * @param {Mark[]} marks
   * @param {Mark} [target] */
  mark(marks, target) {
    const isKnown = target !== undefined && Object.hasOwn(this.workspace.files(), target.file);
    this.#marks = marks;
    this.show(isKnown ? target.file : this.name);
    if (isKnown) {
      this.#view.dispatch({
        effects: EditorView.scrollIntoView(this.#positionOf(target.line), { y: "center" }),
      });
    }
  }

  /** Returns a file, with the text that is stored now.
   * @param {string} name */
  #open(name) {
    const key = `${this.workspace.key}/${name}`;
    const text = this.workspace.files()[name];
    const known = this.#files.get(key);
    if (known) {
      this.#load(known, text);
      return known;
    }
    const state = makeState(name, text, (update) => this.#onUpdate(file, update));
    /** @type {OpenFile} */
    const file = { state, ran: state.doc, sinceRun: ChangeSet.empty(state.doc.length) };
    this.#files.set(key, file);
    return file;
  }

  /** @param {OpenFile} file
   * @param {string} text */
  #load(file, text) {
    if (String(file.state.doc) === text) {
      return;
    }
    const changes = { from: 0, to: file.state.doc.length, insert: text };
    const transaction = file.state.update({ changes, annotations: isolateHistory.of("full") });
    if (this.#view.state === file.state) {
      this.#isLoading = true;
      this.#view.dispatch(transaction);
      this.#isLoading = false;
    } else {
      file.state = transaction.state;
      file.sinceRun = file.sinceRun.compose(transaction.changes);
    }
  }

  /** @param {OpenFile} file
   * @param {import("@codemirror/view").ViewUpdate} update */
  #onUpdate(file, update) {
    file.state = update.state;
    if (update.docChanged) {
      file.sinceRun = file.sinceRun.compose(update.changes);
    }
    if (update.docChanged && !this.#isLoading) {
      this.workspace.write(this.name, String(update.state.doc));
      this.onChange();
    }
  }

  /** Where a line of the last run begins now, in the file that is shown.
   * @param {number} line */
  #positionOf(line) {
    const { state, ran, sinceRun } = /** @type {OpenFile} */ (
      this.#files.get(`${this.workspace.key}/${this.name}`)
    );
    const before = ran.line(Math.max(1, Math.min(line, ran.lines))).from;
    return state.doc.lineAt(sinceRun.mapPos(before, 1)).from;
  }

  #decorations() {
    const own = this.#marks.filter(({ file }) => file === this.name);
    const ranges = own.map(({ line, style }) =>
      Decoration.line({ class: style }).range(this.#positionOf(line)),
    );
    return Decoration.set(ranges, true);
  }

  /** Keeps the buttons if it can, because one may have the focus.
   * @param {string[]} names */
  #drawTabs(names) {
    const tabs = part("files");
    if ([...tabs.children].map((tab) => tab.textContent).join("\n") !== names.join("\n")) {
      tabs.replaceChildren(...names.map((name) => make("button", { onclick: () => this.show(name) }, name)));
    }
    for (const tab of tabs.children) {
      tab.setAttribute("aria-current", String(tab.textContent === this.name));
    }
    part("remove-file").hidden = names.length === 1;
    part("bring-back").hidden = this.workspace.earlierTexts(this.name).length === 0;
    part("restore").hidden = !Object.hasOwn(this.workspace.skeleton, this.name) && names.length > 1;
  }
}
