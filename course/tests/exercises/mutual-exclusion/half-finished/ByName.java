import java.util.ArrayDeque;
import java.util.Queue;
import ordem.Node;

/** Ricart and Agrawala without the clock: of two nodes that wait, the lower name goes first. */
public class ByName extends Node {
    enum State { OUT, WAITING, INSIDE }

    State state = State.OUT;
    int permissions;
    Queue<String> deferred = new ArrayDeque<>();

    public void onRequest(Body request) {
        if (request.type().equals("acquire")) {
            state = State.WAITING;
            permissions = 0;
            for (String other : others) {
                send(other, body("ask"));
            }
        } else {
            state = State.OUT;
            while (!deferred.isEmpty()) {
                send(deferred.remove(), body("ok"));
            }
        }
    }

    public void onMessage(String sender, Body message) {
        if (message.type().equals("ok")) {
            if (++permissions == others.size()) {
                state = State.INSIDE;
                output(body("enter"));
            }
        } else if (state == State.INSIDE || (state == State.WAITING && id.compareTo(sender) < 0)) {
            deferred.add(sender);
        } else {
            send(sender, body("ok"));
        }
    }
}
