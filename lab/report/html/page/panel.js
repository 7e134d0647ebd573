/* The panel of one run: its diagram and overview, the story, the legend, and the log line of a mark. */

const OVERVIEW_HEIGHT = 44;
const PADDING = 8; /* pixels at the sides of the overview, and around the tooltip */
const REACH = 14; /* pixels between the pointer and a mark */

/* The processes that a part counts instead of nodes. */
const JOBS = { paxos: ["proposer", "acceptor", "learner"], chat: ["server", "listener"] };

class Panel {
  constructor(view, run, verdicts) {
    this.view = view;
    this.run = run;
    this.canvas = make("canvas", { tabIndex: 0, className: "diagram", role: "img" });
    this.canvas.setAttribute("aria-label", `${word("diagram")}: ${run.name}`);
    this.overview = make("canvas", { className: "small" });
    this.tip = make("div", { className: "tip", hidden: true });
    this.story = make("div", { className: "story" });
    this.legend = make("div", { className: "legend" });
    this.pinned = make("div", { className: "pinned", hidden: true });
    this.note = make("p", { className: "note" });
    this.element = make(
      "article",
      { className: "panel" },
      make("h3", {}, logText(run.name), " ", make("small", {}, this.describeSize())),
      verdicts,
      make(
        "div",
        {},
        make("div", { className: "frame" }, this.canvas, this.tip),
        this.story,
        this.legend,
        this.note,
        make("div", { className: "frame" }, this.overview),
        this.pinned,
      ),
    );
    this.drawing = new Drawing(this.canvas, run, view);
    this.controls = new Controls(this);
    this.overview.addEventListener("pointerdown", (event) => this.centreOnPointer(event));
    this.overview.addEventListener("pointermove", (event) => {
      if (event.buttons === 1) this.centreOnPointer(event);
    });
    this.showStory();
  }

  describeSize() {
    const { run } = this;
    const countOf = (job) => run.processes.filter((process) => process.job === job).length;
    const jobs = (JOBS[run.transport] ?? []).map((job) => [job, countOf(job)]);
    const members = jobs.length > 0 ? jobs.filter(([, count]) => count > 0) : [["nodes", run.nodes]];
    const figures = [...members, ...["commands", "deliveries", "events"].map((name) => [name, run[name]])];
    return figures.map(([name, count]) => word(name, formatNumber(count))).join(" · ");
  }

  draw() {
    this.drawing.layOut();
    this.drawn = this.drawing.draw();
    this.legend.replaceChildren(...legendEntries(this.drawing.signs));
    this.note.textContent = this.describeDensity();
    this.drawOverview();
  }

  /* A sentence with the number of events in view, if they are too many to draw one by one. */
  describeDensity() {
    const count = this.drawing.inView;
    if (count <= DETAILED_EVENTS_MAX) return "";
    return word("window", formatNumber(Number.isFinite(count) ? count : this.estimateEventsInView()));
  }

  /* The start and the end of the view, in this run's time. */
  timesInView() {
    return [this.view.from + this.run.origin, this.view.to + this.run.origin];
  }

  estimateEventsInView() {
    const [from, to] = this.timesInView();
    let sum = 0;
    for (const counts of this.run.overview) {
      const binLength = (this.run.span + 1) / counts.length;
      counts.forEach((count, bin) => {
        const isInView = (bin + 1) * binLength >= from && bin * binLength <= to;
        if (isInView) sum += count;
      });
    }
    return sum;
  }

  /* ---- the overview: a histogram of the whole run ---- */

  overviewX(time) {
    const share = time / Math.max(1, this.run.span);
    return PADDING + share * (this.overview.clientWidth - 2 * PADDING);
  }

  drawOverview() {
    const width = this.overview.parentElement.clientWidth;
    const paper = paperOf(this.overview, width, OVERVIEW_HEIGHT);
    const palette = readPalette();
    this.drawHistogram(paper, palette, width);
    this.drawFailures(paper, palette);
    this.drawViewFrame(paper, palette);
  }

  drawHistogram(paper, palette, width) {
    const sums = [];
    for (const counts of this.run.overview) {
      counts.forEach((count, bin) => (sums[bin] = (sums[bin] ?? 0) + count));
    }
    const highest = Math.max(1, ...sums);
    const barWidth = Math.max(1, width / sums.length);
    paper.fillStyle = palette.message;
    paper.globalAlpha = 0.6;
    sums.forEach((sum, bin) => {
      const x = this.overviewX((bin / sums.length) * this.run.span);
      const height = (sum / highest) * (OVERVIEW_HEIGHT - 16);
      paper.fillRect(x, OVERVIEW_HEIGHT - 6 - height, barWidth, height);
    });
    paper.globalAlpha = 1;
  }

  /* Marks the evidence of each violation, and each kill. */
  drawFailures(paper, palette) {
    const violations = this.run.verdicts.filter((verdict) => verdict.outcome === "violated");
    const kills = this.run.marks.filter((mark) => mark.kind === this.run.kind.kill);
    paper.fillStyle = palette.bad;
    for (const evidence of violations.flatMap((verdict) => verdict.evidence)) {
      paper.fillRect(this.overviewX(evidence.t) - 0.75, 2, 1.5, 6);
    }
    for (const kill of kills) paper.fillText("✕", this.overviewX(kill.t) - 4, 9);
  }

  drawViewFrame(paper, palette) {
    const [left, right] = this.timesInView().map((time) => this.overviewX(time));
    const frame = [left, 1, Math.max(2, right - left), OVERVIEW_HEIGHT - 2];
    paper.fillStyle = palette.send;
    paper.globalAlpha = 0.15;
    paper.fillRect(...frame);
    paper.globalAlpha = 1;
    paper.strokeStyle = palette.send;
    paper.strokeRect(...frame);
  }

  centreOnPointer(event) {
    const share = (event.offsetX - PADDING) / Math.max(1, this.overview.clientWidth - 2 * PADDING);
    const time = share * this.run.span - this.run.origin;
    const half = (this.view.to - this.view.from) / 2;
    this.view.show(time - half, time + half);
  }

  /* ---- the mark under the pointer ---- */

  /* Among overlapping marks, prefers deliveries, then sends. Returns null if none is within reach. */
  nearestMark(x, y) {
    const { deliver, send, invoke, receive } = this.run.kind;
    const preference = { [deliver]: 60, [send]: 40, [invoke]: 40, [receive]: 20 };
    let nearest = null;
    let lowestScore = REACH ** 2;
    for (const mark of this.drawing.marks) {
      const squaredDistance = (mark.x - x) ** 2 + (mark.y - y) ** 2;
      const score = squaredDistance - (preference[mark.block.kind[mark.i]] ?? 0);
      if (squaredDistance < REACH ** 2 && score < lowestScore) {
        nearest = mark;
        lowestScore = score;
      }
    }
    return nearest;
  }

  /* The event of a mark, as the view needs it to point at the event or to pin it. */
  eventOf({ block, i }) {
    const commands = this.run.commandsOf(block, i);
    const command = commands.length === 1 ? commands[0] : null;
    const file = isolated(this.run.files[block.file[i]] ?? "");
    const where = word("line_of", file, formatNumber(block.line[i]));
    const when = word("after_start", formatTime(block.t[i] - this.run.origin));
    return {
      run: this.run,
      rank: block.first + i,
      command,
      line: this.run.line(block, i),
      title: `${where} · ${when}`,
    };
  }

  hover(x, y) {
    const mark = this.nearestMark(x, y);
    this.canvas.style.cursor = mark === null ? "grab" : "pointer";
    if (mark === null) {
      this.hideTip();
      this.view.point(null);
      return;
    }
    const event = this.eventOf(mark);
    this.view.point(event);
    this.tip.replaceChildren(...drawLogLine(event));
    this.tip.hidden = false;
    const rightmost = Math.max(PADDING, this.canvas.clientWidth - this.tip.offsetWidth - PADDING);
    this.tip.style.left = `${clamp(PADDING, rightmost, mark.x - this.tip.offsetWidth / 2)}px`;
    this.tip.style.top = `${mark.y + 2 * PADDING}px`;
  }

  hideTip() {
    this.tip.hidden = true;
  }

  pinAt(x, y) {
    const mark = this.nearestMark(x, y);
    this.view.pin(mark === null ? null : this.eventOf(mark));
  }

  showPinned() {
    const event = this.view.pinned;
    this.pinned.hidden = event?.run !== this.run;
    if (this.pinned.hidden) return;
    const close = button({ className: "plain", title: word("close") }, () => this.view.pin(null), "✕");
    this.pinned.replaceChildren(make("strong", {}, word("pinned")), " ", close, ...drawLogLine(event));
  }

  /* ---- the story: the path or the counterexample in words ---- */

  drawEvidence({ file, line, text, t }) {
    const where = make("span", { className: "where" }, `${isolated(this.run.files[file] ?? "")}:${line}`);
    const code = make("code", { title: text }, logText(shortenLogLine(text, this.run.timestamp(t))));
    return make("li", {}, make("div", { className: "proof" }, where, code));
  }

  showStory() {
    const path = this.view.pathOf(this.run);
    const verdict = this.view.verdictOf(this.run);
    const paragraph = (title, text) => make("p", {}, make("strong", {}, title), ". ", logText(text));
    const parts = [];
    if (path !== undefined) {
      parts.push(paragraph(path.title, path.sentences.join(" ")));
    } else if (verdict !== undefined) {
      parts.push(paragraph(word("counterexample_of", verdict.title), verdict.story));
    }
    if (verdict !== undefined) {
      parts.push(make("ol", {}, ...verdict.evidence.map((evidence) => this.drawEvidence(evidence))));
    }
    this.story.replaceChildren(...parts);
    this.story.hidden = parts.length === 0;
    this.story.classList.toggle("violation", verdict !== undefined);

    const followed = this.view.followedIn(this.run);
    if (followed.length > 0) colourSequence(this.run, followed);
  }
}

/* ---- log lines ---- */

const SHOWN_FIELDS = "fault delay_ms target status seq epoch ordem_local installed_seq latency_us".split(" ");

function commandOfRecord(record) {
  if (record.command_type === undefined) return "";
  const command = `${record.command_type} ${record.key ?? ""}`;
  return record.value === undefined ? command : `${command}=${JSON.stringify(record.value)}`;
}

/* Shortens a JSON log line. Other lines stay unchanged. A line's own time may be in any format. */
function shortenLogLine(line, timestamp) {
  try {
    const record = JSON.parse(line.slice(line.indexOf("{")));
    if (record.node === undefined || record.event === undefined) return line;
    const time = timestamp.slice("2000-01-01T".length, "2000-01-01T00:00:00.000000".length);
    const names = SHOWN_FIELDS.filter((name) => record[name] !== undefined);
    const fields = names.map((name) => `${name}=${record[name]}`);
    const parts = [time, record.node, record.event, commandOfRecord(record), ...fields];
    return parts.filter((part) => part !== "").join("  ");
  } catch {
    return line;
  }
}

function drawLogLine({ title, line }) {
  const note = line.rebuilt ? ` · ${word("rebuilt")}` : "";
  return [make("div", { className: "where" }, title, note), make("code", {}, logText(line.text))];
}
