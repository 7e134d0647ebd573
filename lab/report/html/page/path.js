/* Finds what a diagram opens on: a staged race or partition, a counterexample, or the path of one write. */

/**
 * @typedef {{number: number, type: string, key: ?string, value: ?string}} Command
 * @typedef {{kind: string, process: number, t: number, rank: number, cause: number, write: Write}} Step
 * @typedef {{command: Command, steps: Step[]}} Write
 * @typedef {{name: string, outcome: string, evidence: {event: number, is_reorder: boolean}[]}} Verdict
 */

const CANDIDATE_WRITES = 60; /* the first ones of a run */

/* The page opens with a counterexample to one of these guarantees, the most instructive first. */
const PREFERRED_GUARANTEES = [
  "total_order",
  "convergence",
  "linearizable_reads",
  "causal_order",
  "fifo",
  "gap_free_seq",
  "delivery",
  "one_primary",
];

/**
 * Returns undefined if none has a counterexample. After --reorder, the violation of FIFO comes first.
 * @param {Verdict[]} verdicts
 */
function mostInstructiveVerdict(verdicts) {
  const violated = verdicts.filter(hasCounterexample);
  const named = (name) => violated.find((verdict) => verdict.name === name);
  if (named("fifo")?.evidence.some((line) => line.is_reorder)) return named("fifo");
  return PREFERRED_GUARANTEES.map(named).find(Boolean) ?? violated[0];
}

/**
 * Returns the commands that these blocks mention, each with its steps in the order of time.
 * @param {Run} run
 * @param {object[]} blocks
 */
function writesIn(run, blocks) {
  const writes = new Map();
  for (const block of blocks) {
    for (let i = 0; i < block.count; i++) {
      const kind = run.kindOf(block, i);
      if (kind === "fault" && (block.flags[i] & FLAG_LOST) === 0) continue;
      const rank = block.first + i;
      const step = { kind, rank, process: block.process[i], t: block.t[i], cause: block.cause[i] };
      for (const command of run.commandsOf(block, i)) {
        if (!writes.has(command.number)) writes.set(command.number, { command, steps: [] });
        const write = writes.get(command.number);
        write.steps.push({ ...step, write });
      }
    }
  }
  return [...writes.values()];
}

/**
 * Entries into a critical section are commands too, but they write nothing.
 * @param {Run} run
 */
async function firstWritesOf(run) {
  if (run.events === 0 || run.sections.length > 0) return [];
  const writes = writesIn(run, [await run.load(0)]).filter(({ command }) => command.value !== null);
  return writes.slice(0, CANDIDATE_WRITES);
}

/** @type {(run: Run, process: number) => string} */
const nameOf = (run, process) => isolated(run.processes[process].name);

/** @type {(write: Write, kind: string) => Step[]} */
const stepsOf = (write, kind) => write.steps.filter((step) => step.kind === kind);

/** @type {(write: Write) => number} */
const reachOf = (write) => new Set(stepsOf(write, "deliver").map(({ process }) => process)).size;

/** @type {(write: Write) => number} */
const durationOf = (write) => write.steps.at(-1).t - write.steps[0].t;

/**
 * True if two steps are one act, such as a receipt and its delivery, so that their marks may overlap.
 * @param {Step} step
 * @param {Step} next
 */
function isOneAct(step, next) {
  if (step.process !== next.process || step.write !== next.write) return false;
  if (step.kind === "invoke") return next.kind === "say";
  return step.kind !== "say" && !["say", "hear", "vote", "receive", "rule_receive"].includes(next.kind);
}

/* The steps of some writes through a run, with the words that introduce them. Times count from its origin. */
class Path {
  /**
   * @param {Run} run
   * @param {Write[]} writes
   * @param {string} title
   * @param {string[]} sentences
   */
  constructor(run, writes, title, sentences) {
    const steps = writes.flatMap((write) => write.steps).sort((a, b) => a.rank - b.rank);
    Object.assign(this, { run, title, sentences });
    if (steps.some(({ kind }) => kind === "rule_receive")) sentences.push(word("path_rule"));
    this.verdict = undefined; /* of a guarantee that a race has broken */
    this.flush = undefined; /* the step at which the chat's queued answer left */
    this.followed = writes.map(({ command }) => followedOf(run, command));
    this.processes = new Set(steps.map(({ process }) => process));
    this.from = steps[0].t - run.origin;
    this.to = steps.at(-1).t - run.origin;
    this.gaps = []; /* for TimeScale */
    steps.slice(1).forEach((next, index) => {
      const step = steps[index];
      if (next.t > step.t && !isOneAct(step, next)) {
        this.gaps.push({ from: step.t - run.origin, to: next.t - run.origin });
      }
    });
  }

  /**
   * True if the counterexample of a verdict is about these writes alone.
   * @param {Verdict} verdict
   */
  explains(verdict) {
    const isOwn = ({ event }) => {
      const found = this.run.find(event);
      const command = found && this.run.commandOf(found.block, found.i);
      return this.followed.some(({ number }) => number === command?.number);
    };
    return hasCounterexample(verdict) && verdict.evidence.every(isOwn);
  }
}

/* ---- one write ---- */

/**
 * @param {Run} run
 * @param {Write} write
 */
function pathOfWrite(run, write) {
  const sentences = [];
  const last = stepsOf(write, "deliver").at(-1);
  const receipts = stepsOf(write, "hear");
  const startsArrow = ({ rank }) => receipts.some(({ cause }) => cause === rank);
  const forwarder = receipts.find(startsArrow);
  const flush = stepsOf(write, "reply").find(startsArrow);
  if (last?.t > write.steps[0].t) sentences.push(word("path_time", formatTime(last.t - write.steps[0].t)));
  if (run.transport === "paxos" && last !== undefined) {
    sentences.push(word(stepsOf(write, "vote").length > 0 ? "path_votes" : "path_no_votes"));
  }
  if (forwarder !== undefined) sentences.push(word("path_forwarded", nameOf(run, forwarder.process)));
  if (flush !== undefined) sentences.push(word("path_flushed"));
  if (receipts.length > 0) sentences.push(word("path_clocks"));
  const path = new Path(run, [write], word("path", isolated(labelOf(write.command))), sentences);
  path.flush = flush;
  return path;
}

/**
 * Chooses the fastest of the writes that reached the most processes. Returns null if the run has none.
 * @param {Run} run
 */
async function findPlainPath(run) {
  const writes = await firstWritesOf(run);
  writes.sort((a, b) => reachOf(b) - reachOf(a) || durationOf(a) - durationOf(b));
  return writes.length > 0 ? pathOfWrite(run, writes[0]) : null;
}

/**
 * `rank` is any event of the command.
 * @param {Run} run
 * @param {Command} command
 * @param {number} rank
 */
async function findPathOf(run, command, rank) {
  const numbers = [-1, 0, 1].map((step) => run.blockOf(rank) + step).filter((number) => number in run.blocks);
  const blocks = await Promise.all(numbers.map((number) => run.load(number)));
  const write = writesIn(run, blocks).find((each) => each.command.number === command.number);
  return write === undefined ? null : pathOfWrite(run, write);
}

/* ---- a staged race ---- */

/**
 * These two return NaN if the process has no such step, so every comparison is false then. A write reaches a
 * learner with its deciding vote.
 * @param {Write} write
 * @param {number} process
 */
function arrivalTime(write, process) {
  const own = write.steps.filter((step) => step.process === process);
  const arrival = own.find(({ kind }) => kind === "receive") ?? own.findLast(({ kind }) => kind === "vote");
  return arrival?.t ?? NaN;
}

/**
 * @param {Write} write
 * @param {number} process
 */
function deliveryRank(write, process) {
  return stepsOf(write, "deliver").find((step) => step.process === process)?.rank ?? NaN;
}

/**
 * Returns null unless two replicas received these writes in opposite orders.
 * @param {Run} run
 * @param {Write} first
 * @param {Write} second
 */
function pathOfRace(run, first, second) {
  const replicas = [...run.processes.keys()].filter((process) => run.processes[process].role === "replica");
  const inOrder = replicas.find((process) => arrivalTime(first, process) < arrivalTime(second, process));
  const reversed = replicas.find((process) => arrivalTime(first, process) > arrivalTime(second, process));
  if (inOrder === undefined || reversed === undefined) return null;

  const names = [inOrder, reversed].map((process) => nameOf(run, process));
  const labels = [first, second].map(({ command }) => isolated(labelOf(command)));
  const sentences = [word("race_arrivals", ...names, ...labels)];
  const [one, other] = [inOrder, reversed].map((process) => {
    return Math.sign(deliveryRank(first, process) - deliveryRank(second, process));
  });
  if (stepsOf(second, "hold").some(({ process }) => process === reversed)) {
    sentences.push(word("race_held", names[1], labels[1]));
  }
  if (one === other) sentences.push(word("race_agreed", labels[one < 0 ? 0 : 1]));
  if (one === -other) sentences.push(word("race_differed"));
  const race = new Path(run, [first, second], word("race"), sentences);
  race.verdict = mostInstructiveVerdict(run.verdicts.filter((verdict) => race.explains(verdict)));
  return race;
}

/**
 * Searches the writes that began while the lab held messages. Returns null if no two of them crossed.
 * @param {Run} run
 */
async function findStagedRace(run) {
  const holds = networkWindows(run).filter(({ isHeld }) => isHeld);
  if (holds.length === 0) return null;
  const isStaged = ({ steps }) => holds.some(({ from, to }) => from <= steps[0].t && steps[0].t <= to);
  const writes = (await firstWritesOf(run)).filter(isStaged);
  for (const [index, second] of writes.entries()) {
    for (const first of writes.slice(0, index)) {
      const race = pathOfRace(run, first, second);
      if (race !== null) return race;
    }
  }
  return null;
}

/* ---- a staged partition ---- */

/**
 * Returns null unless the run has just two writes, and both began during a partition.
 * @param {Run} run
 */
async function findStagedPartition(run) {
  const partition = networkWindows(run).find(({ cut }) => cut);
  if (partition === undefined) return null;
  const writes = await firstWritesOf(run);
  const isInside = ({ t }) => partition.from <= t && t <= partition.to;
  if (writes.length !== 2 || !writes.every(({ steps }) => isInside(steps[0]))) return null;

  const sentences = writes.map((write) => {
    const hasAnswer = stepsOf(write, "complete").some(isInside);
    return word(hasAnswer ? "cut_answered" : "cut_waits", isolated(labelOf(write.command)));
  });
  const path = new Path(run, writes, word("cut"), sentences);
  path.verdict = run.verdicts.find((verdict) => path.explains(verdict));
  if (path.verdict !== undefined) path.sentences.push(path.verdict.story);
  return path;
}
