import java.util.*;
import java.util.concurrent.*;

/** Vector clocks as a subclass of a map. After a delivery it looks through the buffer only once. */
public class CausalMulticast extends Node {
    static class VectorClock extends ConcurrentHashMap<String, Integer> {
        private static final long serialVersionUID = 1L;

        VectorClock(Collection<String> members) {
            members.forEach(member -> put(member, 0));
        }

        void tick(String member) {
            merge(member, 1, Integer::sum);
        }
    }

    class Message<T> {
        final String from = id;
        final VectorClock clock = CausalMulticast.this.clock;
        T payload;

        boolean canBeDelivered() {
            VectorClock local = CausalMulticast.this.clock;
            return nodes.stream().allMatch(
                    k -> k.equals(from) ? clock.get(k) == local.get(k) + 1 : clock.get(k) <= local.get(k));
        }
    }

    private final VectorClock clock = new VectorClock(nodes);
    private final List<Message<String>> buffer = new CopyOnWriteArrayList<>();

    @Override
    public void onRequest(Body body) {
        Message<String> message = new Message<>();
        message.payload = body.text("value");
        deliver(message);
        List<String> receivers = new ArrayList<>(others);
        Collections.shuffle(receivers);
        for (String receiver : receivers) send(receiver, body("data", "message", message));
    }

    @Override
    @SuppressWarnings("unchecked")
    public void onMessage(String sender, Body body) {
        Message<String> message = body.get("message", Message.class);
        if (!message.canBeDelivered()) {
            buffer.add(message);
            return;
        }
        deliver(message);
        for (Message<String> waiting : buffer) {
            if (waiting.canBeDelivered()) {
                deliver(waiting);
                buffer.remove(waiting);
            }
        }
    }

    private void deliver(Message<String> message) {
        clock.tick(message.from);
        output(body("deliver", "value", message.payload));
    }
}
