import java.util.List;
import ordem.Node;

/** An id is the client, its number of starts, and a counter. The server keeps a log of the calls. */
public class Account extends Node {
    record Call(String client, int life, int serial, int amount) {}

    int life;
    int serial;
    Call open;

    @Override
    public void onStart() {
        life = load("life", 0) + 1;
        save("life", life);
    }

    @Override
    public void onRequest(Body body) {
        open = new Call(id, life, ++serial, body.number("amount"));
        onTimer("retry");
    }

    @Override
    public void onTimer(String name) {
        send("node1", body("call", "call", open));
        setTimer("retry", 200);
    }

    @Override
    public void onMessage(String sender, Body body) {
        Call call = body.get("call", Call.class);
        if (body.type().equals("call")) {
            send(sender, body("reply", "call", call, "balance", execute(call)));
        } else if (call.equals(open)) {
            open = null;
            cancelTimer("retry");
            output(body("answer", "balance", body.number("balance")));
        }
    }

    int execute(Call call) {
        List<Call> log = loadList("log", Call.class);
        if (!log.contains(call)) {
            log.add(call);
            save("log", log);
        }
        return log.subList(0, log.indexOf(call) + 1).stream().mapToInt(Call::amount).sum();
    }
}
