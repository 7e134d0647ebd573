/* Small elements that several sections of the page use. */

/* `name` is the section's id, and the name of its heading's text. */
function section(name, ...content) {
  return make("section", { id: name }, make("h2", {}, word(name)), ...content);
}

/* The explanation below a heading. */
function lead(name) {
  return make("p", { className: "lead" }, word(name));
}

/* A text in the words of the run's part, or undefined if that part has none of its own. */
function partWord(name, run) {
  return words[`${name}_${run.transport}`];
}

function runNote(run, text) {
  return make("p", { className: "lead" }, logText(run.name), ": ", text);
}

/* Returns a section's note on the logs of each run. If all runs have the same note, it appears once. */
function partNotes(name, runs) {
  const [note, ...others] = new Set(runs.map((run) => partWord(name, run)));
  if (note !== undefined && others.length === 0) return [make("p", { className: "lead" }, note)];
  const explained = runs.filter((run) => partWord(name, run) !== undefined);
  return explained.map((run) => runNote(run, partWord(name, run)));
}

function button(properties, onclick, ...content) {
  return make("button", { type: "button", ...properties, onclick }, ...content);
}

/* Keeps right-to-left text from a log from reordering its surroundings. */
function logText(text) {
  return make("bdi", {}, text);
}

function tableRow(...cells) {
  return make("tr", {}, ...cells);
}

function rowHeading(...content) {
  return make("th", { scope: "row" }, ...content);
}

/* A table that scrolls sideways on a narrow screen. */
function scrollingTable(className, head, rows) {
  return make("div", { className: "scroll" }, make("table", { className }, head, ...rows));
}
