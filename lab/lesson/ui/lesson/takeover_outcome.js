/* Chooses the sentences (words.js) for each state of the last step, in which node3 takes over from node1. */
import { say } from "../words.js";
import { describeMajority } from "./paxos_outcome.js";
import { findFirstVoters } from "./votes.js";

/** @typedef {import("./takeover.js").Takeover} Takeover */
/** @typedef {import("./outcome.js").Outcome} Outcome */

/** @param {Takeover} cluster
 * @returns {Outcome} */
function describeFirstWrite(cluster) {
  const voters = findFirstVoters(cluster).length;

  if (cluster.findFault() === "cut") {
    return { head: say("hasMajority", "node1", 1), text: say("onlyLeaderKnows"), move: "cut" };
  }
  if (voters === 0) {
    return { head: say("firstWrite"), text: say("whyFirstWrite"), isMoment: cluster.clients[0].value === 0 };
  }
  if (voters === 1) {
    return { head: say("leaderVotes"), text: say("whyLeaderVotes"), isMoment: true };
  }
  return { head: say("secondVotes"), text: say("whySecondVotes"), isMoment: true };
}

/** @param {Takeover} cluster
 * @returns {Outcome} */
function describeElection(cluster) {
  if (cluster.find("prepare", "node3", "node2")) {
    return { head: say("asksFirst"), text: say("whyAsksFirst") };
  }
  if (cluster.find("promise", "node2", "node3")) {
    return { head: say("isInBoth"), text: say(cluster.reportsVotes ? "whyPromise" : "whyEmptyPromise") };
  }
  return { head: say("isAlone"), text: say("whyAlone"), isMoment: cluster.clients[1].value === 0 };
}

/** Describes what node3 proposes, until the others have delivered it.
 * @param {Takeover} cluster
 * @returns {Outcome} */
function describeProposals(cluster) {
  const [, node2] = cluster.nodes;

  if (!cluster.reportsVotes) {
    return { head: say("takesNumber"), text: say("whyTakesNumber") };
  }
  if (node2.delivered.length === 0) {
    const isMoment = cluster.arrivals.some(({ kind }) => kind === "promise");
    return { head: say("keepsNumber"), text: say("whyKeepsNumber"), isMoment };
  }
  return { head: say("getsNextNumber"), text: say("whyNextNumber") };
}

/** @param {Takeover} cluster
 * @returns {Outcome} */
function describeReturn(cluster) {
  const [node1] = cluster.nodes;

  if (node1.isCutOff) {
    return { head: say("bothKept"), text: say("whyReconnect"), move: "reconnect" };
  }
  if (cluster.find("update", "node1", "node3")) {
    return { head: say(node1.leads ? "returnsAsLeader" : "stepsDown"), text: say("clickLateAccept") };
  }
  if (cluster.nextEvent() !== undefined || cluster.offers().length > 0) {
    const text = say(cluster.hasDeliveredAll() ? "clickRest" : "whyCatchUp");
    return { head: say("stepsDown"), text, isMoment: true };
  }
  return { result: "safe", head: say("isSafe"), text: say("whySafe") };
}

/** Judges by what the nodes have delivered, so the switch cannot decide the result by itself.
 * @param {Takeover} cluster
 * @returns {Outcome} */
export function judgeTakeover(cluster) {
  const [node1, ...others] = cluster.nodes;
  const hasRival = (/** @type {typeof node1} */ { delivered }) =>
    delivered.length > 0 && delivered[0].value !== node1.delivered[0].value;

  if (cluster.isBeforeCut) {
    return describeFirstWrite(cluster);
  }
  if (!cluster.process("node3").leads) {
    return describeElection(cluster);
  }
  if (others.every(hasRival)) {
    return { result: "lost", head: say("isLost"), text: say("whyLost") };
  }
  if (cluster.find("refusal", "node3", "node1")) {
    return { head: say("refusesAccept", "node3"), text: say("whyRefusal") };
  }
  if (others.every(({ delivered }) => delivered.length === cluster.clients.length)) {
    return describeReturn(cluster);
  }
  const news = describeMajority(cluster) ?? describeProposals(cluster);
  const hasAccept = cluster.offers().some(({ kind }) => kind === "update");
  return hasAccept ? { ...news, text: `${news.text} ${say("clickAccept")}` } : news;
}
