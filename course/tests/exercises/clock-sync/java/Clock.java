import ordem.Node;

/** As in the Berkeley algorithm, the server polls the others, and sends each its correction. */
public class Clock extends Node {
    Long correction;
    long shown;
    boolean isAsked;

    @Override
    public void onStart() {
        if (id.equals("node1")) {
            correction = 0L;
            onTimer("poll");
        }
    }

    @Override
    public void onTimer(String name) {
        for (String other : others) {
            send(other, body("poll", "sent", System.currentTimeMillis()));
        }
        setTimer("poll", 1000);
    }

    @Override
    public void onMessage(String sender, Body body) {
        switch (body.type()) {
        case "poll" -> send(sender, body("clock", "sent", body.get("sent", Long.class), "clock", now()));
        case "clock" -> {
            long middle = (body.get("sent", Long.class) + now()) / 2;
            send(sender, body("adjust", "by", middle - body.get("clock", Long.class)));
        }
        default -> {
            correction = body.get("by", Long.class);
            answer();
        }
        }
    }

    @Override
    public void onRequest(Body body) {
        isAsked = true;
        answer();
    }

    void answer() {
        if (isAsked && correction != null) {
            isAsked = false;
            shown = Math.max(shown, now() + correction);
            output(body("time", "ms", shown));
        }
    }
}
