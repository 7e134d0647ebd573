import java.util.HashMap;
import java.util.Map;
import ordem.Node;

/** Filters and retries. The server saves its balance, but not its replies; the client saves nothing. */
public class OnlyBalanceSaved extends Node {
    final Map<String, Integer> replies = new HashMap<>();
    int serial;
    Body pending;

    @Override
    public void onRequest(Body body) {
        pending = body("add", "call", id + "-" + ++serial, "amount", body.number("amount"));
        onTimer("again");
    }

    @Override
    public void onTimer(String name) {
        if (pending != null) {
            send("node1", pending);
            setTimer("again", 100);
        }
    }

    @Override
    public void onMessage(String sender, Body body) {
        String call = body.text("call");
        if (body.type().equals("add")) {
            if (!replies.containsKey(call)) {
                int balance = load("balance", 0) + body.number("amount");
                save("balance", balance);
                replies.put(call, balance);
            }
            send(sender, body("added", "call", call, "balance", replies.get(call)));
        } else if (pending != null && pending.text("call").equals(call)) {
            pending = null;
            output(body("answer", "balance", body.number("balance")));
        }
    }
}
