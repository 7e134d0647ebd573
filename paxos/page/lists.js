/* Lists: the operations of this client, and the important lines of all processes' logs. */

const HISTORY_SHOWN = 100;
const LINES_MAX = 2000;
const LINES_SHOWN = 300;
const LEVELS = ["debug", "info", "warning", "error"];

/* ---- operations ---- */

function describeRequest({operation, resource, data}) {
  const parts = [operation];
  if (resource !== undefined) parts.push(formatValue(resource));
  if (data !== undefined) parts.push(`= ${formatValue(data)}`);
  return parts.filter((text) => text !== "").join(" ");
}

function describeAnswer({operation, status, result}) {
  if (!isSuccess(status)) {
    const {heading, text} = describeFailure(operation, status, result);
    return `${heading}. ${text}`;
  }
  if (isRepeat(result)) return `✓ ${word("decided_earlier")}`;
  const value = "snapshot" in result ? result.snapshot : result.value;
  return value === undefined ? "✓" : formatValue(value);
}

function operationRow(item) {
  const {ts, from, status, result} = item;
  const good = isSuccess(status);
  const answer = describeAnswer(item);
  return make(
    "tr",
    {className: good ? "" : "bad"},
    make("td", {className: "when"}, formatClock(ts)),
    make("td", {}, word(`from_${from}`)),
    make("td", {}, make("div", {className: "text"}, describeRequest(item))),
    make("td", {}, make("div", {className: "text"}, answer)),
    make("td", {className: "number"}, formatNumber(isRepeat(result) ? null : result.instanceId)),
    make("td", {className: "number"}, formatTime(result.latencyUs)),
  );
}

class HistoryList {
  constructor() {
    this.rows = make("tbody", {id: "history"});
    this.empty = make("p", {className: "note"}, word("history_empty"));
    const heading = (text, className = "") => make("th", {scope: "col", className}, text);
    const head = [
      heading(word("time")),
      heading(""), /* the origin of the operation */
      heading(word("what")),
      heading(word("answer")),
      heading(word("instance"), "number"),
      heading(word("latency"), "number"),
    ];
    const table = make(
      "table",
      {className: "history"},
      make("thead", {}, make("tr", {}, ...head)),
      this.rows,
    );
    this.element = make(
      "section",
      {className: "card"},
      make("h2", {}, word("history")),
      this.empty,
      make("div", {className: "scroll tall"}, table),
    );
  }

  update({operations: {items}, restarted}) {
    if (restarted) this.rows.replaceChildren();
    for (const item of items) this.rows.prepend(operationRow(item));
    while (this.rows.childElementCount > HISTORY_SHOWN) this.rows.lastElementChild.remove();
    this.empty.hidden = this.rows.childElementCount > 0;
  }
}

/* ---- lines of logs ---- */

/* Joins the two fields of a ballot, so that it reads as on the tiles. */
function withBallot(fields) {
  const {proposal_number, epoch, proposer_id, ...others} = fields;
  if (proposer_id === undefined) return fields;
  return {ballot: `${proposal_number ?? epoch}.${proposer_id}`, ...others};
}

function logLine(line) {
  const {ts, level, node, event, ...logged} = line;
  const fields = withBallot(logged);
  const rest = Object.entries(fields).map(([name, value]) =>
    name === "message" ? formatValue(value) : `${name}=${formatValue(value)}`,
  );
  return make(
    "li",
    {className: LEVELS.includes(level) ? level : ""},
    make("span", {className: "when"}, formatClock(ts)),
    " ",
    make("b", {}, String(node)),
    " ",
    make("span", {className: "event"}, String(event)),
    " ",
    make("span", {className: "rest"}, rest.join(" ")),
  );
}

function newestFirst(a, b) {
  if (a.ts < b.ts) return 1;
  return a.ts > b.ts ? -1 : 0;
}

class LogList {
  constructor() {
    this.lines = []; /* by time, the newest first */
    this.names = new Set();
    this.query = make("input", {
      type: "search",
      id: "filter",
      placeholder: word("filter"),
      oninput: () => this.draw(),
    });
    this.query.setAttribute("aria-label", word("filter"));
    this.memberChoice = make(
      "select",
      {id: "who", onchange: () => this.draw()},
      make("option", {value: ""}, word("everybody")),
    );
    this.level = make(
      "select",
      {id: "level", onchange: () => this.draw()},
      make("option", {value: "0"}, word("any_level")),
      make("option", {value: "2"}, word("from_warning")),
    );
    this.list = make("ol", {className: "lines tall", id: "lines"});
    this.note = make("p", {className: "note"});
    this.element = make(
      "section",
      {className: "card logs"},
      make("h2", {}, word("logs")),
      make("p", {className: "note"}, word("logs_note")),
      make("div", {className: "buttons"}, this.query, this.memberChoice, this.level),
      this.note,
      this.list,
    );
  }

  update({lines: {items}, members, restarted}) {
    for (const role of ROLES) {
      if (members.some((member) => member.role === role)) this.addChoice(role, word(role));
    }
    for (const {name} of members) this.addChoice(name, name);
    if (restarted) this.lines = [];
    if (items.length === 0 && !restarted) return;
    this.lines.push(...items);
    this.lines.sort(newestFirst);
    this.lines.length = Math.min(this.lines.length, LINES_MAX);
    this.draw();
  }

  /* Adds a choice to the list of members, once. */
  addChoice(value, text) {
    if (this.names.has(value)) return;
    this.names.add(value);
    this.memberChoice.append(make("option", {value}, text));
  }

  fits(line) {
    const chosen = this.memberChoice.value; /* a name, a role, or "" for all */
    const hasRole = ROLES.includes(chosen) && String(line.node).startsWith(`${chosen}-`);
    if (chosen !== "" && line.node !== chosen && !hasRole) return false;
    if (LEVELS.indexOf(line.level) < Number(this.level.value)) return false;
    const query = this.query.value.trim().toLowerCase();
    return query === "" || JSON.stringify(line).toLowerCase().includes(query);
  }

  draw() {
    const fitting = this.lines.filter((line) => this.fits(line)).slice(0, LINES_SHOWN);
    this.list.replaceChildren(...fitting.map(logLine));
    setText(this.note, fitting.length === 0 ? word("no_lines") : "");
    this.note.hidden = fitting.length > 0;
  }
}
