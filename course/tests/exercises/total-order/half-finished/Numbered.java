import ordem.Node;

/** A sequencer whose receivers trust the network: a number that comes too early is dropped. */
public class Numbered extends Node {
    int given;
    int expected = 1;

    public void onRequest(Body request) {
        send("node1", body("submit", "value", request.text("value")));
    }

    public void onMessage(String sender, Body message) {
        if (message.type().equals("submit")) {
            given++;
            for (String node : nodes) {
                send(node, body("ordered", "number", given, "value", message.text("value")));
            }
        } else if (message.number("number") == expected) {
            expected++;
            output(body("deliver", "value", message.text("value")));
        }
    }
}
