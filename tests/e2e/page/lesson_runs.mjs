/* node lesson_runs.mjs FOLDER STEP RUNS [hidden]: plays a step of the lesson in random orders, without a
 * browser. FOLDER has the modules. It prints, for each run, a list of all its states as one line of JSON. */
import assert from "node:assert";
import fs from "node:fs";
import { judge } from "../../../lab/lesson/ui/lesson/outcome.js";
import { describeCluster, wordValue } from "../../../lab/lesson/ui/lesson/picture.js";
import { Run } from "../../../lab/lesson/ui/lesson/run.js";
import { STEPS, makeCluster } from "../../../lab/lesson/ui/lesson/steps.js";

const MOVES_MAX = 500;

const [folder, number, runs, hidden] = process.argv.slice(2);
const step = STEPS[Number(number) - 1];
const rules = new WebAssembly.Module(fs.readFileSync(`${folder}/${step.design.name}.wasm`));
const newCluster = () => makeCluster(step, rules, hidden === undefined);

/* Returns a function that draws a number below its argument. */
function makeDice(seed) {
  let state = seed;
  return (sides) => {
    state = (Math.imul(state, 1664525) + 1013904223) >>> 0;
    return Math.floor((state / 2 ** 32) * sides);
  };
}

const wordsOf = ({ tag, label, detail }) => [detail, tag, label].filter(Boolean).join(" ");

function readCard({ role, note, isDown, isCutOff, values, lines = [], queue, tallies }) {
  const rows = lines.map(({ name, cells }) => [name, cells.map(wordsOf)]);
  return {
    role,
    note,
    isDown,
    isCutOff,
    value: values?.map(({ label }) => label).join(", "),
    ...Object.fromEntries(rows),
    queue: queue?.cells.map(wordsOf),
    tallies: tallies?.rows.map(({ write, votes, status, isFresh }) => ({
      write: wordsOf(write),
      voters: votes.map(({ from }) => from),
      status,
      isFresh,
    })),
  };
}

function tokensOf({ lines = [], queue, tallies }) {
  const counted = tallies?.rows.flatMap(({ write, votes }) => [write, ...votes]) ?? [];
  return [...lines.flatMap(({ cells }) => cells), ...(queue?.cells ?? []), ...counted];
}

/* Returns what the page draws, and in `logs` what the rules have delivered. */
function look({ cluster }) {
  const { processes, messages, outlines } = describeCluster(cluster, () => ({}));
  const ids = [...messages, ...processes.flatMap(tokensOf)].map(({ id }) => id);
  assert.equal(new Set(ids).size, ids.length, "two tokens have one id");
  return {
    ...Object.fromEntries(processes.map((process) => [process.id, readCard(process)])),
    ...judge(cluster, false),
    messages: messages.map((each) => `${each.from}>${each.to} ${wordsOf(each)}`),
    outlines: Object.fromEntries(outlines.map(({ key, first, last }) => [key, [first + 1, last + 1]])),
    logs: cluster.nodes.map(({ delivered }) => delivered.map(({ value }) => wordValue(cluster, value))),
  };
}

/* Returns a function that gives the fault of each move, if it has one. A crash comes most often while the
 * first messages wait, which has the most variety. In the last step, node1 returns at any time. */
function planFaults(draw) {
  if (step.name === "takeover") {
    const patience = 1 + draw(12);
    return (cluster, _, isIdle) => {
      const kind = cluster.findFault();
      return kind && (isIdle || draw(patience) === 0) ? { kind, to: "node1" } : undefined;
    };
  }
  const first = draw(3) > 0 ? 3 + draw(2) : draw(14);
  const moves = draw(4) > 0 ? [first] : [first, draw(20)];
  return (cluster, move, isIdle) => {
    if (moves.length === 0 || (move < moves[0] && !isIdle)) {
      return undefined;
    }
    moves.shift();
    return { kind: "crash", to: cluster.survivors()[draw(2) * draw(cluster.survivors().length)].id };
  };
}

function play(seed) {
  const draw = makeDice(Math.imul(seed, 2654435761));
  const run = new Run(newCluster(), []);
  const findFault = planFaults(draw);
  const states = [look(run)];

  for (let move = 0; move < MOVES_MAX; move++) {
    const choices = run.cluster.offers().map(({ kind, to, value, id }) => ({ kind, to, value, id }));
    const count = choices.length + Number(run.hasOwnMove());
    const fault = findFault(run.cluster, move, count === 0);
    if (count === 0 && fault === undefined) {
      return { run, states };
    }
    const choice = fault ?? choices[draw(count)];
    if (choice === undefined) {
      run.makeOwnMove();
    } else {
      run.choose(choice);
    }
    if (choice && draw(8) === 0) {
      assert.deepEqual(look(run.undo(newCluster())), states.at(-1), `seed ${seed}: Undo`);
    }
    states.push(look(run));
  }
  throw new Error(`seed ${seed}: the run does not end`);
}

for (let seed = 1; seed <= Number(runs); seed++) {
  const { run, states } = play(seed);
  const again = new Run(newCluster(), run.made);
  while (again.hasOwnMove()) {
    again.makeOwnMove();
  }
  assert.deepEqual(look(again), states.at(-1), `seed ${seed}: the same choices again`);
  assert.throws(() => again.choose({ kind: "update", to: "node2", value: 9 }), /can arrive/);
  console.log(JSON.stringify(states).replaceAll("\u00a0", " "));
}
