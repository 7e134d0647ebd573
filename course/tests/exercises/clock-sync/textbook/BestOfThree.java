import ordem.Node;

/* Cristian's method as in Coulouris et al.: t + Tround / 2, from the shortest of three round trips. */
public class BestOfThree extends Node {
    private static final String SERVER = "node1";

    private Double skew;
    private double bestSkew;
    private long bestRound;
    private long sentAt;
    private int tries;
    private int reads;
    private double shown;

    @Override
    public void onStart() {
        if (id.equals(SERVER)) {
            skew = 0.0;
        } else {
            onTimer("sync");
        }
    }

    @Override
    public void onTimer(String name) {
        tries = 0;
        bestRound = Long.MAX_VALUE;
        ask();
    }

    private void ask() {
        sentAt = System.currentTimeMillis();
        send(SERVER, body("mr"));
    }

    @Override
    public void onMessage(String sender, Body body) {
        long here = System.currentTimeMillis();
        if (body.type().equals("mr")) {
            send(sender, body("mt", "t", here));
            return;
        }
        long round = here - sentAt;
        if (round < bestRound) {
            bestRound = round;
            bestSkew = body.get("t", Long.class) + round / 2.0 - here;
        }
        if (++tries < 3) {
            ask();
            return;
        }
        skew = bestSkew;
        setTimer("sync", 400);
        answer();
    }

    @Override
    public void onRequest(Body body) {
        reads++;
        answer();
    }

    private void answer() {
        for (; skew != null && reads > 0; reads--) {
            shown = Math.max(shown, System.currentTimeMillis() + skew);
            output(body("time", "ms", shown));
        }
    }
}
