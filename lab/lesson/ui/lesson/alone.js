/* Starts docs/lesson.html, the page that has only the lesson. */
import { followAddress } from "../address.js";
import { restoreLanguage, switchLanguage } from "../language.js";
import { part } from "../parts.js";
import { say, translatePage } from "../words.js";
import { Lesson } from "./lesson.js";

const lesson = new Lesson();

/** The page about the short programs is in the same folder. */
function linkShortPrograms() {
  part("onward-page").setAttribute("href", say("shortPage"));
}

part("translate").onclick = () => {
  switchLanguage();
  linkShortPrograms();
  lesson.open();
};

restoreLanguage();
translatePage();
linkShortPrograms();
part("lesson").hidden = false;
followAddress(
  () => ["lesson", String(lesson.step + 1)],
  ([, step]) => lesson.open(Number(step) - 1),
);
