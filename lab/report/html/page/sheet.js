/* The background of a space-time diagram: process lines, time axis, crashes, pauses and network settings.
 * Drawing (draw.js) adds the events. All sizes are CSS pixels, and all times microseconds. */

const LANE_HEIGHT_MIN = 26; /* a lane is the line of a process, with the room around it */
const LANE_HEIGHT_MAX = 64;
const ALL_LANES_MIN = 200;
const ALL_LANES_MAX = 700;
const STRIP_HEIGHT = 26; /* the network's settings, above the lanes */
const AXIS_HEIGHT = 28;
const LEGEND_HEIGHT = 30; /* of its first line */
const RIM = 8;
const TOP_MAX = 340; /* the reader scrolls to a diagram that begins further down */
const NAME_WIDTH_MAX = 150;
const TICK_DISTANCE = 110;
const TICK_DISTANCE_MIN = 75; /* beside a stretch, the rest of the axis is narrower */

const FONTS = {
  name: "600 13px system-ui, sans-serif",
  clientName: "13px system-ui, sans-serif",
  normal: "12px system-ui, sans-serif",
  strong: "600 12px system-ui, sans-serif",
  small: "11px system-ui, sans-serif",
  caption: "600 11px system-ui, sans-serif",
};

/* The variables of colours.css that a canvas needs. */
const COLOUR_NAMES = `text muted faint line surface raised send deliver message wait operation bad lost
  repeated first second third pause search`.split(/\s+/);

/* A drawing counts these things, for the tests. */
const COUNTED = `arrows crosses repeated crashes restarts pauses waits operations marks highlighted density
  strips cuts elected recovered labels followed sections outages`.split(/\s+/);

const clamp = (low, high, number) => Math.min(high, Math.max(low, number));

const measuringPaper = document.createElement("canvas").getContext("2d");

function widthOfName(name) {
  measuringPaper.font = FONTS.name;
  return Math.min(NAME_WIDTH_MAX, measuringPaper.measureText(name).width);
}

/* The colours of the current theme, by name. */
function readPalette() {
  const style = getComputedStyle(document.documentElement);
  return Object.fromEntries(COLOUR_NAMES.map((name) => [name, style.getPropertyValue(`--${name}`).trim()]));
}

/* Resizes and clears a canvas, and returns its context. */
function paperOf(canvas, width, height) {
  const ratio = window.devicePixelRatio || 1;
  canvas.style.height = `${height}px`;
  canvas.width = Math.round(width * ratio);
  canvas.height = Math.round(height * ratio);
  const paper = canvas.getContext("2d");
  paper.setTransform(ratio, 0, 0, ratio, 0, 0);
  return paper;
}

/* A path hides the lanes that it does not touch, except for members whose silence matters. */
function isBystander({ role, job, processes }, path) {
  const isMember = role === "replica" || job === "acceptor";
  return !isMember && !processes.some((process) => path.processes.has(process));
}

/* Returns the lanes from top to bottom, as {name, role, job, processes}. The slots of one client
 * ("client1.7") share a lane. The lab has none. */
function lanesOf(run, showsClients) {
  const lanes = new Map();
  run.processes.forEach((process, number) => {
    const isClient = process.role === "client";
    if (process.role === "lab" || (isClient && !showsClients)) return;
    const name = isClient ? process.name.replace(/\.\d+$/, "") : process.name;
    const key = `${process.role} ${name}`;
    if (!lanes.has(key)) lanes.set(key, { name, role: process.role, job: process.job, processes: [] });
    lanes.get(key).processes.push(number);
  });
  /* This is the order in which a command travels. */
  const ranks = { client: 0, proposer: 1, acceptor: 2, replica: 3, coordinator: 4, listener: 5 };
  const rank = ({ role, job }) => ranks[["proposer", "acceptor", "listener"].includes(job) ? job : role];
  const compareNames = new Intl.Collator("en", { numeric: true }).compare;
  return [...lanes.values()].sort((a, b) => rank(a) - rank(b) || compareNames(a.name, b.name));
}

class Sheet {
  constructor(canvas, run, view) {
    Object.assign(this, { canvas, run, view });
    this.layOut();
  }

  /* ---- positions ---- */

  layOut() {
    this.path = this.view.pathOf(this.run);
    this.lanes = lanesOf(this.run, this.view.showsClients);
    if (this.path !== undefined && this.view.isNearPaths()) {
      this.lanes = this.lanes.filter((lane) => !isBystander(lane, this.path));
    }
    const room = clamp(ALL_LANES_MIN, ALL_LANES_MAX, this.freeHeight() - STRIP_HEIGHT - AXIS_HEIGHT - RIM);
    this.laneHeight = clamp(LANE_HEIGHT_MIN, LANE_HEIGHT_MAX, room / Math.max(1, this.lanes.length));
    this.laneOf = []; /* indexed by process */
    this.lanes.forEach((lane, index) => {
      lane.y = STRIP_HEIGHT + this.laneHeight * (index + 0.55);
      for (const process of lane.processes) this.laneOf[process] = index;
    });
    this.nameWidth = Math.max(0, ...this.lanes.map((lane) => widthOfName(lane.name)));
    this.height = STRIP_HEIGHT + this.laneHeight * this.lanes.length + RIM + AXIS_HEIGHT;
  }

  /* The height at which the diagram, its story and its legend fit on the first screen. With two runs, only
   * the story's sentence must fit. */
  freeHeight() {
    const frame = this.canvas.parentElement;
    const panel = frame.closest(".panel");
    const top = Math.min(TOP_MAX, frame.getBoundingClientRect().top + window.scrollY);
    const selector = panel.matches(":only-child") ? ".story" : ".story p";
    const stories = [...(panel.parentElement?.querySelectorAll(selector) ?? [])];
    const storyHeight = Math.max(0, ...stories.map((story) => story.offsetHeight));
    const legendHeight = this.path === undefined ? 0 : LEGEND_HEIGHT; /* a proof's story needs that room */
    return window.innerHeight - top - storyHeight - legendHeight - 3 * RIM;
  }

  /* The time axis runs from `left` to `right`. */
  get right() {
    return this.left + this.width;
  }

  isInView(x) {
    return x >= this.left && x <= this.right;
  }

  xOf(time) {
    return this.left + this.scale.xOf(time - this.run.origin);
  }

  timeAt(x) {
    return this.scale.timeAt(x - this.left) + this.run.origin;
  }

  /* Returns null for a process without a lane. */
  yOf(process) {
    const lane = this.laneOf[process];
    return lane === undefined ? null : this.lanes[lane].y;
  }

  /* ---- the whole diagram ---- */

  /* Returns the counts of what it drew. */
  draw() {
    const fullWidth = this.canvas.parentElement.clientWidth;
    this.paper = paperOf(this.canvas, fullWidth, this.height);
    this.palette = readPalette();
    this.left = this.view.margin(); /* the same for all runs, so their axes line up */
    this.width = Math.max(50, fullWidth - this.left - 12);
    this.scale = this.view.scale(this.run, this.width);
    this.drawn = { ...Object.fromEntries(COUNTED.map((name) => [name, 0])), ticks: [], rings: [], texts: [] };
    this.signs = new Set(); /* the entries of the legend that this drawing needs */
    this.marks = []; /* {x, y, block, i} for each event that the reader can point at */
    this.lastLabelX = new Map(); /* the position of the last "leads" label on each line */

    this.paper.fillStyle = this.palette.surface;
    this.paper.fillRect(0, 0, fullWidth, this.height);
    this.drawNetwork();
    this.drawAxis();
    this.drawLanes();
    this.drawCriticalSections();
    this.within(this.left - 6, 0, this.width + 12, this.height, () => {
      this.drawEvents();
      this.drawPauses();
      this.drawBrokerOutages();
    });
    return this.drawn;
  }

  /* ---- pens ---- */

  /* Clips the drawing to a rectangle. */
  within(x, y, width, height, draw) {
    this.paper.save();
    this.paper.beginPath();
    this.paper.rect(x, y, width, height);
    this.paper.clip();
    draw();
    this.paper.restore();
  }

  setPen(colour, width, dash = []) {
    this.paper.strokeStyle = colour;
    this.paper.lineWidth = width;
    this.paper.setLineDash(dash);
  }

  segment(x1, y1, x2, y2) {
    this.paper.beginPath();
    this.paper.moveTo(x1, y1);
    this.paper.lineTo(x2, y2);
    this.paper.stroke();
  }

  cross(x, y, radius) {
    this.segment(x - radius, y - radius, x + radius, y + radius);
    this.segment(x - radius, y + radius, x + radius, y - radius);
  }

  /* A halo keeps the text readable over arrows. */
  text(text, x, y, colour, { font = FONTS.normal, align = "left", maxWidth, hasHalo = false }) {
    this.paper.fillStyle = colour;
    this.paper.font = font;
    this.paper.textAlign = align;
    this.paper.textBaseline = "middle";
    if (hasHalo) {
      this.setPen(this.palette.surface, 4);
      this.paper.lineJoin = "round";
      this.paper.strokeText(isolated(text), x, y, maxWidth);
    }
    this.paper.fillText(isolated(text), x, y, maxWidth);
  }

  caption(text, x, y, colour) {
    this.text(text, x, y, colour, { font: FONTS.caption, align: "center" });
  }

  /* ---- the time axis ---- */

  /* The time between two ticks: 1, 2 or 5 times a power of ten. */
  tickStep() {
    const tickCount = Math.max(this.width / TICK_DISTANCE, 3.5);
    const wanted = Math.max(1, (this.view.to - this.view.from) / tickCount);
    const power = 10 ** Math.floor(Math.log10(wanted));
    return power * [1, 2, 5, 10].find((factor) => factor * power >= wanted);
  }

  drawAxis() {
    const step = this.tickStep();
    const bottom = this.height - AXIS_HEIGHT;
    for (const { from, to } of this.scale.stretches) {
      const x1 = this.left + Math.max(0, this.scale.xOf(from));
      const top = this.path === undefined ? STRIP_HEIGHT : bottom - RIM; /* a path has too many for bands */
      this.drawStretch(x1, this.left + this.scale.xOf(to), top, bottom);
    }
    let previousX = -Infinity;
    for (let n = Math.ceil(this.view.from / step); n * step <= this.view.to; n++) {
      const time = n * step || 0; /* -0 would be printed with its sign */
      const x = this.left + this.scale.xOf(time);
      if (x - previousX < TICK_DISTANCE_MIN) continue;
      previousX = x;
      this.setPen(this.palette.line, 1);
      this.segment(Math.round(x) + 0.5, STRIP_HEIGHT, Math.round(x) + 0.5, bottom);
      const isAtEdge = x > this.right - 30;
      const label = formatTime(time, step);
      this.text(label, x, bottom + 14, this.palette.muted, { align: isAtEdge ? "right" : "center" });
      this.drawn.ticks.push(label);
    }
  }

  /* A band with a zigzag at its foot, the usual sign for a broken axis. */
  drawStretch(x1, x2, top, bottom) {
    this.signs.add("stretch");
    this.paper.fillStyle = this.palette.raised;
    this.paper.fillRect(x1, top, x2 - x1, bottom - top);
    this.setPen(this.palette.muted, 1);
    this.paper.beginPath();
    const strokes = 2 * clamp(1, 10, Math.round((x2 - x1) / 10));
    const step = (x2 - x1) / strokes;
    for (let k = 0; k <= strokes; k++) this.paper.lineTo(x1 + k * step, bottom - 4 * (k % 2));
    this.paper.stroke();
  }

  /* ---- processes ---- */

  drawLanes() {
    for (const lane of this.lanes) {
      const isClient = lane.role === "client";
      const colour = isClient ? this.palette.muted : this.palette.text;
      const font = isClient ? FONTS.clientName : FONTS.name;
      this.text(lane.name, 10, lane.y, colour, { font, maxWidth: NAME_WIDTH_MAX });
      this.within(this.left, 0, this.width, this.height, () => {
        if (isClient) {
          this.setPen(this.palette.faint, 1, [2, 3]);
          this.segment(this.left, lane.y, this.right, lane.y);
        }
        for (const process of lane.processes) this.drawLives(this.run.processes[process].lives, lane.y);
      });
    }
    this.paper.setLineDash([]);
  }

  /* Draws a line from each start of a process to its stop or crash. */
  drawLives(lives, y) {
    lives.forEach((life, index) => {
      const end = life.crashed ?? life.last;
      this.setPen(this.palette.muted, 2);
      this.segment(this.xOf(life.start), y, this.xOf(end), y);
      const nextLife = lives[index + 1];
      if (life.crashed !== undefined || nextLife !== undefined) this.drawDowntime(life, end, nextLife, y);
    });
  }

  drawDowntime(life, end, nextLife, y) {
    const hasCrashed = life.crashed !== undefined;
    const x1 = this.xOf(end);
    const x2 = nextLife === undefined ? this.right : this.xOf(nextLife.start);
    this.setPen(this.palette.bad, 1.5, [2, 5]);
    this.segment(x1, y, x2, y);
    this.paper.setLineDash([]);
    if (hasCrashed && x1 < this.right && x2 > this.left) this.signs.add("crash");
    if (hasCrashed && x2 - x1 > 60) {
      const middle = (Math.max(x1, this.left) + Math.min(x2, this.right)) / 2;
      this.caption(word("down"), middle, y - 10, this.palette.bad);
    }
    if (hasCrashed && this.isInView(x1)) {
      this.setPen(this.palette.bad, 3);
      this.cross(x1, y, 7);
      this.caption(word(life.killed ? "killed" : "crashed"), x1, y - 17, this.palette.bad);
      this.drawn.crashes++;
    }
    if (nextLife !== undefined && this.isInView(x2)) {
      this.setPen(this.palette.bad, 2);
      this.segment(x2, y - 8, x2, y + 8);
      this.drawn.restarts++;
    }
  }

  drawCriticalSections() {
    for (const { process, from, to } of this.run.sections) {
      const y = this.yOf(process);
      const x1 = Math.max(this.left, this.xOf(from));
      const x2 = to === undefined ? this.right : Math.min(this.right, this.xOf(to));
      if (y !== null && x2 > x1) this.drawCriticalSection(x1, x2, y);
    }
  }

  drawCriticalSection(x1, x2, y) {
    this.paper.fillStyle = this.palette.third;
    this.paper.globalAlpha = 0.35;
    this.paper.fillRect(x1, y - 8, x2 - x1, 16);
    this.paper.globalAlpha = 1;
    if (x2 - x1 > 150) this.caption(word("l_section"), (x1 + x2) / 2, y - 17, this.palette.third);
    this.drawn.sections++;
    this.signs.add("section");
  }

  /* ---- faults ---- */

  /* Draws the configured faults in the strip at the top. A partition also shades the lanes. */
  drawNetwork() {
    for (const { from, to, text, cut } of this.view.windowsOf(this.run)) {
      const x1 = Math.max(this.left, this.xOf(from));
      const x2 = Math.min(this.right, this.xOf(to));
      if (x2 <= x1) continue;
      this.paper.fillStyle = cut ? this.palette.bad : this.palette.wait;
      this.paper.globalAlpha = 0.12;
      this.paper.fillRect(x1, 2, x2 - x1, STRIP_HEIGHT - 6);
      if (cut) {
        this.paper.fillRect(x1, STRIP_HEIGHT, x2 - x1, this.height - AXIS_HEIGHT - STRIP_HEIGHT);
        this.drawn.cuts++;
        this.signs.add("cut");
      }
      this.paper.globalAlpha = 1;
      const colour = cut ? this.palette.bad : this.palette.muted;
      this.within(x1, 0, x2 - x1, STRIP_HEIGHT, () => {
        this.text(text, x1 + 6, STRIP_HEIGHT / 2 - 1, colour, { font: FONTS.small });
      });
      this.drawn.strips++;
    }
  }

  /* The position at which the lab has undone a kill or a pause, or else the right edge. */
  xOfEnd(fault) {
    const { marks, kind } = this.run;
    const undoing = fault.kind === kind.kill ? kind.restart : kind.resume;
    const end = marks.find(
      (mark) => mark.kind === undoing && mark.target === fault.target && mark.t >= fault.t,
    );
    return end === undefined ? this.right : this.xOf(end.t);
  }

  /* RabbitMQ has no lane, so its kill or pause shades all lanes. */
  drawBrokerOutages() {
    const { marks, kind } = this.run;
    const faults = marks.filter((mark) => mark.kind === kind.kill || mark.kind === kind.pause);
    for (const fault of faults.filter(({ target }) => /^broker\d*$/.test(target))) {
      const x1 = this.xOf(fault.t);
      const x2 = this.xOfEnd(fault);
      if (x2 < this.left || x1 > this.right) continue;
      const text = word(fault.kind === kind.kill ? "broker_killed" : "broker_paused", fault.target);
      this.drawBrokerOutage(Math.max(x1, this.left), Math.min(x2, this.right), text);
    }
  }

  drawBrokerOutage(x1, x2, text) {
    const bottom = this.height - AXIS_HEIGHT;
    this.paper.fillStyle = this.palette.bad;
    this.paper.globalAlpha = 0.12;
    this.paper.fillRect(x1, STRIP_HEIGHT, x2 - x1, bottom - STRIP_HEIGHT);
    this.paper.globalAlpha = 1;
    this.setPen(this.palette.bad, 2);
    this.segment(x1, STRIP_HEIGHT, x1, bottom);
    const isInLeftHalf = x1 < this.left + this.width / 2;
    const style = { font: FONTS.caption, align: isInLeftHalf ? "left" : "right" };
    this.text(text, isInLeftHalf ? x1 + 6 : x1 - 6, bottom - 8, this.palette.bad, style);
    this.drawn.outages++;
  }

  drawPauses() {
    const { marks, kind, processes } = this.run;
    for (const pause of marks.filter((mark) => mark.kind === kind.pause)) {
      const y = this.yOf(processes.findIndex((process) => process.name === pause.target));
      if (y === null) continue;
      const x1 = this.xOf(pause.t);
      const x2 = this.xOfEnd(pause);
      if (x2 < this.left || x1 > this.right) continue;
      this.drawPause(Math.max(x1, this.left), Math.min(x2, this.right), y);
    }
  }

  /* A hatched bar. */
  drawPause(x1, x2, y) {
    const height = 18;
    const top = y - height / 2;
    this.within(x1, top, x2 - x1, height, () => {
      this.paper.fillStyle = this.palette.surface;
      this.paper.fillRect(x1, top, x2 - x1, height);
      this.setPen(this.palette.pause, 1.5);
      for (let x = x1 - height; x < x2 + height; x += 7) this.segment(x, top + height, x + height, top);
    });
    this.setPen(this.palette.pause, 1);
    this.paper.strokeRect(x1, top, x2 - x1, height);
    if (x2 - x1 > 50) this.caption(word("paused"), (x1 + x2) / 2, y - 17, this.palette.pause);
    this.drawn.pauses++;
    this.signs.add("pause");
  }
}
