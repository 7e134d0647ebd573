import ordem.Node;

/* Raft.
 * The lab runs one copy of this node for each process.
 *
 * To report a result:
 *     output(body("leader", "term", term));
 *     output(body("apply", "index", index, "value", value));
 *
 * Also report the steps, in which the lab finds deep mistakes.
 * The page says when to report each:
 *     output(body("term", "term", term));
 *     output(body("vote", "term", term, "candidate", candidate));
 *     output(body("log", "entries", pairs));
 *     output(body("stored", "term", term, "index", index));
 *     output(body("match", "term", term, "follower", follower,
 *         "index", index));
 */
public class Raft extends Node {
    @Override
    public void onStart() {
        // The node starts.
        // It has the fields id, nodes and others.
    }

    @Override
    public void onRequest(Body body) {
        if (body.type().equals("append")) {
            // Your code. The request has:
            // body.text("value")
        } else if (body.type().equals("read")) {
            // Only for the challenge. The request has:
            // body.text("id")
        }
    }

    @Override
    public void onMessage(String sender, Body body) {
        // Gets what another node sent with:
        // send(to, body("hello"))
    }

    @Override
    public void onTimer(String name) {
        // Runs after setTimer(name, ms).
    }
}
