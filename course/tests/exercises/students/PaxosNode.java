import java.io.Serializable;
import java.util.*;
import java.util.concurrent.ThreadLocalRandom;

/** Paxos with one saved object, ballots as keys of a map, and a random back-off without a cap. */
public class PaxosNode extends Node {
    record Ballot(int round, String node) implements Comparable<Ballot>, Serializable {
        public int compareTo(Ballot other) {
            return Comparator.comparingInt(Ballot::round).thenComparing(Ballot::node).compare(this, other);
        }
    }

    static class Stable implements Serializable {
        private static final long serialVersionUID = 1L;
        int round;
        Ballot promised = new Ballot(0, "");
        Ballot accepted;
        Object value;
    }

    Stable stable = load("stable", new Stable());
    Map<Ballot, Set<String>> acceptedBy = new HashMap<>();
    Map<String, Stable> promises = new HashMap<>();
    Ballot current;
    Object proposal;
    Object decided;
    long backoff = 100;

    @Override
    public void onRequest(Body body) {
        if (decided != null) {
            broadcast(body("LEARN", "value", decided));
        } else if (proposal == null) {
            proposal = body.get("value");
            onTimer("retry");
        }
    }

    @Override
    public void onTimer(String name) {
        stable.round = Math.max(stable.round, stable.promised.round()) + 1;
        save("stable", stable);
        current = new Ballot(stable.round, id);
        promises.clear();
        broadcast(body("PREPARE", "ballot", current));
        setTimer("retry", backoff + ThreadLocalRandom.current().nextLong(backoff));
        backoff *= 2;
    }

    @Override
    public void onMessage(String sender, Body body) {
        if (body.type().equals("LEARN")) {
            learn(body.get("value"));
            return;
        }
        Ballot ballot = body.get("ballot", Ballot.class);
        switch (body.type()) {
            case "PREPARE", "ACCEPT" -> asAcceptor(sender, ballot, body);
            case "PROMISE" -> onPromise(sender, ballot, body.get("state", Stable.class));
            case "NACK" -> stable.round = Math.max(stable.round, ballot.round());
            default -> {
                acceptedBy.computeIfAbsent(ballot, b -> new HashSet<>()).add(sender);
                if (acceptedBy.get(ballot).size() > nodes.size() / 2) learn(body.get("value"));
            }
        }
    }

    void asAcceptor(String sender, Ballot ballot, Body body) {
        if (ballot.compareTo(stable.promised) < 0) {
            send(sender, body("NACK", "ballot", stable.promised));
            return;
        }
        stable.promised = ballot;
        if (body.type().equals("PREPARE")) {
            save("stable", stable);
            send(sender, body("PROMISE", "ballot", ballot, "state", stable));
        } else {
            stable.accepted = ballot;
            stable.value = body.get("value");
            save("stable", stable);
            send(sender, body("ACCEPTED", "ballot", ballot, "value", stable.value));
        }
    }

    void onPromise(String sender, Ballot ballot, Stable state) {
        if (!ballot.equals(current) || promises.putIfAbsent(sender, state) != null) return;
        if (promises.size() == nodes.size() / 2 + 1) {
            Object value = promises.values().stream().filter(s -> s.accepted != null)
                    .max(Comparator.comparing(s -> s.accepted)).map(s -> s.value).orElse(proposal);
            broadcast(body("ACCEPT", "ballot", ballot, "value", value));
        }
    }

    void learn(Object value) {
        if (decided != null) return;
        decided = value;
        cancelTimer("retry");
        output(body("decide", "value", value));
        broadcast(body("LEARN", "value", value));
    }

    void broadcast(Body body) {
        for (String node : nodes) send(node, body);
    }
}
