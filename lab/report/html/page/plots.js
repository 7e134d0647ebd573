/* The price of a run: its latencies, and its messages. The plots are SVG, so that they print well. */

const PLOT = { width: 560, height: 250, left: 56, right: 528, top: 12, bottom: 204 }; /* pixels */
const RUN_COLOURS = ["one", "two"]; /* classes of page.css */

/* ---- latency ---- */

/* `latencies.bins` has [bin, count] for each bin that is not empty. The scale is that of html_summary.c. */
const BINS_PER_DECADE = 100;

const LATENCY_KINDS = [
  { member: "answers", title: "latency_answers", dash: "" },
  { member: "arrivals", title: "latency_arrivals", dash: "6 4" },
];

/* The microseconds at which a bin begins. */
const binTime = (bin) => 10 ** (bin / BINS_PER_DECADE);

const STAGED_COMMANDS_MAX = 3; /* two racing writes, and a third */

/* The times of such a run show only how long the lab has held the messages. */
function isOnlyStaged(run) {
  return run.commands <= STAGED_COMMANDS_MAX && networkWindows(run).some(({ isHeld }) => isHeld);
}

/* One curve for each kind of latency that a run has. `style` has the attributes of its line. */
function latencyCurves(runs) {
  const curves = [];
  runs.forEach((run, index) => {
    if (isOnlyStaged(run)) return;
    for (const { member, title, dash } of LATENCY_KINDS) {
      const style = { class: `curve ${RUN_COLOURS[index]}`, "stroke-dasharray": dash };
      const text = partWord(title, run) ?? word(title);
      if (run[member].count > 0) curves.push({ run, latencies: run[member], title: text, style });
    }
  });
  return curves;
}

/* The time axis is logarithmic, from 10 ** low to 10 ** high microseconds. */
function latencyAxes(curves) {
  const bins = curves.flatMap(({ latencies }) => latencies.bins.map(([bin]) => bin));
  const low = Math.floor(Math.min(...bins) / BINS_PER_DECADE);
  const high = Math.ceil((Math.max(...bins) + 1) / BINS_PER_DECADE);
  const shareOfAxis = (us) => (Math.log10(Math.max(us, 1)) - low) / Math.max(1, high - low);
  return {
    low,
    high,
    xOf: (us) => PLOT.left + shareOfAxis(us) * (PLOT.right - PLOT.left),
    yOf: (share) => PLOT.top + (1 - share) * (PLOT.bottom - PLOT.top),
  };
}

function drawGrid(plot, { low, high, xOf, yOf }) {
  const { left, right, top, bottom, height } = PLOT;
  for (const share of [0, 0.5, 0.9, 1]) {
    const y = yOf(share);
    plot.append(svg("line", { x1: left, x2: right, y1: y, y2: y, class: "grid" }));
    plot.append(svg("text", { x: left - 8, y: y + 4, class: "tick end" }, formatShare(share)));
  }
  for (let power = low; power <= high; power++) {
    const x = xOf(10 ** power);
    plot.append(svg("line", { x1: x, x2: x, y1: top, y2: bottom, class: "grid" }));
    plot.append(svg("text", { x, y: bottom + 16, class: "tick middle" }, formatTime(10 ** power)));
  }
  const middle = (left + right) / 2;
  plot.append(svg("text", { x: middle, y: height - 8, class: "tick middle" }, word("latency_axis")));
}

/* The cumulative distribution: for each time, the share of the latencies that are at most that long. */
function drawCurve(plot, { latencies, style }, { xOf, yOf }) {
  const [firstBin] = latencies.bins[0];
  const points = [`${xOf(binTime(firstBin))},${yOf(0)}`];
  let sum = 0;
  for (const [bin, count] of latencies.bins) {
    sum += count;
    const time = Math.min(binTime(bin + 1), latencies.highest);
    points.push(`${xOf(time)},${yOf(sum / latencies.count)}`);
  }
  plot.append(svg("polyline", { points: points.join(" "), ...style }));
}

function latencyPlot(curves) {
  const viewBox = `0 0 ${PLOT.width} ${PLOT.height}`;
  const plot = svg("svg", { viewBox, class: "plot", role: "img", "aria-label": word("latency") });
  const axes = latencyAxes(curves);
  drawGrid(plot, axes);
  for (const curve of curves) drawCurve(plot, curve, axes);
  return plot;
}

function latencyRow({ run, latencies, title, style }) {
  const line = svg("line", { x1: 0, x2: 30, y1: 4, y2: 4, ...style });
  const sample = svg("svg", { viewBox: "0 0 30 8", class: "sample" }, line);
  return tableRow(
    rowHeading(sample, " ", logText(run.name), ": ", title),
    ...latencies.percentiles.map((time) => make("td", {}, formatRoundedTime(time))),
    make("td", {}, formatNumber(latencies.count)),
  );
}

function latencyFigure(runs) {
  const heading = make("h3", {}, word("latency"));
  const curves = latencyCurves(runs);
  if (curves.length === 0) {
    const reason = runs.some(isOnlyStaged) ? "latency_staged" : "none_measured";
    return make("figure", {}, heading, make("p", {}, word(reason)));
  }
  const note = make("p", { className: "note" }, word("share_axis"));
  const head = tableRow(...["", "p50", "p90", "p99", "n"].map((text) => make("th", {}, text)));
  const table = scrollingTable("figures", head, curves.map(latencyRow));
  return make("figure", {}, heading, latencyPlot(curves), note, table);
}

/* ---- messages ---- */

/* The groups of rows in `run.traffic`. A row is [its title, its messages]; null stands for "not logged". */
const TRAFFIC_GROUPS = ["total", "members", "clients", "faults"];

/* Maps the title of each row of a group to its messages per command. */
function messagesPerCommand(run, group) {
  const perCommand = (count) => (count === null ? null : count / run.commands);
  return new Map(run.traffic[group].map(([title, count]) => [title, perCommand(count)]));
}

/* A number, and a bar whose full length stands for `highest`. `number` is undefined for a row of another
 * part. */
function barCells(number, highest, colour) {
  if (number === undefined) return [make("td", {}, MARKS.none), make("td")];
  if (number === null) return [make("td", { colSpan: 2, className: "unlogged" }, word("unlogged"))];
  const rect = svg("rect", { x: 0, y: 0, width: (number / highest) * 100, height: 10, class: colour });
  const bar = svg("svg", { viewBox: "0 0 100 10", preserveAspectRatio: "none", class: "bar" }, rect);
  const text = formatNumber(number, 2);
  return [make("td", { className: "number" }, text), make("td", { className: "barcell" }, bar)];
}

function messageRows(runs, group, highest) {
  const columns = runs.map((run) => messagesPerCommand(run, group));
  const titles = new Set(columns.flatMap((column) => [...column.keys()]));
  return [...titles].map((title) => {
    const cells = columns.flatMap((column, i) => barCells(column.get(title), highest, RUN_COLOURS[i]));
    return make("tr", { className: group }, rowHeading(title), ...cells);
  });
}

function messageFigure(runs) {
  const heading = make("h3", {}, word("messages"));
  if (runs.some((run) => run.commands === 0)) {
    return make("figure", {}, heading, make("p", {}, word("none_measured")));
  }
  const numbersOf = (run) => TRAFFIC_GROUPS.flatMap((group) => [...messagesPerCommand(run, group).values()]);
  const highest = Math.max(0.001, ...runs.flatMap(numbersOf));
  const head = tableRow(make("th"), ...runs.map((run) => make("th", { colSpan: 2 }, logText(run.name))));
  const rows = TRAFFIC_GROUPS.flatMap((group) => messageRows(runs, group, highest));
  const partial = runs.filter((run) => run.traffic.isPartial);
  return make(
    "figure",
    {},
    heading,
    scrollingTable("figures messages", head, rows),
    lead("messages_note"),
    ...partNotes("messages", runs),
    ...partial.map((run) => runNote(run, word("messages_partial"))),
  );
}

function priceSection(runs) {
  return section("price", make("div", { className: "columns" }, latencyFigure(runs), messageFigure(runs)));
}
