/* Describes the cluster of a step for the stage. */
import { say } from "../words.js";
import { Broker } from "./broker.js";
import { Takeover } from "./takeover.js";
import { MAJORITY, countVotes, findFirstVoters, findPromisers } from "./votes.js";

/** @typedef {import("./cluster.js").Cluster} Cluster */
/** @typedef {import("./cluster.js").Message} Message */
/** @typedef {import("./cluster.js").Process} Process */

const PROMISE_TONE = 4; // only the write after a second crash shares it

/** Nodes, numbers and ballots are digits, so a value is a letter.
 * @param {Cluster} cluster
 * @param {number} value */
export function wordValue(cluster, value) {
  return value > 0 ? `${cluster.keyOf(value)}\u00a0=\u00a0${"ABCDEF"[value - 1]}` : say("noOp");
}

/** @param {Cluster} cluster
 * @param {import("./cluster.js").Write} write
 * @returns {Token} */
function tokenOf(cluster, { id, value, seq }) {
  return { id, label: wordValue(cluster, value), tag: seq > 0 ? `#${seq}` : undefined, tone: value };
}

/** @param {string} id of a process */
export function nameOf(id) {
  return id === "broker" || id === "sequencer" ? say(id) : id;
}

// ---- Messages ----

/** In Paxos, a message that waits for a click names its kind, and in the last step also its ballot.
 * @param {Cluster} cluster
 * @param {Message} message
 * @returns {Token} */
function tokenOfMessage(cluster, message) {
  const { id, kind, value, seq, ballot } = message;
  const withBallot = (/** @type {string} */ name) =>
    cluster instanceof Takeover ? say("withBallot", name, ballot) : name;

  if (!cluster.design.hasElection || kind === "request") {
    return tokenOf(cluster, message);
  }
  if (kind === "vote") {
    return { id, label: say("vote", seq), tone: value, look: "note" };
  }
  if (kind === "update") {
    return { ...tokenOf(cluster, message), detail: withBallot("accept") };
  }
  if (kind === "prepare") {
    return { id, detail: withBallot(kind), label: say("mayILead"), tone: PROMISE_TONE };
  }
  if (!cluster.needsClick(message)) {
    return { id, label: say(kind === "promise" ? kind : "refusal"), tone: PROMISE_TONE, look: "note" };
  }
  if (kind === "promise") {
    const label = seq > 0 ? say("iVoted", seq, wordValue(cluster, value)) : say("iDidNotVote");
    return { id, detail: say(kind), label, tone: value || PROMISE_TONE };
  }
  return { id, detail: say("refusal"), label: say("iPromised", ballot), tone: PROMISE_TONE };
}

/** @param {Cluster} cluster
 * @param {Message} message
 * @returns {StageMessage} */
function describeMessage(cluster, message) {
  const { from, to, place } = message;
  const token = tokenOfMessage(cluster, message);
  const words = [token.detail && `${token.detail}:`, token.tag, token.label].filter(Boolean).join(" ");
  const whole = say("letArrive", words, nameOf(from), nameOf(to));
  const obstacle = cluster.findObstacle(message);
  return { ...token, from, to, place, whole, obstacle: obstacle && say(obstacle, nameOf(to)) };
}

/** The messages of Paxos for a crashed node would only pile up, so the stage shows them as lost.
 * @param {Cluster} cluster
 * @param {Message} message */
const isFutile = (cluster, { ballot, to }) => ballot > 0 && cluster.process(to).isDown;

// ---- Nodes ----

/** The processes to which the stage draws a wire from this node. A node that forwards a write after a crash
 * gets its wires then.
 * @param {Cluster} cluster
 * @param {Process} node */
function receiversOf({ design, nodes, clients, counted }, { id, leads }) {
  const ids = nodes.map((each) => each.id);
  const hasSent = counted.some(({ from }) => from === id);
  if (design.hasLeader) {
    return leads || hasSent || design.hasElection ? ids.filter((other) => other !== id) : [];
  }
  const receivers = design.hub ? [design.hub] : ids;
  return hasSent || clients.some(({ node }) => node === id) ? receivers : [];
}

/** A channel from a node that leads, or may come to lead, has room for two writes.
 * @param {Cluster} cluster
 * @param {Process} node */
function placesOf(cluster, { id }) {
  if (cluster instanceof Takeover) {
    return id === "node3" ? 2 : 1; // node1 has only one write
  }
  return cluster.design.hasLeader && id !== "node3" ? 2 : 1;
}

/** The number for which a replica waits, if it holds a later one.
 * @param {Process} node */
export function missingAt({ held, delivered }) {
  const next = delivered.length + 1;
  return held.length > 0 && held.every(({ seq }) => seq > next) ? next : undefined;
}

/** The writes that a replica holds back, and those that it has delivered.
 * @param {Cluster} cluster
 * @param {Process} node */
function describeLines(cluster, node) {
  const { design } = cluster;
  const missing = missingAt(node);
  const held = node.held.map((write) => ({
    ...tokenOf(cluster, write),
    look: /** @type {const} */ ("hollow"),
  }));
  const delivered = node.delivered.map((write) => tokenOf(cluster, write));
  const isNumbered = design.hasLeader || design.hub === "sequencer";

  if (missing !== undefined) {
    delivered.push({ id: `${node.id} gap`, label: say("needs", missing), look: "gap" });
  }
  return [
    ...(isNumbered ? [{ name: say("heldBack"), cells: held }] : []),
    { name: say("delivered"), cells: delivered },
  ];
}

/** The votes for one number at a node. The status comes from the node's deliveries, not from the votes alone.
 * @param {Cluster} cluster
 * @param {Process} node
 * @param {Message[]} votes for one number
 * @returns {Tally} */
function describeTally(cluster, node, votes) {
  const [{ seq, value, ballot }] = votes;
  const isDelivered = seq <= node.delivered.length;
  const write = tokenOf(cluster, { id: `${node.id} #${seq} ${ballot}`, value, seq });
  let status = cluster instanceof Takeover ? say("inBallot", ballot) : say("needsVote");

  if (isDelivered) {
    status = say("isDelivered");
  } else if (votes.length >= MAJORITY) {
    status = say("needs", node.delivered.length + 1);
  }
  return {
    write: { ...write, look: isDelivered ? undefined : "hollow" },
    votes,
    places: cluster.nodes.length,
    majority: MAJORITY,
    status,
    isFresh: cluster.arrivals.includes(votes[MAJORITY - 1]),
  };
}

/** A copy that has left the queue stays in it as a trace.
 * @param {Broker} cluster
 * @param {Process} node */
function describeQueue(cluster, { id }) {
  const { entered, messages } = cluster;
  const cells = entered
    .filter(({ to }) => to === id)
    .map((copy) => {
      const trace = { id: `${copy.id} trace`, look: /** @type {const} */ ("gone") };
      return { ...tokenOf(cluster, copy), ...(messages.includes(copy) ? {} : trace) };
    });
  return { name: say("queueOf", id), cells };
}

/** In the last step, x = A is decided as #1. A node that has delivered another #1 has lost it for good.
 * @param {Cluster} cluster
 * @param {Process} node
 * @param {string} key
 * @returns {StageValue} */
function describeValue(cluster, { delivered }, key) {
  const write = delivered.findLast(({ value }) => value > 0 && cluster.keyOf(value) === key);
  if (write) {
    return { label: wordValue(cluster, write.value), tone: write.value };
  }
  const isLost = cluster instanceof Takeover && key === "x" && delivered.length > 0;
  return { label: isLost ? say("keyIsLost", key) : `${key} = ?`, isLost };
}

/** @param {Cluster} cluster
 * @param {Process} node
 * @returns {Pick<StageProcess, "to"> & Partial<StageProcess>} */
function describeNode(cluster, node) {
  const { hasElection } = cluster.design;
  const rows = countVotes(node).map((votes) => describeTally(cluster, node, votes));

  return {
    to: receiversOf(cluster, node),
    places: placesOf(cluster, node),
    role: node.leads ? say("leader") : undefined,
    note: cluster instanceof Takeover ? say("promisedBallot", node.promised) : undefined,
    values: cluster.keys.map((key) => describeValue(cluster, node, key)),
    queue: cluster instanceof Broker ? describeQueue(cluster, node) : undefined,
    ...(hasElection ? { tallies: { name: say("votes"), rows } } : { lines: describeLines(cluster, node) }),
  };
}

/** @param {Cluster} cluster
 * @param {Process} hub */
function describeHub(cluster, { id, delivered }) {
  const cells = delivered.map((write) => tokenOf(cluster, write));
  return {
    position: /** @type {const} */ ("above"),
    to: cluster.nodes.map((node) => node.id),
    places: 2,
    lines: id === "sequencer" ? [{ name: say("numbered"), cells }] : [],
  };
}

// ---- Clients and outlines ----

/** A client of Paxos that a node turns away tries again, so it only waits.
 * @param {Cluster} cluster
 * @param {import("./cluster.js").Client} client
 * @returns {Pick<StageProcess, "role" | "mood">} */
function describeAnswer(cluster, { value, node, isRefused, isAnswered }) {
  if (!cluster.design.hasElection) {
    return isRefused ? { role: say("refused"), mood: "bad" } : {};
  }
  if (isAnswered) {
    return { role: say("answered"), mood: "good" };
  }
  return value > 0 && !cluster.process(node).isDown ? { role: say("waits") } : {};
}

/** In the last step, each client stands below its node.
 * @param {Cluster} cluster
 * @param {import("./cluster.js").Client} client
 * @param {number} index
 * @returns {StageProcess} */
function describeClient(cluster, client, index) {
  const { id, value, node } = client;
  const shown = value || index + 1; // before its first write
  return {
    id,
    name: say("client", id),
    position: "below",
    column: cluster instanceof Takeover ? cluster.nodes.indexOf(cluster.process(node)) : undefined,
    to: [node],
    values: [{ label: wordValue(cluster, shown), tone: shown }],
    ...describeAnswer(cluster, client),
  };
}

/** An election comes only after node1 has failed, so the members of each outline are neighbours. An outline
 * ends with the crash of a member, because the others are then not a majority.
 * @param {Cluster} cluster
 * @returns {Outline[]} */
function describeOutlines(cluster) {
  const { nodes } = cluster;
  /** @type {(members: Process[], look: Omit<Outline, "first" | "last">) => Outline[]} */
  const around = (members, look) => {
    const [first, last] = [members[0], members[members.length - 1]].map((each) => nodes.indexOf(each));
    const isWhole = members.length > 0 && members.every(({ isDown }) => !isDown);
    return isWhole ? [{ first, last, ...look }] : [];
  };
  if (cluster instanceof Broker) {
    return [{ key: "broker", first: 0, last: nodes.length - 1 }];
  }
  const voters = cluster instanceof Takeover ? findFirstVoters(cluster) : [];
  const promisers = findPromisers(cluster);
  const shared = voters.filter((node) => promisers.includes(node));
  const sizeOf = (/** @type {Process[]} */ { length }) =>
    say(length >= MAJORITY ? "aMajority" : "oneOfThree");
  return [
    ...around(voters, { key: "voted", label: say("haveVoted"), detail: sizeOf(voters), tone: 1 }),
    ...around(promisers, {
      key: "promised",
      label: say("havePromised"),
      detail: sizeOf(promisers),
      tone: PROMISE_TONE,
    }),
    ...around(shared, { key: "shared", label: say("inBoth") }),
  ];
}

/** @param {Cluster} cluster
 * @param {(process: Process) => Partial<StageProcess>} decorate
 * @returns {Omit<StageState, "run">} */
export function describeCluster(cluster, decorate) {
  const processes = cluster.processes.map((process) => ({
    id: process.id,
    name: nameOf(process.id),
    leads: process.leads,
    isDown: process.isDown,
    isCutOff: process.isCutOff,
    ...(cluster.nodes.includes(process) ? describeNode(cluster, process) : describeHub(cluster, process)),
    ...decorate(process),
  }));
  const clients = cluster.clients.map((client, index) => describeClient(cluster, client, index));
  const futile = cluster.messages.filter((message) => isFutile(cluster, message));
  const onWires = cluster.messages.filter((each) => each.kind !== "queued" && !futile.includes(each));
  return {
    processes: [...processes, ...clients],
    messages: onWires.map((message) => describeMessage(cluster, message)),
    outlines: describeOutlines(cluster),
    lost: [...cluster.lost, ...futile.map(({ id }) => id)],
  };
}
