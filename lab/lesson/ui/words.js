/* The texts of the lesson and its stage, as [English, Portuguese], and the reader's language. */
import { LESSON_WORDS } from "./lesson/words.js";

const WORDS = {
  otherLanguage: ["Português", "English"],
  close: ["Close", "Fechar"],

  // The stage
  noMessage: ["No message", "Nenhuma mensagem"],
  listMessages: ["List the {0} messages from {1} to {2}", "Listar as {0} mensagens de {1} para {2}"],
  oldestFirst: ["From {0} to {1}, oldest first", "De {0} para {1}, a mais antiga primeiro"],
  allFrom: ["All {0} from {1}", "Todas as {0} de {1}"],
  allTo: ["All {0} to {1}", "Todas as {0} para {1}"],
  all: ["all {0}", "todas: {0}"],
  showCode: ["Show the code", "Mostrar o código"],
  hideCode: ["Hide the code", "Ocultar o código"],
  down: ["down", "fora do ar"],
  isCutOff: ["cut off", "isolado"],
  deliver: ["Deliver {0} from {1} to {2}", "Entregar {0} de {1} a {2}"],
  undo: ["Undo", "Desfazer"],
  crash: ["Crash", "Derrubar"],
  reconnect: ["Reconnect", "Religar"],
  receiverDown: ["It cannot arrive: {0} is down.", "Ela não pode chegar: o {0} caiu."],
  lastNode: ["One node must keep running.", "Pelo menos um nó precisa continuar ativo."],

  ...LESSON_WORDS,
};

/** @typedef {keyof typeof WORDS} Word */

export const language = { isPortuguese: false };

/** A text in the reader's language. Numbers get that language's separators.
 * @param {Word} word
 * @param {(string | number)[]} values */
export function say(word, ...values) {
  const locale = language.isPortuguese ? "pt-BR" : "en";
  return WORDS[word][Number(language.isPortuguese)].replace(/\{(\d)\}/g, (_, index) =>
    values[index].toLocaleString(locale),
  );
}

/** Adds the texts of a page that contains the lesson. Returns `say`, with a type that knows them, too.
 * @template {Record<string, string[]>} More
 * @param {More} more */
export function addWords(more) {
  Object.assign(WORDS, more);
  return /** @type {(word: Word | keyof More, ...values: (string | number)[]) => string} */ (say);
}

/** Fills in the texts, labels and titles that the markup names. */
export function translatePage() {
  document.documentElement.lang = language.isPortuguese ? "pt-BR" : "en";
  for (const element of document.querySelectorAll("[data-word], [data-label], [data-title]")) {
    const { word, label, title } = /** @type {Record<string, Word>} */ (
      /** @type {HTMLElement} */ (element).dataset
    );
    if (word) {
      element.textContent = say(word);
    }
    if (label) {
      element.setAttribute("aria-label", say(label));
    }
    if (title) {
      element.setAttribute("title", say(title));
    }
  }
}
