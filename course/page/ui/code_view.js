/* CodeMirror, with the settings of this page, and with marks on lines. */
import { autocompletion, closeBrackets, closeBracketsKeymap } from "@codemirror/autocomplete";
import { defaultKeymap, history, historyKeymap, indentWithTab } from "@codemirror/commands";
import { javascript } from "@codemirror/lang-javascript";
import { python } from "@codemirror/lang-python";
import { bracketMatching, indentOnInput, indentUnit, syntaxHighlighting } from "@codemirror/language";
import { searchKeymap } from "@codemirror/search";
import { Compartment, EditorState, StateEffect, StateField } from "@codemirror/state";
import { Decoration, EditorView, highlightSpecialChars, keymap, lineNumbers } from "@codemirror/view";
import { classHighlighter } from "@lezer/highlight";
import { complete } from "./completion.js";
import { editorPhrases, say } from "./words.js";

const HANG_COLUMNS = 6;

/** @type {import("@codemirror/state").StateEffectType<import("@codemirror/view").DecorationSet>} */
export const setMarks = StateEffect.define();

const marks = StateField.define({
  create: () => Decoration.none,
  update: (old, transaction) =>
    transaction.effects.find((effect) => effect.is(setMarks))?.value ?? old.map(transaction.changes),
  provide: (field) => EditorView.decorations.from(field),
});

/** The rest of a wrapped line stands to the right of its beginning, so that indentation stays readable. */
const hangingIndents = EditorView.decorations.compute(["doc"], ({ doc }) => {
  const decorations = [];
  for (let number = 1; number <= doc.lines; number++) {
    const { text, from } = doc.line(number);
    const style = `--hang: min(${text.search(/[^ ]|$/) + HANG_COLUMNS}ch, 40vw)`;
    decorations.push(Decoration.line({ attributes: { style } }).range(from));
  }
  return Decoration.set(decorations);
});

const wording = new Compartment();

/** Centres a line without scrolling the page around the editor. CodeMirror calls it once it has measured the
 * lines, whose heights are only guesses while the editor is hidden. */
const centresInside = EditorView.scrollHandler.of((view, { head }, { y }) => {
  if (y === "center") {
    view.scrollDOM.scrollTop = view.lineBlockAt(head).top - view.scrollDOM.clientHeight / 2;
  }
  return y === "center";
});

function currentWording() {
  return [
    EditorState.phrases.of(editorPhrases()),
    EditorView.contentAttributes.of({ "aria-label": say("code"), tabindex: "0" }),
  ];
}

/** The effect that gives a state the reader's language. */
export const translation = () => wording.reconfigure(currentWording());

/** @param {string} name of the file
 * @param {string} text
 * @param {(update: import("@codemirror/view").ViewUpdate) => void} onUpdate */
export function makeState(name, text, onUpdate) {
  const keys = defaultKeymap.filter(({ key }) => key !== "Mod-Enter"); // it runs the code
  return EditorState.create({
    doc: text,
    extensions: [
      name.endsWith(".py") ? python() : javascript(),
      lineNumbers(),
      EditorView.lineWrapping,
      hangingIndents,
      centresInside,
      highlightSpecialChars(),
      history(),
      indentUnit.of("    "),
      indentOnInput(),
      bracketMatching(),
      closeBrackets(),
      autocompletion({ override: [(context) => complete(context, name.endsWith(".py"))], icons: false }),
      syntaxHighlighting(classHighlighter),
      keymap.of([...closeBracketsKeymap, ...keys, ...searchKeymap, ...historyKeymap, indentWithTab]),
      wording.of(currentWording()),
      marks,
      EditorView.updateListener.of(onUpdate),
    ],
  });
}
