/* Counts the votes and the promises of Paxos, from the messages that the rules have sent and received. */

/** @typedef {import("./cluster.js").Cluster} Cluster */
/** @typedef {import("./cluster.js").Message} Message */
/** @typedef {import("./cluster.js").Process} Process */

export const MAJORITY = 2;

/** That of node1, which leads when a step begins. */
export const FIRST_BALLOT = 11;

/** For each number, the votes that count at this node, in the order of their arrival. As in
 * paxos/rules/learner.c, a higher ballot replaces the votes of a lower one, unless those are a majority.
 * @param {Process} node
 * @returns {Message[][]} */
export function countVotes({ received }) {
  /** @type {Message[][]} */
  const tallies = [];
  for (const vote of received.filter(({ kind }) => kind === "vote")) {
    const votes = tallies[vote.seq];
    if (votes === undefined || (vote.ballot > votes[0].ballot && votes.length < MAJORITY)) {
      tallies[vote.seq] = [vote];
    } else if (vote.ballot === votes[0].ballot && votes.every(({ from }) => from !== vote.from)) {
      votes.push(vote);
    }
  }
  return tallies.filter(Boolean);
}

/** The votes that the last move has put into this place of a tally.
 * @param {Cluster} cluster
 * @param {number} place from 1 */
export function findFreshVotes({ nodes, arrivals }, place) {
  const votes = nodes.flatMap(countVotes).map((tally) => tally[place - 1]);
  return votes.filter((vote) => arrivals.includes(vote));
}

/** @param {Cluster} cluster
 * @param {"vote" | "promise"} kind
 * @param {number} ballot */
function findSenders({ nodes }, kind, ballot) {
  return nodes.filter(({ sent }) => sent.some((each) => each.kind === kind && each.ballot === ballot));
}

/** The nodes that have voted under the first leader.
 * @param {Cluster} cluster */
export const findFirstVoters = (cluster) => findSenders(cluster, "vote", FIRST_BALLOT);

/** The nodes that have promised in the latest election, if the step has had one.
 * @param {Cluster} cluster */
export function findPromisers(cluster) {
  const ballot = Math.max(...cluster.nodes.map(({ promised }) => promised));
  return ballot > FIRST_BALLOT ? findSenders(cluster, "promise", ballot) : [];
}
