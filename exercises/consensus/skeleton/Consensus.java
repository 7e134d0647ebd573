import ordem.Node;

/* Consensus.
 * The lab runs one copy of this node for each process.
 *
 * To report a result:
 *     output(body("decide", "value", value));
 *
 * Also report the steps, in which the lab finds deep mistakes.
 * The page says when to report each:
 *     output(body("promise", "ballot", ballot, "accepted", accepted));
 *     output(body("accept", "ballot", ballot, "value", value));
 */
public class Consensus extends Node {
    @Override
    public void onStart() {
        // The node starts.
        // It has the fields id, nodes and others.
    }

    @Override
    public void onRequest(Body body) {
        if (body.type().equals("propose")) {
            // Your code. The request has:
            // body.text("value")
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
