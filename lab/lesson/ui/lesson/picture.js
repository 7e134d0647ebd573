/* Describes the cluster of a step for the stage. */
import { say } from "../words.js";
import { Takeover } from "./takeover.js";

/** @typedef {import("./cluster.js").Cluster} Cluster */

/** @param {number} value */
const wordValue = (value) => (value > 0 ? `x = ${value}` : say("noOp"));

/** @param {import("./cluster.js").Write} write
 * @returns {Token} */
function tokenOf({ id, value, seq }) {
  return { id, label: wordValue(value), tag: seq > 0 ? `#${seq}` : undefined, tone: value };
}

/** @param {string} id of a process */
export function nameOf(id) {
  return id === "broker" || id === "sequencer" ? say(id) : id;
}

/** @param {import("./cluster.js").Message} message
 * @returns {Token} */
function tokenOfMessage(message) {
  const { id, kind, value, seq, writes } = message;
  const numbers = writes > 1 ? `#${seq - writes + 1}–${seq}` : `#${seq}`;
  if (kind === "prepare") {
    return { id, label: kind, look: "hollow" };
  }
  if (kind === "promise" || kind === "refusal") {
    return { id, label: say(kind), look: "note" };
  }
  if (kind === "vote") {
    return { id, label: say("vote", numbers), tone: value, look: "note" };
  }
  return writes > 1 ? { id, label: numbers } : tokenOf(message);
}

/** In the last step, each message names its kind and its ballot.
 * @param {import("./cluster.js").Message} message
 * @returns {Token} */
function tokenWithBallot(message) {
  const { id, kind, value, seq, writes, ballot } = message;
  switch (kind) {
    case "prepare":
      return { id, detail: say("withBallot", kind, ballot), label: say("mayILead") };
    case "promise": {
      const label = writes > 0 ? say("iVoted", seq, value) : say("iDidNotVote");
      return { id, detail: say("withBallot", say(kind), ballot), label, tone: value };
    }
    case "refusal":
      return { id, detail: say(kind), label: say("iPromised", ballot) };
    case "update":
      return { ...tokenOf(message), detail: say("withBallot", "Accept", ballot) };
    case "vote":
      return { ...tokenOf(message), detail: say("withBallot", say("aVote"), ballot), look: "hollow" };
    default:
      return { ...tokenOf(message), look: "note" }; // client B's request needs no click
  }
}

/** @param {Cluster} cluster
 * @param {import("./cluster.js").Message} message */
function findObstacle(cluster, message) {
  if (cluster.process(message.to).isDown) {
    return say("receiverDown", nameOf(message.to));
  }
  return cluster.isAcrossCut(message) ? say("acrossCut") : undefined;
}

/** @param {Cluster} cluster
 * @param {import("./cluster.js").Message} message
 * @returns {StageMessage} */
function describeMessage(cluster, message) {
  const { from, to, place } = message;
  const token = cluster instanceof Takeover ? tokenWithBallot(message) : tokenOfMessage(message);
  const words = [token.detail && `${token.detail}:`, token.tag, token.label].filter(Boolean).join(" ");
  const whole = say("deliver", words, nameOf(from), nameOf(to));
  return { ...token, from, to, place, whole, obstacle: findObstacle(cluster, message) };
}

/** Only these channels get a wire. A node that forwards a write after a crash gets its wires then.
 * @param {Cluster} cluster
 * @param {import("./cluster.js").Process} node */
function receiversOf({ design, nodes, clients, counted }, { id, leads }) {
  const ids = nodes.map((each) => each.id);
  const hasSent = counted.some(({ from }) => from === id);
  if (design.hasLeader) {
    return leads || hasSent || design.hasElection ? ids.filter((other) => other !== id) : [];
  }
  const receivers = design.hub ? [design.hub] : ids;
  return hasSent || clients.some(({ node }) => node === id) ? receivers : [];
}

/** The number for which a replica waits, if it holds a later one.
 * @param {import("./cluster.js").Process} node */
export function missingAt({ held, applied }) {
  const next = applied.length + 1;
  return held.length > 0 && held.every(({ seq }) => seq > next) ? next : undefined;
}

/** For each number, the votes of the highest ballot that have reached this node.
 * @param {Cluster} cluster
 * @param {import("./cluster.js").Process} node
 * @returns {Token[]} */
function talliesAt({ nodes }, { id, received }) {
  const votes = received.filter(({ kind, writes }) => kind === "vote" && writes > 0);
  const numbers = [...new Set(votes.map(({ seq }) => seq))].sort((a, b) => a - b);

  return numbers.map((seq) => {
    const ofNumber = votes.filter((vote) => vote.seq === seq);
    const ballot = Math.max(...ofNumber.map((vote) => vote.ballot));
    const counted = ofNumber.filter((vote) => vote.ballot === ballot);
    const voters = new Set(counted.map(({ from }) => from)).size;
    const write = tokenOf({ id: `${id} #${seq} ${ballot} ${voters}`, value: counted[0].value, seq });
    const look = voters > nodes.length / 2 ? undefined : "hollow";
    return { ...write, detail: say("tally", ballot, voters, nodes.length), look };
  });
}

/** The writes that a node has, and may not apply yet.
 * @param {Cluster} cluster
 * @param {import("./cluster.js").Process} node */
function describeWaiting(cluster, node) {
  if (cluster instanceof Takeover) {
    return { name: say("votes"), cells: talliesAt(cluster, node) };
  }
  const cells = node.held.map((write) => ({ ...tokenOf(write), look: /** @type {const} */ ("hollow") }));
  return { name: say(cluster.design.hasElection ? "accepted" : "heldBack"), cells };
}

/** @param {Cluster} cluster
 * @param {import("./cluster.js").Process} node */
function describeNode(cluster, node) {
  const { design } = cluster;
  const value = node.applied.findLast((write) => write.value > 0)?.value;
  const missing = missingAt(node);
  const applied = node.applied.map(tokenOf);
  const isNumbered = design.hasLeader || design.hub === "sequencer";

  if (missing !== undefined) {
    applied.push({ id: `${node.id} gap`, label: say("needs", missing), look: "gap" });
  }
  return {
    to: receiversOf(cluster, node),
    places: design.hasLeader ? 2 : 1,
    role: node.leads ? say("leader") : undefined,
    note: cluster instanceof Takeover ? say("promisedBallot", node.promised) : undefined,
    value: { label: value === undefined ? "x = ?" : wordValue(value), tone: value },
    lines: [
      ...(isNumbered ? [describeWaiting(cluster, node)] : []),
      { name: say("applied"), cells: applied },
    ],
  };
}

/** @param {Cluster} cluster
 * @param {import("./cluster.js").Process} hub */
function describeHub({ nodes }, { id, applied }) {
  return {
    position: /** @type {const} */ ("above"),
    to: nodes.map((node) => node.id),
    places: 2,
    lines: [{ name: say(id === "broker" ? "copied" : "numbered"), cells: applied.map(tokenOf) }],
  };
}

/** @param {import("./cluster.js").Client} client
 * @param {number} index
 * @returns {StageProcess} */
function describeClient({ id, value, node, isRefused }, index) {
  const shown = value || index + 1; // before its first write
  return {
    id,
    name: say("client", id),
    position: "below",
    to: [node],
    role: isRefused ? say("refused") : undefined,
    mood: isRefused ? "bad" : undefined,
    value: { label: wordValue(shown), tone: shown },
  };
}

/** In the last step, each client stands below its node, and shows whether it has its answer.
 * @param {Cluster} cluster
 * @param {import("./cluster.js").Client} client
 * @param {number} index
 * @returns {StageProcess} */
function describeWaitingClient(cluster, client, index) {
  return {
    ...describeClient(client, index),
    column: cluster.nodes.findIndex(({ id }) => id === client.node),
    role: say(client.isAnswered ? "answered" : "waits"),
  };
}

/** It leaves out the votes for a crashed node, which would only pile up.
 * @param {Cluster} cluster
 * @param {(process: import("./cluster.js").Process) => Partial<StageProcess>} decorate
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
  const clients = cluster.clients.map((client, index) =>
    cluster instanceof Takeover
      ? describeWaitingClient(cluster, client, index)
      : describeClient(client, index),
  );
  return {
    processes: [...processes, ...clients],
    messages: cluster.messages
      .map((message) => describeMessage(cluster, message))
      .filter(({ look, obstacle }) => look !== "note" || obstacle === undefined),
  };
}
