import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;
import ordem.Node;

/* Total order by the time stamps (T, i) of Coulouris et al., packed into one number. The higher node wins
 * a tie. A value is stable when each other node has sent a stamp that is not lower. A node acknowledges
 * only if it has not yet multicast such a stamp. */
public class Stable extends Node {
    private final TreeMap<Integer, String> holdBack = new TreeMap<>();
    private final Map<String, Integer> seen = new HashMap<>();
    private int counter;
    private int lastSent;

    private void multicast(String value) {
        lastSent = ++counter * 10 + 9 - nodes.indexOf(id);
        for (String other : others) {
            send(other, body("stamp", "at", lastSent, "value", value));
        }
    }

    private boolean isStable(int stamp) {
        return others.stream().allMatch(other -> seen.getOrDefault(other, 0) >= stamp);
    }

    @Override
    public void onRequest(Body body) {
        multicast(body.text("value"));
        holdBack.put(lastSent, body.text("value"));
    }

    @Override
    public void onMessage(String sender, Body body) {
        int at = body.number("at");
        counter = Math.max(counter, at / 10);
        seen.put(sender, at);
        if (body.get("value") != null) {
            holdBack.put(at, body.text("value"));
            if (lastSent < at) {
                multicast(null);
            }
        }
        while (!holdBack.isEmpty() && isStable(holdBack.firstKey())) {
            output(body("deliver", "value", holdBack.pollFirstEntry().getValue()));
        }
    }
}
