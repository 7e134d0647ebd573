package earlier;

import java.util.*;
import ordem.Node;

/** It has its own now and random, and reads the objects that it sent as maps. */
public class Earlier extends Node {
    enum Role { LEADER }

    record Entry(int term) {}

    private final Random random = new Random(42);

    private int now() {
        return 5;
    }

    Random random() {
        return random;
    }

    @Override
    public void onStart() {
        send("node2", body("append", "log", List.of(new Entry(7)), "role", Role.LEADER));
    }

    @Override
    public void onMessage(String sender, Body body) {
        List<Body> log = body.list("log");
        String role = (String) body.get("role");
        output(body("read", "term", log.get(0).number("term"), "role", role, "now", now(), "random",
                random().nextInt(10)));
    }
}
