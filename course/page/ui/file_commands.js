/* The buttons that add, replace, remove and download files. None destroys a student's code: "Earlier code"
 * brings back each text that they have replaced or removed. */
import { decodeText } from "../../../lab/lesson/ui/files.js";
import { field, part } from "../../../lab/lesson/ui/parts.js";
import { LANGUAGES } from "./contents.js";
import { definesNode, findRivals } from "./node_files.js";
import { download, isFileName, readFiles } from "./transfer.js";
import { say } from "./words.js";

/** Shows a message below the editor; without one, the keys.
 * @param {string} [text] */
export function announce(text) {
  part("message").textContent = text ?? say("keys");
  part("message").classList.toggle("news", text !== undefined);
}

export class FileCommands {
  /** @param {import("./editor.js").Editor} editor
   * @param {(language: import("./contents.js").Language) => void} chooseLanguage
   * @param {(name: string, text: string) => void} openScene */
  constructor(editor, chooseLanguage, openScene) {
    this.editor = editor;
    this.chooseLanguage = chooseLanguage;
    this.openScene = openScene;

    part("new-file").onclick = () => this.#add();
    part("remove-file").onclick = () => this.#remove();
    part("restore").onclick = () => this.#restore();
    part("bring-back").onclick = () => this.#bringBack();
    part("download").onclick = () => this.#download();
    part("open").onclick = () => part("chosen-files").click();
    part("chosen-files").onchange = () => {
      this.#open([...(field("chosen-files").files ?? [])]);
      field("chosen-files").value = ""; // the same file may be chosen again
    };
    addEventListener(
      "dragover",
      (event) => event.dataTransfer?.types.includes("Files") && event.preventDefault(),
    );
    addEventListener("drop", (event) => this.#drop(event), { capture: true });
  }

  /** Returns false if the student keeps the old code.
   * @param {string} name
   * @param {string} text
   * @param {string[]} known texts that are no loss */
  replace(name, text, known = []) {
    const { workspace } = this.editor;
    const old = workspace.files()[name];
    const losesWork = workspace.hasWork(name) && old !== text && !known.includes(old);
    if (losesWork && !confirm(say("askReplace", name))) {
      return false;
    }
    if (losesWork) {
      workspace.setAside(name);
    }
    this.editor.put(name, text);
    announce(losesWork ? say("replaced", name) : undefined);
    return true;
  }

  /** Puts the files of a scene into the editor. Returns false unless it has taken all.
   * @param {Map<string, string>} texts */
  takePrograms(texts) {
    const names = [...texts.keys()];
    const language = this.editor.workspace.exercise.languages.find((each) =>
      names.every((name) => LANGUAGES[each].files.test(name) && isFileName(name)),
    );
    if (language === undefined) {
      announce(this.#refusal(names));
      return false;
    }
    this.chooseLanguage(language);
    return this.#take(texts).length === names.length;
  }

  /** @param {string[]} names */
  #refusal(names) {
    const titles = this.editor.workspace.exercise.languages.map((language) => LANGUAGES[language].title);
    return say("notOpened", names.join(", "), titles.join(", "));
  }

  #add() {
    const { ending, files } = LANGUAGES[this.editor.workspace.language];
    const typed = prompt(say("askName"), `helpers${ending}`)?.trim();
    if (!typed) {
      return;
    }
    const name = typed.includes(".") ? typed : typed + ending;
    if (!isFileName(name) || !files.test(name)) {
      announce(say("badName", typed, `helpers${ending}`));
      return;
    }
    this.replace(name, this.editor.workspace.files()[name] ?? "");
    this.editor.focus();
  }

  #remove() {
    const { workspace, name } = this.editor;
    const hasWork = workspace.hasWork(name);
    if (hasWork && !confirm(say("askRemove", name))) {
      return;
    }
    if (hasWork) {
      workspace.setAside(name);
    }
    workspace.remove(name);
    this.editor.show();
    this.editor.focus();
    announce(hasWork ? say("removed", name) : undefined);
  }

  #restore() {
    const { skeleton } = this.editor.workspace;
    const name = Object.hasOwn(skeleton, this.editor.name) ? this.editor.name : Object.keys(skeleton)[0];
    this.replace(name, skeleton[name]);
  }

  /** The current code goes to the end of the list, so that further clicks show each version in turn. */
  #bringBack() {
    const { workspace, name } = this.editor;
    const [wanted, ...others] = workspace.earlierTexts(name);
    const current = workspace.hasWork(name) ? [workspace.files()[name]] : [];

    workspace.keepEarlierTexts(name, [...others, ...current]);
    this.editor.put(name, wanted);
    this.editor.focus();
    const left = workspace.earlierTexts(name).length;
    announce(left > 0 ? say("broughtBack", name, left) : undefined);
  }

  /** `lab grade` must find the node that ran last, and no other. */
  #download() {
    const { workspace } = this.editor;
    const texts = workspace.files();
    const ran = workspace.result()?.verdict.file ?? "";
    const rivals = findRivals(texts, Object.hasOwn(texts, ran) ? ran : this.editor.name);

    rivals.forEach((name) => delete texts[name]);
    const handIn = say("downloaded", download(texts, `${workspace.exercise.name}.zip`));
    announce(rivals.length > 0 ? `${handIn} ${say("leftOut", rivals.join(", "))}` : handIn);
  }

  /** @param {DragEvent} event */
  #drop(event) {
    if (event.dataTransfer?.files.length) {
      event.preventDefault();
      event.stopPropagation(); // the editor would insert the file's text
      this.#open([...event.dataTransfer.files]);
    }
  }

  /** The files choose the language, if none is in the current one.
   * @param {File[]} chosen */
  async #open(chosen) {
    const { exercise, language: current } = this.editor.workspace;
    const scene = chosen.find(({ name }) => /\.scene(\.txt)?$/i.test(name));

    if (scene) {
      this.openScene(scene.name, decodeText(new Uint8Array(await scene.arrayBuffer())));
      return;
    }
    for (const language of new Set([current, ...exercise.languages])) {
      const { texts, refused } = await readFiles(chosen, LANGUAGES[language].files);
      if (texts.size > 0) {
        this.chooseLanguage(language);
        const names = this.#take(texts);
        const opened = names.length > 0 ? say("opened", names.join(", ")) : "";
        announce(`${opened} ${refused.length > 0 ? this.#refusal(refused) : ""}`.trim() || undefined);
        return;
      }
    }
    announce(this.#refusal(chosen.map(({ name }) => name)));
  }

  /** Returns the names that were taken. An untouched skeleton makes way for a node with another name.
   * @param {Map<string, string>} texts */
  #take(texts) {
    const { workspace } = this.editor;
    const names = [...texts].filter(([name, text]) => this.replace(name, text)).map(([name]) => name);
    const main = names.find((name) => definesNode(String(texts.get(name))));

    for (const [name, text] of Object.entries(workspace.skeleton)) {
      if (main !== undefined && !texts.has(name) && !workspace.hasWork(name) && definesNode(text)) {
        workspace.remove(name);
      }
    }
    this.editor.show(main);
    return names;
  }
}
