/* Raft.
 * The lab runs one copy of this node for each process.
 *
 * To report a result:
 *     this.output({ type: "leader", term: term });
 *     this.output({ type: "apply", index: index, value: value });
 *
 * Also report the steps, in which the lab finds deep mistakes.
 * The page says when to report each:
 *     this.output({ type: "term", term: term });
 *     this.output({ type: "vote", term: term,
 *         candidate: candidate });
 *     this.output({ type: "log", entries: pairs });
 *     this.output({ type: "stored", term: term, index: index });
 *     this.output({ type: "match", term: term, follower: follower,
 *         index: index });
 */
const { Node } = require("ordem");

module.exports = class Raft extends Node {
    onStart() {
        // Create the node's variables here.
        // It has this.id, this.nodes and this.others.
    }

    onRequest(body) {
        if (body.type === "append") {
            // Your code. The request has:
            // body.value
        } else if (body.type === "read") {
            // Only for the challenge. The request has:
            // body.id
        }
    }

    onMessage(sender, body) {
        // Gets what another node sent with:
        // this.send(to, { type: "hello" })
    }

    onTimer(name) {
        // Runs after this.setTimer(name, ms).
    }
};
