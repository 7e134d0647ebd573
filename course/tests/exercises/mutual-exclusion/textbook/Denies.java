import java.util.LinkedList;
import java.util.Queue;
import ordem.Node;

/* The coordinator of van Steen and Tanenbaum, in the variant that answers "permission denied".
 * It is the second node, it serves its own client without messages, and it confirms each release. */
public class Denies extends Node {
    private final Queue<String> queue = new LinkedList<>();
    private String owner;

    private String coordinator() {
        return nodes.get(1);
    }

    @Override
    public void onRequest(Body body) {
        if (!id.equals(coordinator())) {
            send(coordinator(), body(body.type().equals("acquire") ? "Request" : "Release"));
        } else if (body.type().equals("acquire")) {
            request(id);
        } else {
            release();
        }
    }

    @Override
    public void onMessage(String sender, Body body) {
        switch (body.type()) {
            case "Request" -> request(sender);
            case "Release" -> {
                send(sender, body("Released"));
                release();
            }
            case "Reply" -> {
                if (body.flag("ok")) {
                    output(body("enter"));
                }
            }
            default -> { }
        }
    }

    private void request(String node) {
        if (owner == null) {
            grant(node);
            return;
        }
        queue.add(node);
        if (!node.equals(id)) {
            send(node, body("Reply", "ok", false));
        }
    }

    private void release() {
        owner = null;
        if (!queue.isEmpty()) {
            grant(queue.remove());
        }
    }

    private void grant(String node) {
        owner = node;
        if (node.equals(id)) {
            output(body("enter"));
        } else {
            send(node, body("Reply", "ok", true));
        }
    }
}
