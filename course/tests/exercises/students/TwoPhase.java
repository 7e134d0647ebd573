import java.time.Duration;
import java.util.*;

/** Two-phase commit with sealed messages. A participant that has voted yes aborts after a time-out. */
public class TwoPhase extends Node {
    sealed interface Msg permits Prepare, Vote, Decision {}

    record Prepare(UUID transaction) implements Msg {}

    record Vote(UUID transaction, boolean yes) implements Msg {}

    record Decision(Outcome outcome) implements Msg {}

    enum Outcome { COMMIT, ABORT }

    static final Duration TIMEOUT = Duration.ofSeconds(5);

    final Set<String> yesVotes = new HashSet<>();
    Outcome outcome = load("outcome", Outcome.class, null);

    @Override
    public void onStart() {
        if (outcome != null) decide(outcome);
        else if (restarted) decide(Outcome.ABORT);
    }

    @Override
    public void onRequest(Body body) {
        broadcast(new Prepare(UUID.randomUUID()));
        setTimer("timeout", TIMEOUT.toMillis());
    }

    @Override
    public void onMessage(String sender, Body body) {
        Msg msg = body.get("msg", Msg.class);
        if (msg instanceof Prepare prepare) {
            boolean yes = outcome == null && given.text("vote").equals("yes");
            send(sender, body("2pc", "msg", new Vote(prepare.transaction(), yes)));
            setTimer("timeout", TIMEOUT.toMillis());
        } else if (msg instanceof Vote vote && outcome == null) {
            if (vote.yes()) yesVotes.add(sender);
            if (!vote.yes() || yesVotes.size() == nodes.size()) {
                decide(vote.yes() ? Outcome.COMMIT : Outcome.ABORT);
                broadcast(new Decision(outcome));
            }
        } else if (msg instanceof Decision decision && outcome == null) {
            decide(decision.outcome());
        }
    }

    @Override
    public void onTimer(String name) {
        if (outcome == null) {
            decide(Outcome.ABORT);
            if (id.equals("node1")) broadcast(new Decision(outcome));
        }
    }

    void decide(Outcome decided) {
        outcome = decided;
        save("outcome", decided);
        output(body("decide", "outcome", decided.name().toLowerCase(Locale.ROOT)));
    }

    void broadcast(Msg msg) {
        nodes.forEach(node -> send(node, body("2pc", "msg", msg)));
    }
}
