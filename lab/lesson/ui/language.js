/* The reader's choice between English and Portuguese. */
import { load, save } from "./storage.js";
import { language, translatePage } from "./words.js";

/** Takes the last choice, or else the browser's language. */
export function restoreLanguage() {
  language.isPortuguese = /^pt\b/.test(load("words") ?? navigator.language);
}

export function switchLanguage() {
  language.isPortuguese = !language.isPortuguese;
  save("words", language.isPortuguese ? "pt" : "en");
  translatePage();
}
