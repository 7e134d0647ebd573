/* Guarantees, final states and delivery orders, one column or table for each run that is shown. */

const MARKS = { holds: "✓", violated: "✗", unknown: "?", none: "–" };
const ORDER_ROWS = 40; /* places of a table of orders */
const ORDER_ROWS_BEFORE = 4; /* places that precede the first disagreement */
const STATE_ROWS = 400; /* keys that are listed at once */

/* The value that occurs most often. A table marks the others. */
function commonest(values) {
  const counts = new Map();
  for (const value of values) counts.set(value, (counts.get(value) ?? 0) + 1);
  const highest = Math.max(...counts.values());
  return values.find((value) => counts.get(value) === highest);
}

function findingLine(text, isBad) {
  return make("p", { className: isBad ? "finding bad" : "finding" }, text);
}

/* ---- the sequence diagram; the lab has drawn it, and escaped its texts ---- */

function sequenceSection(runs) {
  const drawn = runs.filter((run) => run.sequence !== undefined);
  if (drawn.length === 0) return "";
  const figures = drawn.map((run) => {
    const picture = make("div", { className: "scroll", tabIndex: 0, innerHTML: run.sequence });
    const heading = make("h3", {}, logText(run.name), " ", make("small", {}, run.sequenceNote));
    return make("figure", { id: `sequence${run.number}` }, heading, picture);
  });
  return section("sequence", lead("sequence_note"), make("div", { className: "columns" }, ...figures));
}

/**
 * The text by which a sequence diagram names a command (lab/judge/logs/log_message.c).
 * @param {Command} command
 */
function writeOf({ type, key, value }) {
  const text = (value ?? "").replace(/^"(.*)"$/, "$1").replace(/\\(["\\])/g, "$1");
  if (type === "publish") return text;
  return type === "SET" ? `${key} = ${text}` : `${type} ${key}`;
}

/**
 * Gives the messages of each followed command its colour, and all other messages none.
 * @param {Run} run
 * @param {{write: string, colour: string}[]} followed
 */
function colourSequence(run, followed) {
  /* These classes are those of lab/base/diagram/diagram_style.c. */
  const classes = { first: "kind1", second: "kind4", third: "kind2" };
  for (const element of document.querySelectorAll(`#sequence${run.number} [data-write]`)) {
    const colour = followed.find(({ write }) => write === element.dataset.write)?.colour;
    const kind = classes[colour] ?? "kind0";
    element.setAttribute("class", element.getAttribute("class").replace(/kind\d/, kind));
  }
}

/* ---- guarantees ---- */

function hasCounterexample(verdict) {
  return verdict.outcome === "violated" && verdict.evidence.length > 0;
}

/* The verdict on a group that still runs must not look final, and luck must not look like a guarantee. */
function verdictSign({ outcome, so_far: soFar, luck }) {
  const title = word(outcome);
  if (!soFar) return make("span", { className: `mark ${luck ? "lucky" : outcome}`, title }, MARKS[outcome]);
  return make("span", { className: "mark so-far", title }, `(${MARKS[outcome]}) ${word("so_far")}:`);
}

function luckRemark({ luck }) {
  return luck ? make("span", { className: "lucky" }, ` (${luck})`) : "";
}

function luckNote(run, namesRun) {
  const name = namesRun ? make("strong", {}, logText(run.name), ": ") : "";
  return make("p", { className: "luck" }, name, run.luck.sentence, " ", make("code", {}, run.luck.command));
}

/* A group that has stopped violates no guarantee, so the page reports an outage before any verdict. */
function outageNotes(runs) {
  const note = (run) => {
    const name = runs.length > 1 ? `${run.name}: ` : "";
    return make("p", { className: "problems outage" }, make("strong", {}, logText(name + run.outage)));
  };
  return runs.filter((run) => run.outage).map(note);
}

/* All verdicts of a run in one line. */
function verdictMarks(page, run) {
  const marks = run.verdicts.map((verdict) => {
    const title = verdict.finding;
    const content = [verdictSign(verdict), ` ${verdict.title}`, luckRemark(verdict)];
    if (verdict.evidence.length === 0) return make("span", { title }, ...content);
    return button({ className: "plain", title }, () => page.showVerdict(run, verdict), ...content);
  });
  return make("p", { className: "marks" }, ...marks);
}

/* A run lacks the guarantees of other kinds of parts. */
function guaranteeCell(page, run, name) {
  const verdict = run.verdicts.find((each) => each.name === name);
  if (verdict === undefined) return make("td", {}, make("span", { className: "mark none" }, MARKS.none));
  const sentence = make("span", {}, logText(verdict.finding), luckRemark(verdict));
  if (hasCounterexample(verdict)) {
    const show = () => page.showVerdict(run, verdict);
    sentence.append(" ", button({ className: "go" }, show, word("show_it")));
  }
  return make("td", {}, make("div", { className: "verdict" }, verdictSign(verdict), " ", sentence));
}

function problemList(run, namesRun) {
  const heading = make("strong", {}, word("problems"), namesRun ? ` (${run.name})` : "");
  const items = run.problems.map((problem) => make("li", {}, logText(problem)));
  return make("div", { className: "problems" }, heading, make("ul", {}, ...items));
}

function guaranteeSection(page, runs) {
  const runHeadings = runs.map((run) => make("th", {}, logText(run.name)));
  const head = tableRow(make("th", {}, word("guarantee")), ...runHeadings);
  const titles = new Map(runs.flatMap((run) => run.verdicts.map(({ name, title }) => [name, title])));
  const rows = [...titles].map(([name, title]) => {
    return tableRow(rowHeading(title), ...runs.map((run) => guaranteeCell(page, run, name)));
  });
  const troubled = runs.filter((run) => run.problems.length > 0);
  const problems = troubled.map((run) => problemList(run, runs.length > 1));
  const luck = runs.filter((run) => run.luck).map((run) => luckNote(run, runs.length > 1));
  return section("guarantees", scrollingTable("verdicts", head, rows), ...luck, ...problems);
}

/* ---- final states ---- */

/* Each replica's cell is [its value, the rank of that delivery], or null if the key is not set. */
function stateRow([key, ...cells], differs) {
  const values = cells.map((cell) => cell?.[0] ?? null);
  const usual = commonest(values);
  const drawCell = (value) => {
    const isOdd = differs && value !== usual;
    return make("td", { className: isOdd ? "odd" : "" }, logText(value ?? word("not_set")));
  };
  const className = differs ? "differs" : "";
  return make("tr", { className }, rowHeading(logText(key)), ...values.map(drawCell));
}

function stateTable(run, onlyDiffering) {
  const differing = run.differing.slice(0, STATE_ROWS);
  const agreed = onlyDiffering ? [] : run.agreed.slice(0, STATE_ROWS - differing.length);
  const rows = [...differing.map((row) => stateRow(row, true)), ...agreed.map((row) => stateRow(row, false))];
  if (rows.length === 0) return [];
  const replicaHeadings = run.replicas.map((process) => make("th", {}, run.processes[process].name));
  const table = scrollingTable("states", tableRow(make("th", {}, word("key")), ...replicaHeadings), rows);

  const [differingCount, agreedCount] = run.keys;
  const unlisted = differingCount + (onlyDiffering ? 0 : agreedCount) - rows.length;
  if (unlisted === 0) return [table];
  return [table, make("p", { className: "note" }, word("more_keys", formatNumber(unlisted)))];
}

function stateFinding(run) {
  const [differing, agreed] = run.keys;
  if (differing === 0 && agreed === 0) return findingLine(word("states_unknown"), false);
  if (run.replicas.length === 1) return findingLine(word("states_single", formatNumber(agreed)), false);
  if (differing === 0) return findingLine(word("states_equal", formatNumber(agreed)), false);
  return findingLine(word("states_differ", formatNumber(differing), formatNumber(differing + agreed)), true);
}

function stateSection(runs) {
  const onlyDiffering = make("input", { type: "checkbox" });
  const columns = make("div", { className: "columns" });
  const drawColumn = (run) => {
    const heading = make("h3", {}, logText(run.name));
    return make("div", {}, heading, stateFinding(run), ...stateTable(run, onlyDiffering.checked));
  };
  const fill = () => columns.replaceChildren(...runs.map(drawColumn));
  onlyDiffering.onchange = fill;
  fill();
  const choice = make("label", { className: "choice" }, onlyDiffering, " ", word("only_differing"));
  return section("states", lead("states_note"), ...partNotes("states", runs), choice, columns);
}

/* ---- delivery orders ---- */

/* Shows ORDER_ROWS places at a time, with a column for each life of a replica. `run.parting` is the first
 * place at which two comparable columns differ, or 0. */
class OrderTable {
  constructor(page, run) {
    Object.assign(this, { page, run });
    this.lastPlace = Math.max(0, ...run.columns.map((column) => column.lastPlace));
    this.body = make("div", { className: "scroll" });

    const showParting = () => this.showFrom(run.parting - ORDER_ROWS_BEFORE);
    const tools = make(
      "div",
      { className: "tools" },
      button({}, () => this.showFrom(this.first - ORDER_ROWS), word("earlier")),
      button({}, () => this.showFrom(this.first + ORDER_ROWS), word("later")),
    );
    if (run.parting > 0) tools.append(button({}, showParting, word("go_parting")));
    const heading = make("h3", {}, logText(run.name));
    const note = run.columns.every(({ isComparable }) => isComparable) ? "" : lead("orders_restarted");
    this.element = make("div", {}, heading, this.drawFinding(), note, tools, this.body);
    showParting();
  }

  /* A missing delivery shifts a column, but does not violate total order. */
  drawFinding() {
    const { parting, verdicts, columns } = this.run;
    const isViolated = verdicts.some(({ name, outcome }) => name === "total_order" && outcome === "violated");
    if (parting > 0) {
      return findingLine(word(isViolated ? "orders_part" : "orders_shift", formatNumber(parting)), true);
    }
    if (isViolated) return findingLine(word("orders_hidden"), true);
    const compared = columns.filter(({ isComparable }) => isComparable);
    return findingLine(word(compared.length < 2 ? "orders_single" : "orders_same"), false);
  }

  async showFrom(place) {
    const first = clamp(1, Math.max(1, this.lastPlace - ORDER_ROWS + 1), place);
    const last = Math.min(this.lastPlace, first + ORDER_ROWS - 1);
    this.first = first;
    const deliveries = await this.loadDeliveries(first, last);
    const rows = [];
    for (let row = first; row <= last; row++) rows.push(this.drawRow(row, deliveries));
    this.body.replaceChildren(make("table", { className: "orders" }, this.drawHead(), ...rows));
    this.scrollTo(rows[place - first]);
  }

  /* The table is higher than its box. Without a row, the box shows its start. */
  scrollTo(row) {
    this.body.scrollTop = row === undefined ? 0 : row.offsetTop - row.offsetHeight;
  }

  /* Returns a map from "LIFE PLACE" to {command, rank}. */
  async loadDeliveries(first, last) {
    const deliveries = new Map();
    for (const [number, { firstPlace, lastPlace }] of this.run.blocks.entries()) {
      if (firstPlace > last || lastPlace < first) continue;
      const block = await this.run.load(number);
      for (let i = 0; i < block.count; i++) {
        const isShown = block.life[i] >= 0 && block.place[i] >= first && block.place[i] <= last;
        if (!isShown) continue;
        const sent = this.run.commandOf(block, i);
        const command = { ...sent, value: textOf(block, block.c[i]) ?? sent.value };
        deliveries.set(`${block.life[i]} ${block.place[i]}`, { command, rank: block.first + i });
      }
    }
    return deliveries;
  }

  drawHead() {
    const headings = this.run.columns.map(({ process, lifeNumber }) => {
      const name = this.run.processes[process].name;
      return make("th", {}, lifeNumber > 1 ? word("life", name, lifeNumber) : name);
    });
    return tableRow(make("th", {}, word("place")), ...headings);
  }

  drawRow(place, deliveries) {
    const { columns } = this.run;
    const deliveryIn = ({ life }) => deliveries.get(`${life} ${place}`);
    const compared = columns.filter(({ isComparable }) => isComparable).map(deliveryIn);
    const uuids = compared.filter(Boolean).map(({ command }) => command.uuid);
    const usual = commonest(uuids);
    const cells = columns.map((column) => this.drawCell(column, deliveryIn(column), usual));
    const element = tableRow(rowHeading(formatNumber(place)), ...cells);
    element.classList.toggle("differs", new Set(uuids).size > 1);
    element.classList.toggle("parting", place === this.run.parting);
    return element;
  }

  drawCell({ isComparable }, delivery, usualUuid) {
    if (delivery === undefined) return make("td", { className: "empty" });
    const { command, rank } = delivery;
    const show = () => this.page.showEvent(this.run, rank);
    const content = button({ className: "plain" }, show, logText(describeCommand(command)));
    if (!isComparable) return make("td", { className: "apart" }, content);
    return make("td", { className: command.uuid === usualUuid ? "" : "odd" }, content);
  }
}

function orderSection(page, runs) {
  const tables = runs.map((run) => new OrderTable(page, run).element);
  const columns = make("div", { className: "columns" }, ...tables);
  return section("orders", lead("orders_note"), ...partNotes("orders", runs), columns);
}
