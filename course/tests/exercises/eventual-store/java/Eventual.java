import java.util.HashMap;
import java.util.Map;
import ordem.Node;

/** A hybrid clock: the time of day, but later than the version that it replaces. Peers take turns. */
public class Eventual extends Node {
    record Copy(long time, String writer, String value) {
        Copy newer(Copy other) {
            boolean wins = time != other.time ? time > other.time : writer.compareTo(other.writer) > 0;
            return wins ? this : other;
        }
    }

    static class State {
        Map<String, Copy> copies = new HashMap<>();
        Map<String, Integer> counts = new HashMap<>();
    }

    static final Copy EMPTY = new Copy(0, "", null);

    final State state = load("state", State.class, new State());
    int turn;

    @Override
    public void onStart() {
        setTimer("gossip", 200);
    }

    @Override
    public void onRequest(Body body) {
        Object result = null;
        switch (body.type()) {
        case "read" -> result = state.copies.getOrDefault(body.text("key"), EMPTY).value();
        case "write" -> put(body.text("key"), body.text("value"));
        case "delete" -> put(body.text("key"), null);
        case "increment" -> state.counts.merge(id, 1, Integer::sum);
        default -> result = state.counts.values().stream().mapToInt(count -> count).sum();
        }
        save("state", state);
        output(body("answer", "id", body.text("id"), "value", result));
    }

    void put(String key, String value) {
        long time = Math.max(System.currentTimeMillis(), state.copies.getOrDefault(key, EMPTY).time() + 1);
        state.copies.put(key, new Copy(time, id, value));
    }

    @Override
    public void onTimer(String name) {
        turn = (turn + 1) % others.size();
        send(others.get(turn), body("state", "state", state));
        setTimer("gossip", 200);
    }

    @Override
    public void onMessage(String sender, Body body) {
        State other = body.get("state", State.class);
        other.copies.forEach((key, copy) -> state.copies.merge(key, copy, Copy::newer));
        other.counts.forEach((node, count) -> state.counts.merge(node, count, Math::max));
        save("state", state);
    }
}
