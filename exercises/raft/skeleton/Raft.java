import ordem.Node;

/**
 * Raft. The lab runs one copy of this node for each process.
 *
 * <p>To report a result:
 * <pre>
 * output(body("leader", "term", term));
 * output(body("apply", "index", index, "value", value));
 * </pre>
 */
public class Raft extends Node {
    @Override
    public void onStart() {
        // The node starts. It has the fields id, nodes and others.
    }

    @Override
    public void onRequest(Body body) {
        if (body.type().equals("append")) {
            // Your code. The request has body.text("value").
        } else if (body.type().equals("read")) {
            // Only for the challenge. The request has body.text("id").
        }
    }

    @Override
    public void onMessage(String sender, Body body) {
        // Gets what another node sent with send(to, body("hello")).
    }

    @Override
    public void onTimer(String name) {
        // Runs after setTimer(name, ms).
    }
}
