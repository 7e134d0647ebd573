import ordem.Node;

/**
 * Remote calls. The lab runs one copy of this node for each process.
 *
 * <p>To report a result:
 * <pre>
 * output(body("answer", "balance", balance));
 * </pre>
 */
public class Account extends Node {
    @Override
    public void onStart() {
        // The node starts. It has the fields id, nodes and others.
    }

    @Override
    public void onRequest(Body body) {
        if (body.type().equals("deposit")) {
            // Your code. It has body.number("amount").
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
