/* Which lines of the student's files the editor marks: those of a step, and that of an error. */

const LINES_IN_VIEW = 10; // of the editor, above the nodes

/** @typedef {import("./editor.js").Mark} Mark */

/** The handler of a step, and the lines that ran.
 * @param {import("./states.js").Step} step
 * @returns {Mark[]} */
export function marksOfStep({ line, during }) {
  const description = line.node ? during.nodes[line.node] : null;
  /** @type {Mark[]} */
  const marks = [];
  if (description?.handler) {
    const { file, first, last } = description.handler;
    for (let number = first; number <= last; number++) {
      marks.push({ file, line: number, style: "in-handler" });
    }
  }
  description?.lines.forEach(([file, number]) => marks.push({ file, line: number, style: "has-run" }));
  return marks;
}

/** The editor shows the place where most lines ran, which may be in a helper function.
 * @param {Mark[]} marks */
export function chooseTarget(marks) {
  const ran = marks.filter(({ style }) => style === "has-run");
  const placeFrom = (/** @type {Mark} */ first) =>
    ran.filter(
      ({ file, line }) => file === first.file && line >= first.line && line < first.line + LINES_IN_VIEW,
    );
  const [place] = ran.map(placeFrom).sort((a, b) => b.length - a.length);
  const lines = place?.map(({ line }) => line);

  return place ? { ...place[0], line: Math.ceil((Math.min(...lines) + Math.max(...lines)) / 2) } : marks[0];
}

/** Marks the first line of the student's files that a message names, as in "raft.py:12".
 * @param {string} message
 * @param {string[]} files their names
 * @returns {Mark[]} */
export function marksOfError(message, files) {
  const place = /^(.*?\.(?:py|[mc]?js)):(\d+)/s.exec(message);
  if (place === null) {
    return [];
  }
  const [, textToFile, line] = place;
  const longestFirst = [...files].sort((a, b) => b.length - a.length); // "my_a.py" also ends with "a.py"
  const file = longestFirst.find((name) => textToFile.endsWith(name));
  return file === undefined ? [] : [{ file, line: Number(line), style: "has-error" }];
}
