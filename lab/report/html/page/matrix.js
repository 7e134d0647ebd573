/* The guarantee matrix: a row for each part, a column for each guarantee, and the price. */

/* In how many of the runs a cell's mark applies, or "". */
function figureOf(cell) {
  if (cell.outcome === "violated") return `${cell.violated_runs}/${cell.runs + cell.unknown_runs}`;
  if (cell.outcome === "holds") return `${cell.runs - cell.violated_runs}/${cell.runs}`;
  return "";
}

/* Turns a line that the matrix quotes into evidence of a verdict. Returns null if the run lacks that line. */
async function findEvidence(run, { file, line, text }) {
  for (let number = 0; number < run.blocks.length; number++) {
    const block = await run.load(number);
    const i = block.line.findIndex((each, at) => each === line && run.files[block.file[at]] === file);
    if (i < 0) continue;
    const place = { file: block.file[i], line };
    return { event: block.first + i, t: block.t[i], process: block.process[i], text, ...place };
  }
  return null;
}

/* Only the matrix judges whether a part survives a kill. This adds each such ✗ to the verdicts of its run. */
async function addFailoverVerdicts(runs, matrix) {
  for (const row of matrix.rows) {
    for (const [name, title] of Object.entries(matrix.columns)) {
      const { outcome, counterexample } = row.cells[name];
      const run = runs.find((each) => each.name === counterexample?.run);
      if (run === undefined || run.verdicts.some((each) => each.name === name)) continue;
      const found = await Promise.all(counterexample.evidence.map((line) => findEvidence(run, line)));
      const { story } = counterexample;
      const evidence = found.filter(Boolean);
      run.verdicts.push({ name, title, outcome, finding: story, story, evidence, isFailover: true });
    }
  }
}

/* A rule that has crashed leaves no evidence, so the page shows its whole run. */
function showViolation(page, run, name) {
  const verdict = run.verdicts.find((each) => each.name === name);
  if (hasCounterexample(verdict)) {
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
