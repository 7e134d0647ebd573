/* Explains the state of a cluster, and proposes the visitor's next move. */
import { say } from "../words.js";
import { describePaxos } from "./paxos_outcome.js";
import { missingAt, nameOf, wordValue } from "./picture.js";
import { Takeover } from "./takeover.js";
import { judgeTakeover } from "./takeover_outcome.js";
import { FIRST_BALLOT } from "./votes.js";

/** @typedef {import("./cluster.js").Cluster} Cluster */

/** @typedef {"disagree" | "lucky" | "agree" | "stop" | "survive" | "safe" | "lost"} Result */

/** @typedef {object} Outcome
 * @property {string} head
 * @property {string} text
 * @property {Result} [result] if no further arrival can change it
 * @property {string} [victim] the process whose crash is the next question
 * @property {"cut" | "reconnect"} [move] that the visitor should make next
 * @property {boolean} [isMoment] the lesson waits before its own next move, so that the visitor can read */

/** The process that decides the order.
 * @param {Cluster} cluster */
function findOrderer({ design, nodes }) {
  return design.hub === "sequencer" ? design.hub : nodes.find(({ leads }) => leads)?.id;
}

/** @param {Cluster} cluster */
function findTask(cluster) {
  if (cluster.design.hasElection) {
    return "chooseAccept";
  }
  if (cluster.design.hub === "broker") {
    return "chooseQueued";
  }
  return findOrderer(cluster) ? "chooseNumbered" : "chooseArrival";
}

/** @param {Cluster} cluster
 * @param {boolean} isReplay
 * @returns {Outcome} */
function describeRunning(cluster, isReplay) {
  const { design } = cluster;
  const news = design.hasElection ? describePaxos(cluster) : undefined;
  const holder = cluster.survivors().find((node) => missingAt(node) !== undefined);
  const crashed = cluster.processes.findLast(({ isDown }) => isDown);

  if (news) {
    return news;
  }
  if (holder) {
    const [waiting, missing] = [holder.held[0].seq, Number(missingAt(holder))];
    return {
      head: say("holds", holder.id, waiting),
      text: say("whyHolds", waiting, missing),
      isMoment: true,
    };
  }
  if (crashed) {
    const text = cluster.offers().length > 0 ? say("clickRest") : say("goesOnWriting");
    return { head: say(crashed.id === design.hub ? "hubIsDown" : "isDown", nameOf(crashed.id)), text };
  }
  if (isReplay) {
    return { head: say("replaying"), text: say("whyReplaying") };
  }
  return { head: say("youAreTheNetwork"), text: say(findTask(cluster)) };
}

/** @param {Cluster} cluster */
function explainStop({ design }) {
  if (design.hasElection) {
    return say("noMajority");
  }
  return say(design.hub ? `${design.hub}Gone` : "leaderGone");
}

/** Explains why replicas without an ordering rule end equal: by luck, or because a write after a crash has
 * replaced their different values.
 * @param {Cluster} cluster
 * @returns {Outcome} */
function describeLuck(cluster) {
  const { nodes, clients, processes } = cluster;
  const firstWrites = nodes.map(({ delivered }) => delivered.filter(({ value }) => value <= clients.length));
  const orders = firstWrites.filter(({ length }) => length === clients.length).map(([{ value }]) => value);
  const last = wordValue(cluster, clients[1].value);

  if (new Set(orders).size > 1) {
    return { result: "disagree", head: say("hidesDisagreement", last), text: say("whyHidden") };
  }
  const hasCrash = processes.some(({ isDown }) => isDown);
  const text = hasCrash ? say("whyOverwritten", last) : say("whyLuck");
  return { result: "lucky", head: say("agreeByLuck"), text };
}

/** @param {Cluster} cluster
 * @returns {Outcome} */
function describeAgreement(cluster) {
  const { design, counted, processes, clients } = cluster;
  const victim = findOrderer(cluster);
  const hasCrash = processes.some(({ isDown }) => isDown);

  if (design.hasElection && hasCrash) {
    const leader = cluster.nodes.find(({ leads, promised }) => leads && promised > FIRST_BALLOT);
    const last = wordValue(cluster, clients[1].value);
    const text = leader ? say("whySurvivesLeader", last, leader.id) : say("whySurvives", last);
    return { result: "survive", head: say("survives"), text };
  }
  if (victim === undefined) {
    return describeLuck(cluster);
  }
  const agreement = { result: /** @type {const} */ ("agree"), head: say("agree"), victim };
  if (cluster.survivors().every(({ id }) => id === victim)) {
    return { ...agreement, text: say("onlyLeader") };
  }
  if (hasCrash) {
    return { ...agreement, text: say("replicaMayCrash") };
  }
  if (design.hub) {
    return { ...agreement, text: say("whySequencer") };
  }
  return { ...agreement, text: say(design.hasElection ? "whyPaxos" : "whyLeader", counted.length) };
}

/** @param {Cluster} cluster
 * @param {boolean} isReplay
 * @returns {Outcome} */
export function judge(cluster, isReplay) {
  if (cluster instanceof Takeover) {
    return judgeTakeover(cluster);
  }
  if (cluster.nextEvent() !== undefined || cluster.offers().length > 0) {
    return describeRunning(cluster, isReplay);
  }
  if (!cluster.hasDeliveredAll()) {
    return { result: "stop", head: say("stops"), text: explainStop(cluster) };
  }
  const values = cluster
    .survivors()
    .map(({ delivered }) => delivered.findLast(({ value }) => value > 0)?.value);
  if (new Set(values).size > 1) {
    const text = say(cluster.design.hub === "broker" ? "whyQueuesDiffer" : "whyDisagree");
    return { result: "disagree", head: say("disagree"), text };
  }
  return describeAgreement(cluster);
}
