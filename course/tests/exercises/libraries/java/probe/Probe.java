package probe;

import java.util.List;
import java.util.Random;
import ordem.Node;

/** Uses each part of the library. A timer's name selects the mistake that is marked with it. */
public class Probe extends Node {
    private record Entry(long term, String value) {}

    private static final class Worker extends Thread {}

    private final List<Entry> saved = loadList("saved", Entry.class);

    @Override
    public void onStart() {
        output(body("started", "id", id, "others", others, "given", given, "restarted", restarted,
                "saved", saved));
    }

    @Override
    public void onRequest(Body body) {
        output(body("count", "count", ++Tally.count));
    }

    @Override
    public void onMessage(String sender, Body body) {
        save("saved", body.list("entries", Entry.class));
        send(sender, body(body.type(), "text", body.text("text"), "flag", body.flag("flag"),
                "matrix", body.get("matrix", int[][].class), "entries", load("saved", new Entry[0])));
        setTimer("once", 5);
        setTimer("random", 5, 10);
        cancelTimer("once");
        System.out.println("olá " + body.text("text"));
        System.err.print("no newline");
    }

    @Override
    public void onTimer(String name) {
        try {
            makeMistake(name);
        } catch (InterruptedException ignored) {
            // Solutions that sleep have such a clause.
        }
        while (name.equals("flood")) {
            send("node1", body("hello")); // flood
        }
        while (name.equals("stuck")) {
            Tally.count++;
        }
    }

    private void makeMistake(String name) throws InterruptedException {
        switch (name) {
            case "exception" -> Tally.fail();
            case "sleep" -> Thread.sleep(1000); // sleep
            case "thread" -> new Worker().start(); // thread
            case "random" -> new Random().nextInt(6); // random
            case "clock" -> System.nanoTime(); // clock
            case "exit" -> System.exit(0); // exit
            case "no-node" -> send("node9", body("hello")); // no-node
            case "no-type" -> output(new Body()); // no-type
            case "no-json" -> save("saved", new Object()); // no-json
            case "bad-time" -> setTimer("late", 10, 5); // bad-time
            default -> {}
        }
    }
}
