import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import ordem.Node;

/** Majorities, versions with the writer's name, and deletes. No write-back, no retry and no disk. */
public class ReadsOnce extends Node {
    record Copy(int number, String writer, String value) {
        boolean isNewerThan(Copy other) {
            return number != other.number ? number > other.number : writer.compareTo(other.writer) > 0;
        }
    }

    static final Copy EMPTY = new Copy(0, "", null);

    final Map<String, Copy> copies = new HashMap<>();
    final Map<String, Body> requests = new HashMap<>();
    final Map<String, Copy> newest = new HashMap<>();
    final Map<String, Set<String>> heard = new HashMap<>();

    @Override
    public void onRequest(Body body) {
        requests.put(body.text("id"), body);
        toAll(body("query", "id", body.text("id"), "key", body.text("key")));
    }

    void toAll(Body message) {
        nodes.forEach(node -> send(node, message));
    }

    @Override
    public void onMessage(String sender, Body body) {
        String name = body.text("id");
        switch (body.type()) {
            case "query" -> {
                send(sender, body("copy", "id", name, "copy", copies.getOrDefault(body.text("key"), EMPTY)));
            }
            case "store" -> {
                keepNewer(copies, body.text("key"), body);
                send(sender, body("stored", "id", name));
            }
            case "copy" -> {
                keepNewer(newest, name, body);
                if (completesMajority(sender, body)) {
                    endQuery(name, requests.get(name), newest.get(name));
                }
            }
            default -> {
                if (completesMajority(sender, body)) {
                    output(body("answer", "id", name, "value", null));
                }
            }
        }
    }

    void keepNewer(Map<String, Copy> map, String key, Body body) {
        map.merge(key, body.get("copy", Copy.class), (old, copy) -> copy.isNewerThan(old) ? copy : old);
    }

    boolean completesMajority(String sender, Body reply) {
        Set<String> senders = heard.computeIfAbsent(reply.type() + reply.text("id"), key -> new HashSet<>());
        return senders.add(sender) && senders.size() == nodes.size() / 2 + 1;
    }

    void endQuery(String name, Body request, Copy found) {
        if (request.type().equals("read")) {
            output(body("answer", "id", name, "value", found.value()));
            return;
        }
        String value = request.type().equals("write") ? request.text("value") : null;
        Copy copy = new Copy(found.number() + 1, id, value);
        toAll(body("store", "id", name, "key", request.text("key"), "copy", copy));
    }
}
