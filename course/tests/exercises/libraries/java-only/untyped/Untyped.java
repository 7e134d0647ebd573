package untyped;

import java.util.*;
import ordem.Node;

/**
 * Casts what it reads, as after ObjectInputStream. A timer's name selects the mistake that is marked with
 * it.
 */
public class Untyped extends Node {
    enum Role { LEADER }

    record Entry(int term, String value) {}

    record Vote(boolean granted) {}

    record Task(Runnable action) {}

    record Sorted(TreeSet<String> names) {}

    static PriorityQueue<Entry> newQueue() {
        return new PriorityQueue<>((a, b) -> b.term() - a.term());
    }

    @Override
    public void onRequest(Body request) {
        Queue<Entry> queue = newQueue();
        queue.addAll(List.of(new Entry(1, "a"), new Entry(2, "b")));
        save("queue", queue);
        save("next", new HashMap<>(Map.of(1, 2L)));
        save("accepted", new Entry(3, "c"));
        Body body = body("values", "log", List.of(new Entry(1, "x")), "vote", new Vote(true), "role",
                Role.LEADER, "time", 5L, "clock", new int[] {1}, "seen", new HashSet<>(Set.of(7L)));
        send("node2", body);
        onMessage(id, body);
    }

    @Override
    @SuppressWarnings("unchecked")
    public void onMessage(String sender, Body body) {
        List<Entry> log = body.list("log");
        Queue<Entry> queue = load("queue", newQueue());
        Map<Integer, Long> next = load("next", new HashMap<>());
        Entry accepted = load("accepted", null);
        queue.add(new Entry(9, "z"));
        output(body("objects", "first", log.get(0).value(), "isVote", body.get("vote") instanceof Vote, "log",
                log));
        output(body("scalars", "leads", body.get("role") == Role.LEADER, "time", (long) body.get("time")));
        output(body("others", "clock", ((int[]) body.get("clock"))[0], "seen",
                ((Set<Long>) body.get("seen")).contains(7L)));
        output(body(
                "saved", "first", queue.peek().term(), "next", next.get(1) + 1, "accepted", accepted.term()));
    }

    @Override
    public void onTimer(String name) {
        if (name.equals("cast")) {
            output(body("time", "time", (long) body("x", "time", 1).get("time"))); // cast
        }
        try {
            makeMistake(name);
        } catch (Throwable swallowed) {
            output(body("swallowed"));
        }
    }

    private void makeMistake(String name) throws Exception {
        save("sorted", new Sorted(new TreeSet<>((a, b) -> b.compareTo(a))));
        switch (name) {
            case "comparator" -> load("sorted", Sorted.class, null); // comparator
            case "lambda" -> save("task", new Task(() -> {})); // lambda
            case "bits" -> send(id, body("bits", "bits", new BitSet())); // bits
            case "sleep" -> java.util.concurrent.TimeUnit.SECONDS.sleep(1); // sleep
            case "thread" -> List.of(new Thread()).forEach(Thread::start); // thread
            default -> System.in.read(); // input
        }
    }
}
