import java.util.ArrayList;
import java.util.List;
import ordem.Node;

/** Ricart and Agrawala: ask all nodes, and enter when all have replied. */
public class RicartAgrawala extends Node {
    private enum State { RELEASED, WANTED, HELD }

    private State state = State.RELEASED;
    private int clock;
    private int askedAt;
    private int missing;
    private final List<String> deferred = new ArrayList<>();

    @Override
    public void onRequest(Body body) {
        if (body.type().equals("acquire")) {
            state = State.WANTED;
            askedAt = ++clock;
            missing = others.size();
            for (String other : others) {
                send(other, body("request", "time", askedAt));
            }
        } else {
            state = State.RELEASED;
            for (String other : deferred) {
                send(other, body("reply"));
            }
            deferred.clear();
        }
    }

    @Override
    public void onMessage(String sender, Body body) {
        if (body.type().equals("request")) {
            int time = body.number("time");
            clock = Math.max(clock, time) + 1;
            boolean isFirst = askedAt < time || (askedAt == time && id.compareTo(sender) < 0);
            if (state == State.HELD || (state == State.WANTED && isFirst)) {
                deferred.add(sender);
            } else {
                send(sender, body("reply"));
            }
        } else if (--missing == 0) {
            state = State.HELD;
            output(body("enter"));
        }
    }
}
