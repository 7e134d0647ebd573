import java.util.*;

/** Lamport's totally ordered multicast: each node acknowledges each command to all. */
public class Lamport extends Ordem.Rule {
    private List<Object> members;
    private String me;
    private long clock;
    private final Map<Object, Long> latest = new HashMap<>();
    private final TreeMap<Long, Map<String, Object>> queue = new TreeMap<>();

    public void init(String nodeId, List<Object> members) {
        this.me = nodeId;
        this.members = members;
    }

    /** The member's index breaks ties. */
    private long nextTime() {
        return ++clock * members.size() + members.indexOf(me);
    }

    public void submit(Map<String, Object> command) {
        command.put("stamp", nextTime());
        send(command);
    }

    public void receive(Map<String, Object> message) {
        long time = (Long) message.get("stamp");
        if (time <= latest.getOrDefault(message.get("sender_id"), 0L)) {
            return; // a repeat
        }
        latest.put(message.get("sender_id"), time);
        clock = Math.max(clock, time / members.size());
        if (!message.get("command_type").equals("RULE")) {
            queue.put(time, message);
            send(Map.of("command_type", "RULE", "sender_id", me, "stamp", nextTime()));
        }
        while (!queue.isEmpty() && latest.size() == members.size()
                && queue.firstKey() <= Collections.min(latest.values())) {
            deliver(queue.pollFirstEntry().getValue());
        }
    }

    public static void main(String[] arguments) throws Exception {
        Ordem.run(Lamport::new);
    }
}
