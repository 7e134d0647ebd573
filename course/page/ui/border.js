/* The border between the texts and the editor. The pointer and the arrow keys move it. */
import { part } from "../../../lab/lesson/ui/parts.js";
import { load, save } from "../../../lab/lesson/ui/storage.js";

const PERCENT = { least: 25, usual: 52, most: 80, step: 4 }; // of the width, for the texts

export function makeBorderMovable() {
  const border = part("border");
  let percent = 0;

  /** @param {number} wanted */
  function move(wanted) {
    percent = Math.max(PERCENT.least, Math.min(wanted, PERCENT.most));
    part("work").style.setProperty("--reading", `${percent}%`);
    border.setAttribute("aria-valuenow", String(Math.round(percent)));
    save("border", String(percent));
  }

  border.onpointerdown = (event) => {
    event.preventDefault(); // it would select text
    border.setPointerCapture(event.pointerId);
  };
  border.onpointermove = ({ pointerId, clientX }) => {
    if (border.hasPointerCapture(pointerId)) {
      move((100 * clientX) / part("work").clientWidth);
    }
  };
  border.onkeydown = ({ key }) => {
    const distance = { ArrowLeft: -PERCENT.step, ArrowRight: PERCENT.step }[key];
    if (distance !== undefined) {
      move(percent + distance);
    }
  };
  move(Number(load("border")) || PERCENT.usual);
}
