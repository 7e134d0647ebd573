/* Consensus.
 * The lab runs one copy of this node for each process.
 *
 * To report a result:
 *     this.output({ type: "decide", value: value });
 *
 * Also report the steps, in which the lab finds deep mistakes.
 * The page says when to report each:
 *     this.output({ type: "promise", ballot: ballot,
 *         accepted: accepted });
 *     this.output({ type: "accept", ballot: ballot,
 *         value: value });
 */
const { Node } = require("ordem");

module.exports = class Consensus extends Node {
    onStart() {
        // Create the node's variables here.
        // It has this.id, this.nodes and this.others.
    }

    onRequest(body) {
        if (body.type === "propose") {
            // Your code. The request has:
            // body.value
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
