/* The view: the time range that all shown runs share, and the commands in focus. Times are microseconds since
 * each run's first command, its `origin`. */

const SHORTEST_VIEW_US = 20;
const WRITE_COLOURS = ["first", "second", "third"]; /* variables of colours.css */

/* ---- the settings of the network over time ---- */

/* Every node logs a change of the faults. This merges those lines into one window for each change,
 * and leaves out the times without faults. */
function networkWindows(run) {
  const windows = [];
  let last = null;
  for (const mark of run.marks) {
    if (mark.kind !== run.kind.network) continue;
    const network = describeNetwork(mark.text);
    if (last !== null && network.text === last.text) continue;
    if (last !== null) last.to = mark.t;
    last = { from: mark.t, to: run.span, ...network };
    windows.push(last);
  }
  return windows.filter(({ text }) => text !== "");
}

function describeNetwork(line) {
  let settings;
  try {
    settings = JSON.parse(line.slice(line.indexOf("{")));
  } catch {
    return { text: "", cut: false };
  }
  const isHeld = typeof settings.hold === "string" && settings.hold !== "";
  const parts = isHeld ? [word("net_hold")] : [];
  const delay = settings.delay_range_ms ?? settings.delay_ms; /* the second is its name up to version 2.1.0 */
  if (typeof delay === "string" && !/^0(-0)?$/.test(delay)) {
    parts.push(word("net_delay", delay.replace("-", "–").slice(0, 40)));
  }
  if (settings.loss > 0) parts.push(word("net_loss", formatShare(settings.loss)));
  if (settings.duplicate > 0) parts.push(word("net_duplicate", formatShare(settings.duplicate)));
  if (settings.reorder > 0) parts.push(word("net_reorder", formatShare(settings.reorder)));
  const cut = typeof settings.partition === "string" && settings.partition !== "";
  if (cut) parts.push(word("net_cut", isolated(settings.partition.slice(0, 200))));
  return { text: parts.join(" · "), cut, isHeld };
}

/* ---- the time axis ---- */

const PROOF_GAP = 26; /* pixels between two events of a proof on one line */
const PATH_GAP = 60; /* pixels between two steps of a path, which have labels */
const STRETCHED_SHARE_MAX = 0.85; /* of the width, for all gaps together */

/* Maps times to pixels. The events of a proof may be microseconds apart on one line and milliseconds apart on
 * another, so no linear scale shows them all. This scale stretches those of the `gaps` that would be narrower
 * than `gapWidth`. */
class TimeScale {
  constructor(from, to, width, gaps, gapWidth) {
    const inView = gaps.filter((gap) => gap.to > from && gap.from < to);
    const share = Math.min(gapWidth / width, STRETCHED_SHARE_MAX / inView.length);
    Object.assign(this, { from, to, width, span: to - from });
    /* Each stretch lengthens the axis, which narrows the other gaps. Repetition settles that. */
    for (let round = 0; round < 30; round++) {
      const withExtra = inView.map((gap) => ({ ...gap, extra: share * this.span - (gap.to - gap.from) }));
      this.stretches = withExtra.filter(({ extra }) => extra > 0);
      this.start = this.stretched(from);
      this.span = this.stretched(to) - this.start;
    }
  }

  /* Adds the extra length of all stretches before that time. */
  stretched(time) {
    let sum = time;
    for (const { from, to, extra } of this.stretches) sum += extra * clamp(0, 1, (time - from) / (to - from));
    return sum;
  }

  xOf(time) {
    return ((this.stretched(time) - this.start) / this.span) * this.width;
  }

  /* Inverts xOf by bisection. */
  timeAt(x) {
    let low = this.from;
    let high = this.to;
    for (let round = 0; round < 50; round++) {
      const middle = (low + high) / 2;
      if (this.xOf(middle) < x) low = middle;
      else high = middle;
    }
    return low;
  }
}

/* The intervals between the events of a proof that follow each other on one line. */
function proofGaps(run, evidence) {
  const sorted = [...evidence].sort((a, b) => a.process - b.process || a.t - b.t);
  const gaps = [];
  sorted.forEach((event, index) => {
    const next = sorted[index + 1];
    if (next?.process === event.process && next.t > event.t) {
      gaps.push({ from: event.t - run.origin, to: next.t - run.origin });
    }
  });
  return gaps;
}

/* ---- the view ---- */

/* A followed command is {run, number, description, write, colour}. In another run, the same description
 * identifies it. `write` is its name in a sequence diagram. */
function isSameCommand(followed, run, command) {
  if (followed.run === run) return followed.number === command.number;
  return followed.description === describeCommand(command);
}

function followedOf(run, command) {
  return { run, number: command.number, description: describeCommand(command), write: writeOf(command) };
}

function freeColour(followed) {
  const isFree = (colour) => followed.every((each) => each.colour !== colour);
  return WRITE_COLOURS.find(isFree) ?? WRITE_COLOURS[0];
}

function follow(followed, run, command) {
  const isKnown = followed.some((each) => each.run === run && each.number === command.number);
  if (!isKnown) followed.push({ ...followedOf(run, command), colour: freeColour(followed) });
}

/**
 * A command keeps the colour that it has in the other run. The rest get theirs in alphabetical order, because
 * the order in which they were sent is chance.
 * @param {{description: string, colour: ?string}[]} followed
 * @param {{description: string, colour: string}[]} inOtherRun
 */
function assignColours(followed, inOtherRun) {
  followed.sort((a, b) => a.description.localeCompare(b.description));
  for (const each of followed) {
    each.colour = inOtherRun.find(({ description }) => description === each.description)?.colour;
  }
  for (const each of followed) each.colour ??= freeColour(followed);
}

class View {
  constructor() {
    this.from = 0;
    this.to = 1;
    this.showsClients = true;
    this.panels = [];
    this.proof = null; /* the counterexample in focus: {run, verdict, followed, gaps} */
    this.paths = []; /* in focus, at most one for each run (path.js) */
    this.hovered = null; /* an event, from Panel.eventOf */
    this.pinned = null;
    this.query = ""; /* of the search, in its plain form */
    this.matchesQuery = equalsQuery; /* or containsQuery; the search chooses */
    this.windows = new Map(); /* for each run, the result of networkWindows */
    this.isRedrawPending = false;
  }

  windowsOf(run) {
    if (!this.windows.has(run)) this.windows.set(run, networkWindows(run));
    return this.windows.get(run);
  }

  /* Returns undefined if no path of that run is in focus. */
  pathOf(run) {
    return this.paths.find((path) => path.run === run);
  }

  /* Returns undefined if no counterexample of that run is in focus. */
  verdictOf(run) {
    return this.proof?.run === run ? this.proof.verdict : this.pathOf(run)?.verdict;
  }

  /* The commands of the path or the counterexample in focus. */
  followedIn(run) {
    return (this.pathOf(run) ?? this.proof ?? this.paths[0])?.followed ?? [];
  }

  /* Describes what a drawing of that run must emphasise:
   *
   *     evidence    the ranks of the counterexample's events
   *     follows     some commands are followed: of the path or the counterexample, hovered or pinned
   *     searching   there is a query
   *     dims        other commands fade
   *     colourOf    returns the name of a command's colour, or undefined if it is not followed
   *     matches     returns true if the query finds a command */
  focusOf(run) {
    const followed = [...this.followedIn(run)];
    for (const event of [this.hovered, this.pinned]) {
      if (event?.command) follow(followed, event.run, event.command);
    }
    const follows = followed.length > 0;
    const searching = this.query !== "";
    return {
      evidence: this.verdictOf(run)?.evidence.map(({ event }) => event) ?? [],
      follows,
      searching,
      dims: follows || searching,
      colourOf: (where, command) => followed.find((each) => isSameCommand(each, where, command))?.colour,
      matches: (command) => searching && this.matchesQuery(command, this.query),
    };
  }

  /* Where the diagrams begin, to the right of the longest name. */
  margin() {
    return 24 + Math.max(30, ...this.panels.map(({ drawing }) => drawing.nameWidth));
  }

  /* The stretching of a path fades as the reader zooms out. */
  scale(run, width) {
    const path = this.pathOf(run);
    if (path === undefined) {
      return new TimeScale(this.from, this.to, width, this.proof?.gaps ?? [], PROOF_GAP);
    }
    const { from, to } = this.rangeOfPaths();
    const gaps = [{ from, to: path.from }, ...path.gaps, { from: path.to, to }];
    const zoom = Math.min(1, (to - from) / (this.to - this.from));
    return new TimeScale(this.from, this.to, width, gaps, PATH_GAP * zoom);
  }

  /* False after the reader has zoomed out, or moved on. */
  isNearPaths() {
    const { from, to } = this.rangeOfPaths();
    return this.from > from - (to - from) && this.to < to + (to - from);
  }

  rangeOfPaths() {
    const from = Math.min(...this.paths.map((path) => path.from));
    const to = Math.max(...this.paths.map((path) => path.to));
    const padding = Math.max(SHORTEST_VIEW_US, (to - from) * 0.03);
    return { from: from - padding, to: to + padding };
  }

  /* The times of the first and the last event of all shown runs. */
  extent() {
    const runs = this.panels.map((panel) => panel.run);
    return {
      first: Math.min(...runs.map((run) => -run.origin)),
      last: Math.max(...runs.map((run) => run.span - run.origin)),
    };
  }

  /* Shows that range, but not much more than the longest run, and not far beyond the ends of the runs. */
  show(from, to) {
    const longest = Math.max(1000, ...this.panels.map(({ run }) => run.span)) * 1.2;
    const half = clamp(SHORTEST_VIEW_US, longest, to - from) / 2;
    const { first, last } = this.extent();
    const overshoot = longest * 0.1;
    const lowestCentre = Math.min(first - overshoot + half, (first + last) / 2);
    const highestCentre = Math.max(last + overshoot - half, (first + last) / 2);
    const centre = clamp(lowestCentre, highestCentre, (from + to) / 2);
    this.from = centre - half;
    this.to = centre + half;
    return this.refresh();
  }

  showAll() {
    const { first, last } = this.extent();
    const padding = (last - first) * 0.02 + 10;
    return this.show(first - padding, last + padding);
  }

  zoom(factor, at = (this.from + this.to) / 2) {
    return this.show(at - (at - this.from) * factor, at + (this.to - at) * factor);
  }

  pan(share) {
    const step = (this.to - this.from) * share;
    return this.show(this.from + step, this.to + step);
  }

  /* Draws at once, and again after loading the blocks of the range, unless they are too many. */
  async refresh() {
    this.redraw();
    const loading = [];
    for (const { run } of this.panels) {
      const numbers = run.blocksBetween(this.from + run.origin, this.to + run.origin);
      if (numbers.length <= BLOCKS_AT_ONCE) {
        for (const number of numbers) if (!run.loaded.has(number)) loading.push(run.load(number));
      }
    }
    if (loading.length > 0) {
      await Promise.all(loading);
      this.redraw();
    }
  }

  /* Draws at most once for each animation frame. */
  redraw() {
    if (this.isRedrawPending) return;
    this.isRedrawPending = true;
    requestAnimationFrame(() => this.drawNow());
  }

  drawNow() {
    this.isRedrawPending = false;
    for (const panel of this.panels) panel.draw();
  }

  async focusPaths(paths) {
    paths.forEach((path, index) => assignColours(path.followed, paths[index - 1]?.followed ?? []));
    this.paths = paths;
    this.proof = null;
    const { from, to } = this.rangeOfPaths();
    this.panels.forEach((panel) => panel.showStory());
    await this.show(from, to);
  }

  /* Shows the counterexample of a verdict. */
  async focusVerdict(run, verdict) {
    const blocks = new Set(verdict.evidence.map(({ event }) => run.blockOf(event)));
    await Promise.all([...blocks].map((number) => run.load(number)));

    const followed = [];
    const timesOfCommands = [];
    for (const { event, t } of verdict.evidence) {
      const { block, i } = run.find(event);
      const command = run.commandOf(block, i);
      if (command === null) continue;
      follow(followed, run, command);
      timesOfCommands.push(t);
    }
    const gaps = proofGaps(run, verdict.evidence);
    this.paths = [];
    this.proof = { run, verdict, followed: followed.slice(0, WRITE_COLOURS.length), gaps };
    assignColours(this.proof.followed, []);

    /* The range ignores lines without a command, such as a stop long after the violation. But the kill and
     * the restart are the subject of a failover test. */
    const showsAll = verdict.isFailover || timesOfCommands.length === 0;
    const times = showsAll ? verdict.evidence.map(({ t }) => t) : timesOfCommands;
    const { low, high } = await this.widen(Math.min(...times) - run.origin, Math.max(...times) - run.origin);
    const padding = Math.max(2000, (high - low) * 0.12);
    await this.show(low - padding, high + padding);
    this.panels.forEach((panel) => panel.showStory());
  }

  /* Widens the range of the proof up to five times, to include the other events of its commands. Those in the
   * proof's own run take precedence. */
  async widen(low, high) {
    const longest = Math.max(20000, (high - low) * 5);
    const focus = this.focusOf(this.proof.run);
    for (const run of new Set([this.proof.run, ...this.panels.map((panel) => panel.run)])) {
      const from = low - longest + run.origin;
      const to = high + longest + run.origin;
      const blocks = run.blocksBetween(from, to).slice(0, BLOCKS_AT_ONCE);
      await Promise.all(blocks.map((number) => run.load(number)));
      run.forEachEvent(from, to, (block, i) => {
        const command = run.commandOf(block, i);
        if (command === null || !focus.colourOf(run, command)) return;
        const time = block.t[i] - run.origin;
        if (Math.max(high, time) - Math.min(low, time) > longest) return;
        low = Math.min(low, time);
        high = Math.max(high, time);
      });
    }
    return { low, high };
  }

  unfocus() {
    this.proof = null;
    this.paths = [];
    this.hovered = null;
    this.pinned = null;
    this.panels.forEach((panel) => {
      panel.showStory();
      panel.showPinned();
    });
    this.redraw();
  }

  /* In these two, `event` is null to end the pointing or the pinning. */
  point(event) {
    if (event?.rank === this.hovered?.rank && event?.run === this.hovered?.run) return;
    this.hovered = event;
    this.redraw();
  }

  pin(event) {
    this.pinned = event;
    this.panels.forEach((panel) => panel.showPinned());
    this.redraw();
  }
}
