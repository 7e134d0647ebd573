/* Builds the page, and rebuilds it when the reader chooses other runs. */

const EVENT_SURROUNDINGS_US = 60000; /* shown on each side of a single event */

const prefersDark = matchMedia("(prefers-color-scheme: dark)");

function currentTheme() {
  return document.documentElement.dataset.theme ?? (prefersDark.matches ? "dark" : "light");
}

function scrollToDiagram() {
  document.getElementById("diagram").scrollIntoView({ block: "start" });
}

class Page {
  /* `matrix` is null, except in the report of `lab demo`. */
  constructor(runs, matrix) {
    this.runs = runs;
    this.matrix = matrix;
    this.view = new View();
    this.shown = matrix === null ? runs.slice(0, 2) : [mostInstructiveRun(runs, matrix)];
    this.isSideBySide = true;
  }

  build() {
    this.view.panels = this.shown.map((run) => new Panel(this.view, run, verdictMarks(this, run)));
    const sections = [
      this.header(),
      this.matrix === null ? "" : matrixSection(this, this.matrix),
      this.runChooser(),
      ...outageNotes(this.shown),
      this.diagramSection(),
      sequenceSection(this.shown),
      guaranteeSection(this, this.shown),
      stateSection(this.shown),
      orderSection(this, this.shown),
      priceSection(this.shown),
    ];
    document.getElementById("page").replaceChildren(...sections);
  }

  /* ---- the header ---- */

  header() {
    const theme = button({ id: "theme", title: word("theme") }, () => this.toggleTheme(), "◐");
    theme.setAttribute("aria-label", word("theme"));
    const print = button({}, () => window.print(), word("print"));
    const title = make("div", {}, make("h1", {}, word("title")), lead("lead"));
    return make("header", {}, title, make("div", { className: "tools" }, theme, print));
  }

  toggleTheme() {
    document.documentElement.dataset.theme = currentTheme() === "dark" ? "light" : "dark";
    this.view.redraw(); /* a canvas does not follow the theme by itself */
  }

  /* ---- the choice of runs ---- */

  runChooser() {
    if (this.runs.length < 2) return "";
    const [first, second] = this.shown;
    const firstSelect = this.runSelect("first", first, (run) => this.chooseRuns(run, second));
    const secondSelect = this.runSelect("second", second, (run) => this.chooseRuns(first, run));
    secondSelect.prepend(make("option", { value: "" }, word("nothing")));
    if (second === undefined) secondSelect.value = "";
    const chooser = make(
      "nav",
      { className: "tools", id: "chooser" },
      make("label", {}, word("run"), " ", firstSelect),
      make("label", {}, word("compare_with"), " ", secondSelect),
    );
    if (second !== undefined) {
      chooser.append(button({ id: "layout" }, () => this.toggleLayout(), word("side_by_side")));
    }
    return chooser;
  }

  runSelect(id, chosen, onChoice) {
    const option = (run) => make("option", { value: String(run.number), selected: run === chosen }, run.name);
    const onchange = (event) => onChoice(this.runs[event.target.value]);
    return make("select", { id, onchange }, ...this.runs.map(option));
  }

  toggleLayout() {
    this.isSideBySide = !this.isSideBySide;
    document.getElementById("panels").classList.toggle("beside", this.isSideBySide);
    this.view.redraw();
  }

  /* `second` may be undefined. */
  async chooseRuns(first, second) {
    this.shown = second === undefined || second === first ? [first] : [first, second];
    this.view.query = ""; /* the new search field is empty */
    this.view.unfocus();
    this.build();
    await this.showFirstView();
  }

  /* ---- the diagram and its tools ---- */

  diagramSection() {
    this.search = new Search(this);
    const tools = make(
      "div",
      { className: "tools", id: "tools" },
      button({ id: "zoom-in", title: word("zoom_in") }, () => this.view.zoom(0.6), "+"),
      button({ id: "zoom-out", title: word("zoom_out") }, () => this.view.zoom(1.6), "−"),
      button({ id: "all", title: word("all") }, () => this.showAll(), word("all")),
      this.counterexampleChooser(),
      this.search.element,
      this.clientsChoice(),
    );
    const panels = make("div", { id: "panels", className: this.isSideBySide ? "beside" : "" });
    panels.append(...this.view.panels.map((panel) => panel.element));
    const notes = partNotes("diagram", this.shown);
    return section("diagram", tools, panels, lead("diagram_note"), ...notes);
  }

  clientsChoice() {
    const hasClients = this.shown.some((run) => run.processes.some(({ role }) => role === "client"));
    if (!hasClients) return "";
    const onchange = (event) => {
      this.view.showsClients = event.target.checked;
      this.view.redraw();
    };
    const checkbox = make("input", { type: "checkbox", checked: this.view.showsClients, onchange });
    return make("label", { className: "choice" }, checkbox, " ", word("clients"));
  }

  counterexampleChooser() {
    const ofRun = (run) => run.verdicts.filter(hasCounterexample).map((verdict) => ({ run, verdict }));
    this.counterexamples = this.shown.flatMap(ofRun);
    if (this.counterexamples.length === 0) return "";
    const options = this.counterexamples.map(({ run, verdict }, index) => {
      const title = this.shown.length > 1 ? `${run.name}: ${verdict.title}` : verdict.title;
      return make("option", { value: String(index) }, title);
    });
    const onchange = (event) => {
      const choice = this.counterexamples[event.target.value];
      if (choice === undefined) this.view.unfocus();
      else this.view.focusVerdict(choice.run, choice.verdict);
    };
    const none = make("option", { value: "" }, "–");
    const select = make("select", { id: "counterexample", onchange }, none, ...options);
    return make("label", {}, word("counterexample"), " ", select);
  }

  /* ---- navigation ---- */

  /* Shows the path of an event's command, or else the event's surroundings, and pins the event. */
  async showEvent(run, rank) {
    const block = await run.load(run.blockOf(rank));
    const i = rank - block.first;
    const event = this.view.panels.find((each) => each.run === run).eventOf({ block, i });
    const path = event.command && (await findPathOf(run, event.command, rank));
    if (path) {
      await this.view.focusPaths([path]);
    } else {
      const time = block.t[i] - run.origin;
      await this.view.show(time - EVENT_SURROUNDINGS_US, time + EVENT_SURROUNDINGS_US);
    }
    this.view.pin(event);
    this.updateCounterexampleChooser();
    scrollToDiagram();
  }

  updateCounterexampleChooser() {
    const index = this.counterexamples.findIndex(({ verdict }) => verdict === this.view.proof?.verdict);
    const select = document.getElementById("counterexample");
    if (select !== null) select.value = index >= 0 ? String(index) : "";
  }

  async focusVerdict(run, verdict) {
    await this.view.focusVerdict(run, verdict);
    this.updateCounterexampleChooser();
  }

  async showVerdict(run, verdict) {
    if (!this.shown.includes(run)) await this.chooseRuns(run);
    await this.focusVerdict(run, verdict);
    scrollToDiagram();
  }

  async showAll() {
    this.view.unfocus();
    this.updateCounterexampleChooser();
    await this.view.showAll();
  }

  async showRun(run) {
    await this.chooseRuns(run);
    await this.showAll();
    scrollToDiagram();
  }

  /* `find` returns a path of a run, or null. */
  async findPaths(find) {
    return (await Promise.all(this.shown.map(find))).filter((path) => path !== null);
  }

  /* Opens on the first of these that the runs have: a staged race or partition, a counterexample, a write. */
  async showFirstView() {
    const races = await this.findPaths(findStagedRace);
    if (races.length > 0) return this.view.focusPaths(races);
    const partitions = await this.findPaths(findStagedPartition);
    if (partitions.length > 0) return this.view.focusPaths(partitions);
    const run = this.shown.find((each) => each.verdicts.some(hasCounterexample));
    if (run !== undefined) return this.focusVerdict(run, mostInstructiveVerdict(run.verdicts));
    const paths = await this.findPaths(findPlainPath);
    return paths.length > 0 ? this.view.focusPaths(paths) : this.view.showAll();
  }
}

/* ---- window.ordem: read-only access to the drawing, for the tests ---- */

const INSPECTED_MARKS_MAX = 5000;

function inspectPanel({ run, drawn, drawing }) {
  const inspectMark = ({ x, y, block, i }) => ({ x, y, rank: block.first + i, kind: run.kindOf(block, i) });
  return {
    name: run.name,
    drawn: { ...drawn },
    inView: drawing.inView,
    events: run.events,
    lanes: drawing.lanes.map(({ name, y }) => ({ name, y })),
    loaded: [...run.loaded.keys()],
    marks: drawing.marks.slice(0, INSPECTED_MARKS_MAX).map(inspectMark),
  };
}

async function allLinesOf(run) {
  const lines = [];
  for (let number = 0; number < run.blocks.length; number++) {
    const block = await run.load(number);
    for (let i = 0; i < block.count; i++) lines.push(run.line(block, i).text);
  }
  return lines;
}

function inspect(page) {
  return Object.freeze({
    get runs() {
      return page.view.panels.map(inspectPanel);
    },
    get view() {
      return { from: page.view.from, to: page.view.to };
    },
    get pinned() {
      return page.view.pinned?.line.text ?? null;
    },
    get hovered() {
      return page.view.hovered?.line.text ?? null;
    },
    get query() {
      return page.view.query;
    },
    get found() {
      return page.search.found.length;
    },
    get theme() {
      return currentTheme();
    },
    lines: (number) => allLinesOf(page.shown[number]),
    ready: true,
  });
}

/* ---- the start ---- */

async function start() {
  const main = document.getElementById("page");
  /* An old browser cannot even unpack the page's texts, so the page names the feature that it lacks. */
  if (typeof DecompressionStream === "undefined") {
    main.textContent = "DecompressionStream";
    return;
  }
  words = await inflateJson("words");
  try {
    const page = new Page(await loadRuns(), await inflateJson("matrix"));
    if (page.matrix !== null) await addFailoverVerdicts(page.runs, page.matrix);
    page.build();
    await page.showFirstView();
    page.view.drawNow();
    window.addEventListener("resize", () => page.view.redraw());
    window.addEventListener("beforeprint", () => page.view.drawNow());
    prefersDark.addEventListener("change", () => page.view.redraw());
    window.ordem = inspect(page);
  } catch (error) {
    document.getElementById("loading")?.remove();
    main.append(findingLine(word("broken", String(error)), true));
    throw error;
  }
}

start();
