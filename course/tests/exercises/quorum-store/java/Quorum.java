import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import ordem.Node;

/** Attiya, Bar-Noy and Dolev, with a timer for each request. */
public class Quorum extends Node {
    record Copy(int number, String writer, String value) {
        boolean isNewerThan(Copy other) {
            return number != other.number ? number > other.number : writer.compareTo(other.writer) > 0;
        }
    }

    static final Copy EMPTY = new Copy(0, "", null);

    static class Operation {
        String key;
        boolean isRead;
        String value;
        String phase = "get";
        Copy newest = EMPTY;
        Set<String> heard = new HashSet<>();
    }

    final Map<String, Operation> open = new HashMap<>();

    @Override
    public void onRequest(Body body) {
        Operation operation = new Operation();
        operation.key = body.text("key");
        operation.isRead = body.type().equals("read");
        operation.value = body.type().equals("write") ? body.text("value") : null;
        open.put(body.text("id"), operation);
        onTimer(body.text("id"));
    }

    @Override
    public void onTimer(String name) {
        Operation operation = open.get(name);
        for (String node : nodes) {
            send(node, body(operation.phase, "id", name, "key", operation.key, "copy", operation.newest));
        }
        setTimer(name, 300);
    }

    @Override
    public void onMessage(String sender, Body body) {
        String name = body.text("id");
        Copy copy = body.get("copy", Copy.class);
        if (!body.type().equals("ok")) {
            Copy own = load(body.text("key"), Copy.class, EMPTY);
            if (body.type().equals("set") && copy.isNewerThan(own)) {
                save(body.text("key"), copy);
            }
            send(sender, body("ok", "id", name, "phase", body.type(), "copy", own));
        } else if (open.containsKey(name) && open.get(name).phase.equals(body.text("phase"))) {
            onReply(name, open.get(name), sender, copy);
        }
    }

    void onReply(String name, Operation operation, String sender, Copy copy) {
        if (operation.phase.equals("get") && copy.isNewerThan(operation.newest)) {
            operation.newest = copy;
        }
        operation.heard.add(sender);
        if (operation.heard.size() <= nodes.size() / 2) {
            return;
        }
        if (operation.phase.equals("set")) {
            open.remove(name);
            cancelTimer(name);
            output(body("answer", "id", name, "value", operation.newest.value()));
            return;
        }
        if (!operation.isRead) {
            operation.newest = new Copy(operation.newest.number() + 1, name, operation.value);
        }
        operation.phase = "set";
        operation.heard.clear();
        onTimer(name);
    }
}
