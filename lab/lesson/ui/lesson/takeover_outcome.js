/* Explains each state of the last step. */
import { say } from "../words.js";

/** @typedef {import("./takeover.js").Takeover} Takeover */
/** @typedef {import("./outcome.js").Outcome} Outcome */

/** @param {Takeover} cluster
 * @returns {Outcome} */
function describeElection({ messages, emptiesPromises }) {
  const promise = messages.find(({ kind }) => kind === "promise");
  if (promise === undefined) {
    return { head: say("asksFirst"), text: say("whyAsksFirst") };
  }
  const text = say(emptiesPromises ? "whyEmptyPromise" : "whyPromise");
  return { head: say("hasPromised", promise.from), text };
}

/** @param {Takeover} cluster
 * @returns {Outcome} */
function describeReturn(cluster) {
  const [node1] = cluster.nodes;

  if (node1.isCutOff) {
    return { head: say("bothKept"), text: say("whyReconnect"), move: "reconnect" };
  }
  if (cluster.find("update", "node1", "node3")) {
    return { head: say(node1.leads ? "returnsAsLeader" : "stepsDown"), text: say("deliverLateAccept") };
  }
  if (cluster.find("refusal", "node3", "node1")) {
    return { head: say("refusesAccept", "node3"), text: say("whyRefusal") };
  }
  if (cluster.nextEvent() !== undefined || cluster.offers().length > 0) {
    const isBehind = !cluster.hasAppliedAll();
    return { head: say("stepsDown"), text: say(isBehind ? "whyCatchUp" : "deliverRest") };
  }
  return { result: "safe", head: say("isSafe"), text: say("whySafe") };
}

/** The results come from what the nodes have applied, and not from the switch.
 * @param {Takeover} cluster
 * @returns {Outcome} */
export function judgeTakeover(cluster) {
  const [node1, ...others] = cluster.nodes;
  const hasRival = (/** @type {typeof node1} */ { applied }) =>
    applied.length > 0 && applied[0].value !== node1.applied[0].value;

  if (!cluster.process("node3").leads) {
    return describeElection(cluster);
  }
  if (others.every(hasRival)) {
    return { result: "lost", head: say("isLost"), text: say("whyLost") };
  }
  if (others.every(({ applied }) => applied.length === cluster.clients.length)) {
    return describeReturn(cluster);
  }
  if (cluster.emptiesPromises) {
    return { head: say("takesNumber"), text: say("whyTakesNumber") };
  }
  const promises = cluster
    .process("node3")
    .received.filter(({ kind, writes }) => kind === "promise" && writes > 0);
  return { head: say("keepsNumber"), text: say("whyKeepsNumber", promises[0].from) };
}
