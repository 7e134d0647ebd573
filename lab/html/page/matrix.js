/* The guarantee matrix: a row for each part, a column for each guarantee, and the price. */

/* In how many of the runs a cell's mark applies, or "". */
function figureOf(cell) {
  if (cell.outcome === "violated") return `${cell.violated_runs}/${cell.runs + cell.unknown_runs}`;
  if (cell.outcome === "holds") return `${cell.runs - cell.violated_runs}/${cell.runs}`;
  return "";
}

/* A drill has no verdict of the judge, so the page shows its whole run. */
function showViolation(page, run, name) {
  const verdict = run.verdicts.find((each) => each.name === name);
  if (verdict?.evidence.length > 0) {
    page.showVerdict(run, verdict);
  } else {
    page.showRun(run);
  }
}

/* A violated cell is a button if the page has the run of its counterexample. */
function matrixCell(page, cell, name) {
  const kind = cell.outcome === "not_applicable" ? "none" : cell.outcome;
  const content = [make("span", { className: `mark ${kind}` }, MARKS[kind])];
  if (figureOf(cell) !== "") content.push(make("span", { className: "figure" }, figureOf(cell)));

  const counterexample = cell.outcome === "violated" ? cell.counterexample : null;
  const title = counterexample?.story || cell.why;
  const run = page.runs.find((each) => each.name === counterexample?.run);
  if (run === undefined) return make("td", { title }, make("span", { className: "cell" }, ...content));
  const show = () => showViolation(page, run, name);
  return make("td", { title }, button({ className: "cell", title }, show, ...content));
}

/* A figure that was not measured is null. */
function priceCells(price) {
  const cell = (figure, format) => make("td", { className: "price" }, figure === null ? "?" : format(figure));
  return [
    cell(price.messages_per_command, (count) => formatNumber(count, 1)),
    cell(price.delays, formatNumber),
    cell(price.p50_us, formatRoundedTime),
    cell(price.p99_us, formatRoundedTime),
    cell(price.commands_per_second, formatNumber),
  ];
}

/* The reason why a part was not measured, or null. */
function obstacleOf(row) {
  if (!row.built) return word("not_built");
  if (row.needs_rabbitmq) return word("needs_rabbitmq");
  return null;
}

function matrixRow(page, matrix, row) {
  const obstacle = obstacleOf(row);
  return make(
    "tr",
    { className: obstacle === null ? "" : "missing" },
    rowHeading(row.part, make("small", {}, obstacle ?? matrix.titles[row.part])),
    ...Object.keys(matrix.columns).map((name) => matrixCell(page, row.cells[name], name)),
    ...priceCells(row.price),
  );
}

/* The story of each ✗ of a part, and the reason for each ?. */
function storiesOf(matrix, row) {
  const items = Object.entries(matrix.columns).flatMap(([name, title]) => {
    const { outcome, counterexample, why } = row.cells[name];
    const story = outcome === "unknown" ? why : counterexample?.story;
    const heading = make("strong", {}, `${MARKS[outcome]} ${title}: `);
    return story ? [make("li", {}, heading, logText(story), ".")] : [];
  });
  if (items.length === 0) return "";
  const summary = make("summary", {}, word("matrix_stories", row.part));
  return make("details", { className: "stories" }, summary, make("ul", {}, ...items));
}

function matrixSection(page, matrix) {
  const head = tableRow(
    make("th"),
    ...Object.values(matrix.columns).map((title) => make("th", { scope: "col" }, title)),
    ...matrix.priceTitles.map((title) => make("th", { scope: "col", className: "price" }, title)),
  );
  const rows = matrix.rows.map((row) => matrixRow(page, matrix, row));
  const priceNote = make("p", { className: "lead" }, matrix.priceNote);
  const stories = matrix.rows.map((row) => storiesOf(matrix, row));
  return section("matrix", lead("matrix_note"), scrollingTable("matrix", head, rows), priceNote, ...stories);
}

/* The run to show first: preferably one that violates total order. */
function mostInstructiveRun(runs, matrix) {
  const totalOrderCells = matrix.rows.map((row) => row.cells.total_order);
  const allCells = matrix.rows.flatMap((row) => Object.keys(matrix.columns).map((name) => row.cells[name]));
  const violated = [...totalOrderCells, ...allCells].find((cell) => cell.outcome === "violated");
  return runs.find((run) => run.name === violated?.counterexample?.run) ?? runs[0];
}
