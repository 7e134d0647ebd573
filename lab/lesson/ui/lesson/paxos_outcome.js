/* Explains the votes and the election of Paxos, while a step runs. */
import { say } from "../words.js";
import { wordValue } from "./picture.js";
import { FIRST_BALLOT, MAJORITY, findFreshVotes } from "./votes.js";

/** @typedef {import("./cluster.js").Cluster} Cluster */
/** @typedef {import("./cluster.js").Message} Message */
/** @typedef {import("./outcome.js").Outcome} Outcome */

/** @param {Cluster} cluster
 * @param {Message} vote that has completed a majority
 * @returns {{text: string, surprise: number}} */
function explainMajority(cluster, { to, seq, value }) {
  const { delivered } = cluster.process(to);
  const isAcceptLate = cluster.offers().some((each) => each.to === to && each.seq === seq);

  if (seq > delivered.length) {
    return { text: say("decidedEarly", delivered.length + 1), surprise: 3 };
  }
  if (value === 0) {
    return { text: say("decidedEmpty"), surprise: 2 };
  }
  if (isAcceptLate) {
    return { text: say("decidedWithoutAccept", wordValue(cluster, value)), surprise: 1 };
  }
  if (seq < delivered.length) {
    return { text: say("decidedAtLast", wordValue(cluster, value), seq + 1), surprise: 0 };
  }
  return { text: say("decided", wordValue(cluster, value), to), surprise: 0 };
}

/** Describes a majority that the last move has completed, if any. Of several, it takes the most surprising.
 * @param {Cluster} cluster
 * @returns {Outcome | undefined} */
export function describeMajority(cluster) {
  const [news] = findFreshVotes(cluster, MAJORITY)
    .map((vote) => ({ head: say("hasMajority", vote.to, vote.seq), ...explainMajority(cluster, vote) }))
    .sort((a, b) => b.surprise - a.surprise);
  return news && { head: news.head, text: news.text, isMoment: true };
}

/** @param {Cluster} cluster
 * @returns {Outcome | undefined} */
function describeElection(cluster) {
  const [message] = cluster.messages.filter(
    (each) => /prepare|promise/.test(each.kind) && cluster.findObstacle(each) === undefined,
  );
  if (message === undefined) {
    return undefined;
  }
  const isPrepare = message.kind === "prepare";
  const candidate = cluster.process(isPrepare ? message.from : message.to);
  const text = isPrepare ? say("whyElection") : say("promiseComes", message.from);
  return candidate.isDown ? undefined : { head: say("election", candidate.id), text, isMoment: !isPrepare };
}

/** @param {Cluster} cluster
 * @returns {Outcome | undefined} */
function describeNewLeader(cluster) {
  const leader = cluster.nodes.find(({ leads, promised }) => leads && promised > FIRST_BALLOT);
  if (leader === undefined || cluster.survivors().length < MAJORITY) {
    return undefined;
  }
  const isElectedNow = cluster.arrivals.some(({ kind }) => kind === "promise");
  const reopens = isElectedNow && cluster.offers().some(({ from }) => from === leader.id);
  const next = cluster.offers().length > 0 ? say("clickAccept") : "";
  return {
    head: say("nowLeads", leader.id),
    text: `${say("whyLeads")} ${reopens ? say("asksAgain") : next}`.trim(),
    isMoment: isElectedNow,
  };
}

/** Step 5. Returns nothing if Paxos has no news, and has had no election.
 * @param {Cluster} cluster
 * @returns {Outcome | undefined} */
export function describePaxos(cluster) {
  const refused = cluster.arrivals.find(
    ({ kind, to, ballot }) => kind === "update" && ballot < cluster.process(to).promised,
  );
  const [third] = findFreshVotes(cluster, MAJORITY + 1);

  if (refused) {
    return { head: say("refusesAccept", refused.to), text: say("whyRefusalOfDead", refused.from) };
  }
  return (
    describeMajority(cluster) ??
    describeElection(cluster) ??
    describeNewLeader(cluster) ??
    (third && { head: say("hasThirdVote", third.to, third.seq), text: say("whyThirdVote") })
  );
}
