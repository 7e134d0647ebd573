/* The forms that send one operation, and that start a load. */

function field(label, id, properties) {
  const input = make("input", {id, autocomplete: "off", ...properties});
  return {input, element: make("label", {className: "field"}, make("span", {}, label), input)};
}

/* ---- one operation ---- */

function describeCost({latencyUs, tries}) {
  if (!isNumber(latencyUs)) return "";
  if (tries > 1) return word("took", formatTime(latencyUs), formatNumber(tries));
  return word("took_one", formatTime(latencyUs));
}

/* A read takes no instance. Its answer names the last one that it has seen, which any leader may have
 * decided. */
function describeSuccess(operation, {instanceId, proposerId, ageMs}) {
  const heading = word(operation === "SET" ? "decided" : "state_after", formatNumber(instanceId), proposerId);
  return isNumber(ageMs) ? `${heading}, ${word("old", formatTime(ageMs * 1000))}` : heading;
}

/* Returns the texts that OperationForm.show displays. */
function describeResult(operation, status, result) {
  const cost = describeCost(result);
  if (!isSuccess(status)) return {bad: true, ...describeFailure(operation, status, result), cost};
  if (isRepeat(result)) return {heading: word("decided_earlier"), remark: word("repeated"), cost};
  const heading = describeSuccess(operation, result);
  if ("snapshot" in result) return {heading, text: JSON.stringify(result.snapshot, null, 1), cost};
  if (!("value" in result)) return {heading, text: "", cost};
  const {resource, value, version} = result;
  const text = value === null ? word("absent", resource) : `${resource} = ${formatValue(value)}`;
  return {heading, text, cost, version};
}

/* A form that calls `action` instead of loading another page. */
function form(action, ...children) {
  const onsubmit = (event) => {
    event.preventDefault();
    action();
  };
  return make("form", {onsubmit}, ...children);
}

/* Sends the request of a form, unless its buttons wait for another one; it then returns null. Unlike a
 * disabled button, a waiting one keeps the focus. */
async function askOnce(buttons, path, body) {
  if (buttons.some((button) => button.ariaDisabled === "true")) return null;
  for (const button of buttons) button.ariaDisabled = "true";
  const answer = await ask("POST", path, body);
  for (const button of buttons) button.ariaDisabled = null;
  return answer;
}

class OperationForm {
  constructor(watch) {
    this.watch = watch;
    this.resource = field(word("resource"), "resource", {value: "x", maxLength: 1024, spellcheck: false});
    this.value = field(word("value"), "value", {value: "1", spellcheck: false});
    this.stale = make("input", {type: "checkbox", id: "stale"});
    this.answer = make("div", {className: "answer", id: "answer", role: "status"});
    this.buttons = [
      make("button", {type: "submit", id: "write"}, word("write")),
      make("button", {type: "button", id: "read", onclick: () => this.perform("GET")}, word("read")),
      make(
        "button",
        {type: "button", id: "read_all", onclick: () => this.perform("PRINT")},
        word("read_all"),
      ),
    ];
    const stale = make("label", {className: "check"}, this.stale, " ", word("stale"));
    const fields = make("div", {className: "fields"}, this.resource.element, this.value.element);
    const buttons = make("div", {className: "buttons"}, ...this.buttons, stale);
    this.element = make(
      "section",
      {className: "card"},
      make("h2", {}, word("operation")),
      form(() => this.perform("SET"), fields, buttons),
      this.answer,
    );
  }

  async perform(operation) {
    const body = {operation};
    if (operation !== "PRINT") body.resource = this.resource.input.value;
    if (operation === "SET") body.data = this.value.input.value;
    if (operation !== "SET" && this.stale.checked) body.stale = true;
    this.answer.replaceChildren(make("p", {className: "note"}, word("asking")));
    const answer = await askOnce(this.buttons, "operation", body);
    if (answer === null) return;
    this.show(describeResult(operation, answer.status, answer.body));
    this.watch().hurry();
  }

  show({bad = false, heading, text = "", remark, cost, version}) {
    const note = isNumber(version) ? `${cost} · ${word("version")} ${formatNumber(version)}` : cost;
    this.answer.classList.toggle("bad", bad);
    this.answer.replaceChildren(make("p", {className: "told"}, heading));
    if (text !== "") this.answer.append(make(bad ? "p" : "pre", {}, text));
    if (remark !== undefined) this.answer.append(make("p", {}, remark));
    this.answer.append(make("p", {className: "note"}, note));
  }
}

/* ---- a load ---- */

const SAMPLE_MS = 300; /* a shorter interval gives no reliable rate */
const CURVE = {width: 300, height: 56, points: 60};

/* The second half of a double click on "Start" would hit "Stop". */
function ignoreSecondClick(event) {
  if (event.detail > 1) event.preventDefault();
}

class LoadForm {
  constructor(watch) {
    this.watch = watch;
    const number = (name, value, min, max) =>
      field(word(name), name, {type: "number", value, min, max, required: true});
    this.fields = {
      rate: number("rate", 50, 1, 20000),
      keys: number("keys", 10, 1, 1000000),
      read_share: number("read_share", 50, 0, 100),
      size: number("size", 16, 1, 65536),
      operations: number("operations", 0, 0, 1e12),
    };
    this.button = make("button", {type: "submit", id: "load", onclick: ignoreSecondClick}, word("start"));
    this.trouble = make("p", {className: "note bad"});
    this.figures = make("dl", {className: "figures", id: "figures"});
    this.curve = svg("polyline", {class: "curve"});
    this.speeds = [];
    const fields = make(
      "div",
      {className: "fields"},
      ...Object.values(this.fields).map(({element}) => element),
    );
    const buttons = make("div", {className: "buttons"}, this.button);
    const viewBox = `0 0 ${CURVE.width} ${CURVE.height}`;
    const plot = svg(
      "svg",
      {class: "plot", viewBox, preserveAspectRatio: "none", "aria-hidden": "true"},
      this.curve,
    );
    this.element = make(
      "section",
      {className: "card"},
      make("h2", {}, word("load")),
      form(() => this.startOrStop(), fields, buttons),
      this.trouble,
      plot,
      this.figures,
    );
  }

  readSettings() {
    const value = (name) => Number(this.fields[name].input.value);
    return {
      rate: value("rate"),
      keys: value("keys"),
      readShare: value("read_share") / 100,
      size: value("size"),
      operations: value("operations"),
    };
  }

  async startOrStop() {
    const [path, settings] = this.running ? ["stop", {}] : ["start", this.readSettings()];
    const answer = await askOnce([this.button], path, settings);
    if (answer === null) return;
    const {status, body} = answer;
    if (isSuccess(status)) {
      this.update({load: body});
    } else {
      setText(this.trouble, status === CONFLICT ? word("load_ending") : explainCause(status, body));
    }
    this.watch().hurry();
  }

  update({load}) {
    const isEnding = !load.running && load.inFlight > 0;
    if (!isEnding) setText(this.trouble, "");
    this.running = load.running;
    setText(this.button, word(load.running ? "stop" : "start"));
    this.button.classList.toggle("on", load.running);
    this.showSettings(load);
    this.sampleSpeed(load.done);
    this.showFigures(load);
  }

  sampleSpeed(done) {
    const at = performance.now();
    const last = this.last;
    if (last && at - last.at <= SAMPLE_MS) return;
    this.last = {done, at};
    if (!last || done < last.done) return; /* a new load has reset the counter */
    this.speeds.push(((done - last.done) / (at - last.at)) * 1000);
    if (this.speeds.length > CURVE.points) this.speeds.shift();
    this.drawCurve();
  }

  showFigures(load) {
    const latency = (us) => (load.done > 0 ? formatTime(us) : "–");
    const figures = {
      now: this.speeds.length > 0 ? `${formatNumber(this.speeds.at(-1))}/s` : "–",
      done: formatNumber(load.done),
      failed: formatNumber(load.failed),
      p50: latency(load.p50Us),
      p99: latency(load.p99Us),
    };
    if (load.leftOut > 0) figures.left_out = formatNumber(load.leftOut);
    const rows = Object.entries(figures).map(([name, text]) => definition(word(name), text));
    this.figures.replaceChildren(...rows);
  }

  /* While a load runs the fields show its settings, even if another page started it. */
  showSettings(load) {
    const settings = {...load, read_share: load.readShare * 100};
    for (const [name, {input}] of Object.entries(this.fields)) {
      input.readOnly = load.running;
      if (load.running) input.value = Math.round(settings[name]);
    }
  }

  drawCurve() {
    const most = Math.max(1, ...this.speeds);
    const step = CURVE.width / (CURVE.points - 1);
    const left = CURVE.width - (this.speeds.length - 1) * step;
    const points = this.speeds.map((speed, i) => {
      const x = left + i * step;
      const y = CURVE.height - 2 - (speed / most) * (CURVE.height - 6);
      return `${x.toFixed(1)},${y.toFixed(1)}`;
    });
    this.curve.setAttribute("points", points.join(" "));
  }
}
