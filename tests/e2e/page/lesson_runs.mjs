/* node lesson_runs.mjs FOLDER STEP RUNS [emptied]: plays a step of the lesson in random orders, without a
 * browser. FOLDER has the modules. It prints, for each run, a list of all its states as one line of JSON. */
import assert from "node:assert";
import fs from "node:fs";
import { judge } from "../../../lab/lesson/ui/lesson/outcome.js";
import { describeCluster } from "../../../lab/lesson/ui/lesson/picture.js";
import { Run } from "../../../lab/lesson/ui/lesson/run.js";
import { STEPS, makeCluster } from "../../../lab/lesson/ui/lesson/steps.js";

const MOVES_MAX = 500;

const [folder, number, runs, emptied] = process.argv.slice(2);
const step = STEPS[Number(number) - 1];
const rules = new WebAssembly.Module(fs.readFileSync(`${folder}/${step.design.name}.wasm`));
const newCluster = () => makeCluster(step, rules, emptied !== undefined);

/* Returns a function that draws a number below its argument. */
function makeDice(seed) {
  let state = seed;
  return (sides) => {
    state = (Math.imul(state, 1664525) + 1013904223) >>> 0;
    return Math.floor((state / 2 ** 32) * sides);
  };
}

/* Returns the processes and messages that the page draws. */
function look({ cluster }) {
  const { processes, messages } = describeCluster(cluster, () => ({}));
  const wordsOf = ({ tag, label, detail }) => [detail, tag, label].filter(Boolean).join(" ").replaceAll("\u00a0", " ");
  const cards = processes.map(({ id, role, note, isDown, isCutOff, value, lines = [] }) => {
    const rows = lines.map(({ name, cells }) => [name, cells.map(wordsOf)]);
    return [id, { role, note, isDown, isCutOff, value: value?.label, ...Object.fromEntries(rows) }];
  });
  const ids = [...messages, ...processes.flatMap(({ lines = [] }) => lines.flatMap(({ cells }) => cells))];
  assert.equal(new Set(ids.map(({ id }) => id)).size, ids.length, "two tokens have one id");
  return {
    ...Object.fromEntries(cards),
    ...judge(cluster, false),
    messages: messages.map((each) => `${each.from}>${each.to} ${wordsOf(each)}`),
  };
}

/* A crash, or in the last step the end of the cut. */
function drawFault({ cluster }, draw) {
  if (step.name === "takeover") {
    return { kind: "reconnect", to: "node1" };
  }
  return { kind: "crash", to: cluster.survivors()[draw(2) * draw(cluster.survivors().length)].id };
}

/* The moves at which faults come. The early ones, while the first messages wait, have the most variety. */
function drawFaultTimes(draw) {
  if (step.name === "takeover") {
    return [draw(1 + draw(16))];
  }
  const first = draw(3) > 0 ? 3 + draw(2) : draw(14);
  return draw(4) > 0 ? [first] : [first, draw(20)];
}

function play(seed) {
  const draw = makeDice(Math.imul(seed, 2654435761));
  const run = new Run(newCluster(), []);
  const faults = drawFaultTimes(draw);
  const states = [look(run)];

  for (let move = 0; move < MOVES_MAX; move++) {
    const choices = run.cluster.offers().map(({ kind, to, value, id }) => ({ kind, to, value, id }));
    const count = choices.length + Number(run.hasOwnMove());
    const isFaultDue = faults.length > 0 && (move >= faults[0] || count === 0);
    if (count === 0 && !isFaultDue) {
      return { run, states };
    }
    const choice = isFaultDue ? drawFault(run, draw) : choices[draw(count)];
    faults.splice(0, Number(isFaultDue));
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
  console.log(JSON.stringify(states));
}
