/* Explains the state of a cluster, and proposes the visitor's next move. */
import { say } from "../words.js";
import { missingAt, nameOf } from "./picture.js";
import { Takeover } from "./takeover.js";
import { judgeTakeover } from "./takeover_outcome.js";

/** @typedef {import("./cluster.js").Cluster} Cluster */

/** @typedef {"disagree" | "lucky" | "agree" | "stop" | "survive" | "safe" | "lost"} Result */

/** @typedef {object} Outcome
 * @property {string} head
 * @property {string} text
 * @property {Result} [result] if no further delivery can change it
 * @property {string} [victim] the process whose crash is the next question
 * @property {"reconnect"} [move] that the visitor should make next */

/** The process that decides the order.
 * @param {Cluster} cluster */
function findOrderer({ design, nodes }) {
  return design.hub === "sequencer" ? design.hub : nodes.find(({ leads }) => leads)?.id;
}

/** @param {Cluster} cluster
 * @param {boolean} isReplay
 * @returns {Outcome} */
function describeRunning(cluster, isReplay) {
  const { design, messages } = cluster;
  const holder = cluster.survivors().find((node) => missingAt(node) !== undefined);
  const crashed = cluster.processes.findLast(({ isDown }) => isDown);
  const election = messages.find(
    ({ kind, to }) => /prepare|promise/.test(kind) && !cluster.process(to).isDown,
  );
  const newest = messages.at(-1);

  if (newest?.kind === "refusal" && cluster.process(newest.to).isDown) {
    return { head: say("refusesAccept", newest.from), text: say("whyRefusalOfDead", newest.to) };
  }
  if (election && findOrderer(cluster) === undefined) {
    const candidate = election.kind === "prepare" ? election.from : election.to;
    return {
      head: say("election", candidate),
      text: say(election.kind === "prepare" ? "whyElection" : "promiseComes"),
    };
  }
  if (holder) {
    const [waiting, missing] = [holder.held[0].seq, Number(missingAt(holder))];
    return { head: say("holds", holder.id, waiting), text: say("whyHolds", waiting, missing) };
  }
  if (crashed) {
    const text = cluster.offers().length > 0 ? say("deliverRest") : say("goesOnWriting");
    return { head: say("isDown", nameOf(crashed.id)), text };
  }
  if (isReplay) {
    return { head: say("replaying"), text: say("whyReplaying") };
  }
  const numbered = design.hasElection ? "chooseAccept" : "chooseNumbered";
  return { head: say("youAreTheNetwork"), text: say(findOrderer(cluster) ? numbered : "chooseArrival") };
}

/** @param {Cluster} cluster */
function explainStop({ design }) {
  if (design.hasElection) {
    return say("noMajority");
  }
  return say(design.hub ? `${design.hub}Gone` : "leaderGone");
}

/** @param {Cluster} cluster
 * @returns {Outcome} */
function describeAgreement(cluster) {
  const { design, counted, processes, clients } = cluster;
  const victim = findOrderer(cluster);
  const hasCrash = processes.some(({ isDown }) => isDown);

  if (design.hasElection && hasCrash) {
    return { result: "survive", head: say("survives"), text: say("whySurvives", clients[1].value) };
  }
  if (victim === undefined) {
    return { result: "lucky", head: say("agreeByLuck"), text: say(hasCrash ? "whyOverwritten" : "whyLuck") };
  }
  const agreement = { result: /** @type {const} */ ("agree"), head: say("agree"), victim };
  if (hasCrash) {
    return { ...agreement, text: say("replicaMayCrash") };
  }
  if (design.hub) {
    return { ...agreement, text: say(cluster.hasHeld ? "whySequencer" : "askSequencer") };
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
  if (!cluster.hasAppliedAll()) {
    return { result: "stop", head: say("stops"), text: explainStop(cluster) };
  }
  if (
    new Set(cluster.survivors().map(({ applied }) => applied.findLast(({ value }) => value > 0)?.value))
      .size > 1
  ) {
    return { result: "disagree", head: say("disagree"), text: say("whyDisagree") };
  }
  return describeAgreement(cluster);
}
