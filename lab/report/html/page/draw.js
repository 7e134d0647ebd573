/* Draws the visible events of a run: marks on each process's line, and an arrow for each message. If there
 * are too many, it draws their density.
 *
 * An event is given as its block and its index `i` in the block's columns (run.js). `this.focus` is the
 * result of View.focusOf (view.js). */

const DETAILED_EVENTS_MAX = 3500; /* more events than this are drawn as density */
const FAULTY_MESSAGES_MAX = 1500; /* lost and repeated messages that are drawn among density */
const INVOCATION_DISTANCE_MAX = 20000; /* events that are searched for the request of an answer */
const WAIT_WIDTH_MIN = 4; /* pixels: shorter waits are not drawn */
const HANDLING_US = 500; /* a delivery that follows its receipt this soon, as the next line, has not waited */
const BIN_WIDTH = 2; /* pixels of one bar of density */
const BADGE_DISTANCE = 18;
const LABEL_LENGTH_MAX = 18; /* characters */
const LABEL_HEIGHT = 13;
const BELOW = 16; /* from a process's line to the middle of a label */
const ABOVE = -13;
const CLEARANCE = 11; /* pixels between an arrow and the centre of a mark that it only passes */
const BENDS = [0, -0.15, 0.15, -0.3, 0.3, -0.5, 0.5]; /* see chooseBend; the straightest first */
const FULL_CIRCLE = 2 * Math.PI;

/* The mark for each kind of event. Other kinds get a tick. */
const SHAPES = {
  invoke: "send",
  send: "send",
  accept: "send",
  say: "send",
  rule_send: "send",
  receive: "receive",
  accepted: "receive",
  vote: "receive",
  hear: "receive",
  rule_receive: "receive",
  complete: "receive",
  deliver: "deliver",
  elect: "elect",
  recover: "recover",
};

function dashOf({ lost, repeated, light }) {
  if (lost) return [5, 3];
  if (repeated) return [3, 2];
  return light ? [1, 2] : [];
}

/* An arrow through another process's mark would seem to start or to end there, so it bends around it. The
 * bend moves the curve's control point sideways, by that share of the arrow's width. */
function chooseBend(x1, y1, x2, y2, marks) {
  const passed = marks.filter(({ y }) => y > Math.min(y1, y2) && y < Math.max(y1, y2));
  const distanceTo = (mark, bend) => {
    const t = (mark.y - y1) / (y2 - y1);
    const x = x1 + (x2 - x1) * (t + 2 * bend * t * (1 - t));
    const slope = ((x2 - x1) * (1 + 2 * bend * (1 - 2 * t))) / (y2 - y1);
    return Math.abs(mark.x - x) / Math.hypot(1, slope);
  };
  const clearanceOf = (bend) => Math.min(CLEARANCE, ...passed.map((mark) => distanceTo(mark, bend)));
  const clearances = BENDS.map(clearanceOf);
  return BENDS[clearances.indexOf(Math.max(...clearances))];
}

function wholeLabelOf(command) {
  const key = command.key ?? "";
  const value = (command.value ?? "").replace(/^"(.*)"$/, "$1");
  const isPost = command.type === "publish" || command.type === "message";
  const write = isPost ? `[${key}] ${value}` : `${key}=${value}`;
  return value === "" ? `${command.type} ${key}` : write;
}

function labelOf(command) {
  const text = wholeLabelOf(command);
  return text.length > LABEL_LENGTH_MAX ? `${text.slice(0, LABEL_LENGTH_MAX - 1)}…` : text;
}

/* Names the step of a followed command that an event is. Returns "" if its mark says enough. */
function stepLabelOf({ run, path, signs }, { block, i }) {
  const counter = block.b[i] > 0 ? String(block.b[i] - 1) : "";
  const kind = run.kindOf(block, i);
  switch (kind) {
    case "invoke":
      return labelOf(run.commandOf(block, i));
    case "send":
      return block.seq[i] > 0 && run.transport !== "chat" ? `#${block.seq[i]}` : "";
    case "accept":
    case "accepted":
      return kind;
    case "vote":
      return counter === "1" ? word("step_vote") : word("step_votes", counter);
    case "hold":
      return signs.has("rule") ? "" : word("step_hold"); /* such a rule may hold every command back */
    case "say":
      return `${textOf(block, block.a[i]) ?? ""} ${counter}`;
    case "hear":
      return counter;
    case "reply":
      return path?.flush?.rank === block.first + i ? word("step_flushed") : "";
    case "complete":
      return STATUS[block.a[i]] === "ok" ? "OK" : "";
    default:
      return "";
  }
}

class Drawing extends Sheet {
  drawEvents() {
    const from = this.timeAt(this.left);
    const to = this.timeAt(this.right);
    const margin = (to - from) / 2; /* an arrow or a wait may cross the view, and end outside it */
    const inView = (visit) => this.run.forEachEvent(from, to, visit);
    const nearView = (visit) => this.run.forEachEvent(from - margin, to + margin, visit);
    this.focus = this.view.focusOf(this.run);
    this.inView = this.run.countEvents(from, to);
    const isDetailed = this.inView <= DETAILED_EVENTS_MAX;

    if (isDetailed) {
      nearView((block, i) => this.drawWait(block, i));
      nearView((block, i) => this.drawArrow(block, i));
      inView((block, i) => this.drawMark(block, i));
    } else {
      this.drawDensity(from, to);
      this.drawRareEvents(from, to);
    }
    if (this.focus.follows) this.drawFollowed(from - margin, to + margin);
    if (this.focus.searching && !isDetailed) this.drawMatches(from - margin, to + margin);
    this.labels = []; /* the places that are taken: {left, right, y} */
    this.drawEvidence();
    /* An entry into a critical section has no value that a label could show. */
    if ((isDetailed || this.path !== undefined) && this.run.sections.length === 0) this.drawLabels();
  }

  /* The colour of a command that is followed or found, or null. */
  colourOf(block, i) {
    const commands = this.run.commandsOf(block, i);
    const name = commands.map((command) => this.focus.colourOf(this.run, command)).find(Boolean);
    if (name !== undefined) return this.palette[name];
    return commands.some(this.focus.matches) ? this.palette.search : null;
  }

  isFollowed(block, i) {
    return this.run.commandsOf(block, i).some((command) => this.focus.colourOf(this.run, command));
  }

  /* The legend explains only signs that are not faded. `colour` is the result of colourOf. */
  useSign(sign, colour) {
    if (colour !== null || !this.focus.dims) this.signs.add(sign);
  }

  /* ---- waits: of a command for its turn, or of a client for its answer ---- */

  drawWait(block, i) {
    const kind = this.run.kindOf(block, i);
    if (kind !== "deliver" && kind !== "complete") return;
    const y = this.yOf(block.process[i]);
    if (y === null) return;
    const isClient = kind === "complete";
    const start = this.run.find(isClient ? this.invocationOf(block, i) : block.cause[i]);
    if (start === null || start.block.process[start.i] !== block.process[i]) return;
    const isNextLine = block.line[i] === start.block.line[start.i] + 1;
    if (!isClient && isNextLine && block.t[i] - start.block.t[start.i] < HANDLING_US) return;
    const x1 = this.xOf(start.block.t[start.i]);
    const x2 = this.xOf(block.t[i]);
    if (x2 - x1 < WAIT_WIDTH_MIN || x2 < this.left || x1 > this.right) return;

    const style = isClient
      ? { colour: this.palette.operation, opacity: 0.35, radius: 5 }
      : { colour: this.palette.wait, opacity: 0.5, radius: 3.5 };
    const colour = this.colourOf(block, i);
    if (this.focus.dims) style.opacity = 0.12;
    if (colour !== null) Object.assign(style, { colour, opacity: 0.55 });
    this.paper.globalAlpha = style.opacity;
    this.paper.fillStyle = style.colour;
    this.paper.beginPath();
    this.paper.roundRect(x1, y - style.radius, x2 - x1, 2 * style.radius, style.radius);
    this.paper.fill();
    this.paper.globalAlpha = 1;
    this.drawn[isClient ? "operations" : "waits"]++;
    this.useSign(isClient ? "operation" : "wait", colour);
  }

  /* Returns the rank of the latest earlier invocation of the same command, or -1. */
  invocationOf(block, i) {
    for (let k = i - 1; k >= Math.max(0, i - INVOCATION_DISTANCE_MAX); k--) {
      const isInvocation = block.kind[k] === this.run.kind.invoke;
      if (isInvocation && block.command[k] === block.command[i]) return block.first + k;
    }
    return -1;
  }

  /* ---- messages ---- */

  /* Draws the message that causes an event. A followed one is drawn only `onTop`, after all others. */
  drawArrow(block, i, onTop = false) {
    if (!onTop && this.isFollowed(block, i)) return;
    const cause = this.run.find(block.cause[i]);
    if (cause === null) return;
    const y1 = this.yOf(cause.block.process[cause.i]);
    const y2 = this.yOf(block.process[i]);
    const kind = this.run.kindOf(block, i);
    const lost = (block.flags[i] & FLAG_LOST) !== 0;
    if (y1 === null || y2 === null) return;
    if (y1 === y2 && !lost && !kind.endsWith("receive")) return; /* a step within one process */
    if (kind === "fault" && !lost) return; /* the message itself follows */
    const x1 = this.xOf(cause.block.t[cause.i]);
    const x2 = this.xOf(block.t[i]);
    if (Math.max(x1, x2) < this.left || Math.min(x1, x2) > this.right) return;

    const repeated = (block.flags[i] & FLAG_REPEATED) !== 0;
    const light = kind === "send" || kind === "complete"; /* between a client and a node */
    const colour = this.colourOf(block, i);
    let style = { colour: this.palette.message, width: 1, opacity: light ? 0.4 : 0.5 };
    if (repeated) style = { colour: this.palette.repeated, width: 1.6, opacity: 1 };
    if (lost) style = { colour: this.palette.lost, width: 1.6, opacity: 1 };
    if (this.focus.dims) style.opacity = lost ? 0.35 : 0.1;
    if (colour !== null) style = { colour, width: 2.2, opacity: 1 };
    const isBetweenRules = kind === "rule_receive";
    if (isBetweenRules) style.width /= 2;
    const bend = onTop ? chooseBend(x1, y1, x2, y2, this.followedMarks) : 0;
    this.paper.globalAlpha = style.opacity;
    this.arrow(x1, y1, x2, y2, style.colour, style.width, { lost, repeated, light, bend });
    this.paper.globalAlpha = 1;
    this.useSign(lost ? "lost" : "message", colour);
    if (isBetweenRules) this.useSign("rule", colour);
    if (repeated) this.useSign("repeated", colour);
  }

  /* Draws one message, also in the legend. */
  arrow(x1, y1, x2, y2, colour, width, { lost, repeated, light, bend = 0 }) {
    if (lost) {
      this.lostArrow(x1, y1, x2, y2, colour, width);
      return;
    }
    if (y1 === y2) {
      this.bow(x1, x2, y1, colour, width, dashOf({ repeated }));
    } else {
      this.crossingArrow(x1, y1, x2, y2, colour, width, { dash: dashOf({ repeated, light }), bend });
    }
    if (repeated) this.drawn.repeated++;
  }

  crossingArrow(x1, y1, x2, y2, colour, width, { dash, bend }) {
    const controlX = x1 + (x2 - x1) * (0.5 + bend);
    const controlY = (y1 + y2) / 2;
    const length = Math.hypot(x2 - controlX, y2 - controlY);
    const dx = (x2 - controlX) / length;
    const dy = (y2 - controlY) / length;
    const endX = x2 - dx * 4; /* it stops before the event's mark */
    const endY = y2 - dy * 4;
    this.setPen(colour, width, dash);
    this.paper.beginPath();
    this.paper.moveTo(x1, y1);
    this.paper.quadraticCurveTo(controlX, controlY, endX, endY);
    this.paper.stroke();
    this.paper.setLineDash([]);

    const head = 4 + width;
    this.paper.fillStyle = colour;
    this.paper.beginPath();
    this.paper.moveTo(endX + dx * 2, endY + dy * 2);
    this.paper.lineTo(endX - dx * head - dy * head * 0.5, endY - dy * head + dx * head * 0.5);
    this.paper.lineTo(endX - dx * head + dy * head * 0.5, endY - dy * head - dx * head * 0.5);
    this.paper.fill();
    this.drawn.arrows++;
  }

  /* A message to the sender itself leaves the line and comes back to it. */
  bow(x1, x2, y, colour, width, dash) {
    if (x2 - x1 < 8) return;
    const top = y - Math.min(this.laneHeight * 0.42, 8 + (x2 - x1) / 6);
    this.setPen(colour, width, dash);
    this.paper.beginPath();
    this.paper.moveTo(x1, y);
    this.paper.quadraticCurveTo((x1 + x2) / 2, 2 * top - y, x2, y);
    this.paper.stroke();
    this.paper.setLineDash([]);
    this.drawn.arrows++;
  }

  /* A lost message ends in a cross, before its receiver. One to the sender itself ends above the line. */
  lostArrow(x1, y1, x2, y2, colour, width) {
    const end =
      y1 === y2
        ? { x: x1 + 0.12 * this.laneHeight, y: y1 - 0.27 * this.laneHeight }
        : { x: x1 + 0.72 * (x2 - x1), y: y1 + 0.72 * (y2 - y1) };
    this.setPen(colour, width, dashOf({ lost: true }));
    this.segment(x1, y1, end.x, end.y);
    this.setPen(colour, width + 1);
    this.cross(end.x, end.y, 5);
    this.drawn.crosses++;
  }

  /* ---- marks ---- */

  /* As in drawArrow, the mark of a followed command or of the evidence is drawn only `onTop`. */
  drawMark(block, i, onTop = false) {
    if (!onTop && (this.isFollowed(block, i) || this.focus.evidence.includes(block.first + i))) return;
    const y = this.yOf(block.process[i]);
    if (y === null) return;
    const kind = this.run.kindOf(block, i);
    if (!onTop && (kind === "say" || kind === "hear")) return; /* only shown in focus */
    const x = this.xOf(block.t[i]);
    const colour = this.colourOf(block, i);
    this.marks.push({ x, y, block, i });
    this.drawn.marks++;
    this.paper.globalAlpha = colour === null && this.focus.dims ? 0.25 : 1;
    this.shape(SHAPES[kind], x, y, colour);
    if (this.isInView(x)) this.useSign(SHAPES[kind], colour);
    this.paper.globalAlpha = 1;
  }

  /* Draws one of the SHAPES, also in the legend. `colour` is null for the shape's own colour. */
  shape(kind, x, y, colour) {
    const { paper, palette } = this;
    const size = colour === null ? 4 : 5.5;
    paper.beginPath();
    if (kind === "deliver") {
      this.diamond(x, y, size * 1.45, colour ?? palette.deliver); /* it covers the circle of its receipt */
    } else if (kind === "send") {
      paper.fillStyle = colour ?? palette.send;
      paper.arc(x, y, size, 0, FULL_CIRCLE);
      paper.fill();
    } else if (kind === "receive") {
      paper.arc(x, y, size - 0.8, 0, FULL_CIRCLE);
      this.outline(colour ?? palette.message);
    } else if (kind === "elect") {
      this.star(x, y, palette.send);
      this.labelElection(x, y);
      this.drawn.elected++;
    } else if (kind === "recover") {
      paper.rect(x - 4, y - 4, 8, 8);
      this.outline(palette.send);
      this.drawn.recovered++;
    } else {
      this.setPen(palette.muted, 1);
      this.segment(x, y - 4, x, y + 4);
    }
  }

  /* Draws the current path as a hollow shape. */
  outline(colour) {
    this.paper.fillStyle = this.palette.surface;
    this.paper.fill();
    this.setPen(colour, 1.5);
    this.paper.stroke();
  }

  diamond(x, y, radius, colour) {
    this.paper.fillStyle = colour;
    this.paper.moveTo(x, y - radius);
    this.paper.lineTo(x + radius, y);
    this.paper.lineTo(x, y + radius);
    this.paper.lineTo(x - radius, y);
    this.paper.fill();
  }

  star(x, y, colour) {
    this.paper.fillStyle = colour;
    for (let corner = 0; corner < 10; corner++) {
      const radius = corner % 2 === 0 ? 9 : 4;
      const angle = (corner * Math.PI) / 5;
      this.paper.lineTo(x + radius * Math.sin(angle), y - radius * Math.cos(angle));
    }
    this.paper.fill();
  }

  /* Neighbouring elections share one label. */
  labelElection(x, y) {
    if (this.lastLabelX.has(y) && Math.abs(x - this.lastLabelX.get(y)) < 46) return;
    this.caption(word("elected"), x, y - 17, this.palette.send);
    this.lastLabelX.set(y, x);
  }

  /* ---- density ---- */

  drawDensity(from, to) {
    this.signs.add("density");
    const rows = this.lanes.map(() => new Float64Array(Math.floor(this.width / BIN_WIDTH)));
    const areBlocksLoaded = Number.isFinite(this.inView);
    if (areBlocksLoaded) {
      this.countBins(rows, from, to);
    } else {
      this.estimateBins(rows, from, to);
    }
    const highest = Math.max(1, ...rows.map((row) => Math.max(...row)));
    this.paper.fillStyle = this.palette.message;
    this.paper.globalAlpha = 0.75;
    rows.forEach((row, lane) => {
      row.forEach((count, bin) => {
        if (count === 0) return;
        const height = 2 + ((this.laneHeight * 0.7 - 2) * Math.log1p(count)) / Math.log1p(highest);
        this.paper.fillRect(this.left + bin * BIN_WIDTH, this.lanes[lane].y - height / 2, BIN_WIDTH, height);
        this.drawn.density++;
      });
    });
    this.paper.globalAlpha = 1;
  }

  /* `rows` has the bins of each lane. */
  countBins(rows, from, to) {
    this.run.forEachEvent(from, to, (block, i) => {
      const row = rows[this.laneOf[block.process[i]]];
      if (row === undefined) return;
      const bin = Math.floor((this.xOf(block.t[i]) - this.left) / BIN_WIDTH);
      row[clamp(0, row.length - 1, bin)]++;
    });
  }

  /* Fills the bins from the overview, a coarser histogram of the whole run. */
  estimateBins(rows, from, to) {
    this.run.overview.forEach((counts, process) => {
      const row = rows[this.laneOf[process]];
      if (row === undefined) return;
      const overviewBinTime = (this.run.span + 1) / counts.length;
      const share = (to - from) / row.length / overviewBinTime;
      for (let bin = 0; bin < row.length; bin++) {
        const time = this.timeAt(this.left + (bin + 0.5) * BIN_WIDTH);
        row[bin] += (counts[Math.floor(time / overviewBinTime)] ?? 0) * share;
      }
    });
  }

  /* Lost and repeated messages, elections and recoveries stay visible among many other events. */
  drawRareEvents(from, to) {
    const { elect, recover } = this.run.kind;
    let faultyMessages = 0;
    this.run.forEachEvent(from, to, (block, i) => {
      if (block.flags[i] !== 0 && faultyMessages < FAULTY_MESSAGES_MAX) {
        faultyMessages++;
        this.drawArrow(block, i);
      }
      if (block.kind[i] === elect || block.kind[i] === recover) this.drawMark(block, i);
    });
  }

  /* ---- the focus, on top of all other events ---- */

  drawFollowed(from, to) {
    const followed = [];
    this.run.forEachEvent(from, to, (block, i) => {
      if (this.isFollowed(block, i)) followed.push({ block, i });
    });
    this.followedMarks = followed
      .filter(({ block, i }) => this.run.kindOf(block, i) in SHAPES)
      .map(({ block, i }) => ({ x: this.xOf(block.t[i]), y: this.yOf(block.process[i]) }));
    for (const { block, i } of followed) this.drawArrow(block, i, true);
    for (const { block, i } of followed) this.drawMark(block, i, true);
    this.drawn.followed += followed.length;
  }

  drawMatches(from, to) {
    this.run.forEachEvent(from, to, (block, i) => {
      const command = this.run.commandOf(block, i);
      if (command !== null && this.focus.matches(command)) this.drawMark(block, i);
    });
  }

  /* The lab has no line, so its kill or restart belongs on the line of its target. */
  yOfTarget(rank) {
    const target = this.run.marks.find(({ event }) => event === rank)?.target;
    return this.yOf(this.run.processes.findIndex(({ name }) => name === target));
  }

  /* Rings and numbers the events of the counterexample. */
  drawEvidence() {
    const badges = [];
    this.focus.evidence.forEach((rank, index) => {
      const event = this.run.find(rank);
      if (event === null) return;
      const { block, i } = event;
      const ownY = this.yOf(block.process[i]);
      const y = ownY ?? this.yOfTarget(rank);
      if (y === null) return;
      const x = this.xOf(block.t[i]);
      if (!this.isFollowed(block, i)) this.drawMark(block, i, true);
      this.setPen(this.palette.bad, 2);
      this.paper.beginPath();
      this.paper.arc(x, y, 10, 0, FULL_CIRCLE);
      this.paper.stroke();
      /* Above a kill is the word "killed", so its number goes below the line. */
      badges.push({ number: index + 1, x, y: ownY === null ? y + 19 : y - 19 });
      this.signs.add("evidence");
      this.drawn.highlighted++;
      this.drawn.rings.push([x, y]);
    });
    separateBadges(badges);
    for (const { number, x, y } of badges) {
      this.paper.fillStyle = this.palette.bad;
      this.paper.beginPath();
      this.paper.arc(x, y, 8, 0, FULL_CIRCLE);
      this.paper.fill();
      this.caption(String(number), x, y + 0.5, this.palette.surface);
      this.labels.push({ left: x - 4, right: x + 4, y });
    }
  }

  /* ---- labels ---- */

  /* The labels that are drawn first get the room: the steps of a single path, or else the deliveries. */
  drawLabels() {
    const deliveries = this.marks.filter(({ block, i }) => this.run.kindOf(block, i) === "deliver");
    const isEvidence = ({ block, i }) => this.focus.evidence.includes(block.first + i);
    const isInFocus = ({ block, i }) => this.colourOf(block, i) !== null;
    const label = (mark, font) => {
      const offsets = isInFocus(mark) ? [BELOW, ABOVE, BELOW + LABEL_HEIGHT] : [BELOW];
      this.drawLabel(mark, labelOf(this.run.commandOf(mark.block, mark.i)), font, offsets);
    };
    const isSinglePath = this.path?.followed.length === 1;
    const labelsOthers = this.laneHeight >= 34 || this.path !== undefined;
    const haveRoom = deliveries.length * 40 < this.width * this.lanes.length;

    if (isSinglePath) this.drawStepLabels();
    for (const mark of deliveries.filter(isEvidence)) label(mark, FONTS.strong);
    for (const mark of deliveries.filter((each) => labelsOthers && !isEvidence(each))) {
      const isInTitle = isSinglePath && this.isFollowed(mark.block, mark.i);
      if (this.focus.dims ? isInFocus(mark) && !isInTitle : haveRoom) label(mark, FONTS.small);
    }
    if (!isSinglePath) this.drawStepLabels();
  }

  /* Among several followed commands, the messages of a protocol would need more room than there is. */
  drawStepLabels() {
    const isCrowded = (this.path ?? this.view.proof)?.followed.length > 1;
    for (const mark of this.marks.filter(({ block, i }) => this.isFollowed(block, i))) {
      if (isCrowded && this.run.commandOf(mark.block, mark.i) === null) continue;
      this.drawLabel(mark, stepLabelOf(this, mark), FONTS.normal, this.sidesOf(mark));
    }
  }

  /* A label prefers the side of the line on which it does not cover the head of an arrow. */
  sidesOf({ block, i, y }) {
    const cause = this.run.find(block.cause[i]);
    const senderY = cause === null ? null : this.yOf(cause.block.process[cause.i]);
    return senderY !== null && senderY < y ? [BELOW, ABOVE] : [ABOVE, BELOW];
  }

  /* Takes the first of the vertical `offsets` at which the label covers no other, or leaves the label out. */
  drawLabel(mark, text, font, offsets) {
    if (text === "" || !this.isInView(mark.x)) return;
    this.paper.font = font;
    const half = this.paper.measureText(text).width / 2;
    const isHold = this.run.kindOf(mark.block, mark.i) === "hold"; /* deliveries follow it closely */
    const x = clamp(this.left + half, this.right - half, isHold ? mark.x - half : mark.x);
    const neighbours = this.labels.filter(({ left, right }) => x - half < right + 4 && x + half > left - 4);
    const isFree = (y) => neighbours.every((label) => Math.abs(label.y - y) >= LABEL_HEIGHT - 1);
    const y = offsets.map((offset) => mark.y + offset).find(isFree);
    if (y === undefined) return;

    this.labels.push({ left: x - half, right: x + half, y });
    const colour = this.colourOf(mark.block, mark.i) ?? this.palette.muted;
    this.text(text, x, y, colour, { font, align: "center", hasHalo: true });
    this.drawn.labels++;
    this.drawn.texts.push(text);
  }
}

/* Sorts the numbers of the evidence, and moves overlapping ones apart. */
function separateBadges(badges) {
  badges.sort((a, b) => a.y - b.y || a.x - b.x);
  badges.forEach((badge, index) => {
    const previous = badges[index - 1];
    if (previous?.y !== badge.y || badge.x - previous.x >= BADGE_DISTANCE) return;
    const isPreviousFirstInLane = badges[index - 2]?.y !== badge.y;
    if (isPreviousFirstInLane) previous.x = (previous.x + badge.x - BADGE_DISTANCE) / 2;
    badge.x = previous.x + BADGE_DISTANCE;
  });
}
