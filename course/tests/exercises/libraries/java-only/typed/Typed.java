package typed;

import java.math.BigDecimal;
import java.time.Instant;
import java.util.*;
import java.util.concurrent.atomic.AtomicInteger;
import ordem.Node;

/** Names the type of all that it reads. Sender and receiver output the same descriptions. */
public class Typed extends Node {
    enum Role { LEADER, FOLLOWER }

    record Entry(int term, String value) {}

    sealed interface Command permits Put, Stop {}

    record Put(String key, long value) implements Command {}

    record Stop() implements Command {}

    record Box<T>(T content, List<? extends T> more) {}

    abstract static class Message {
        static int created;
        private final int number = ++created;
    }

    static class Request extends Message {
        final int number;

        Request(String text) {
            number = text.length();
        }
    }

    static class Cached {
        final int key;
        final transient List<String> notes = new ArrayList<>();

        Cached(int key) {
            this.key = key;
        }
    }

    class Inner {
        int value = 3;

        String owner() {
            return others.contains(id) ? "wrong" : "the reader";
        }
    }

    static class Clock extends HashMap<Integer, Long> {
        private static final long serialVersionUID = 1;
        int owner;

        Clock(int owner) {
            this.owner = owner;
            put(owner, 1L);
        }
    }

    static class Longest implements Comparator<String> {
        @Override
        public int compare(String a, String b) {
            return b.length() - a.length();
        }
    }

    static final Comparator<Entry> BY_VALUE = Comparator.comparing(Entry::value);

    static class Fields {
        Set<Integer> reversed = new TreeSet<>(Comparator.reverseOrder());
        Queue<Entry> byConstant = new PriorityQueue<>(BY_VALUE);
        Map<String, Role> byClass = new TreeMap<>(new Longest());
        TreeSet<Integer> byLambda = new TreeSet<>((a, b) -> a % 10 - b % 10);
        Queue<Integer> natural = new PriorityQueue<>();
        Map<Entry, Set<Role>> byEntry = new HashMap<>();
        Map<Role, Integer> byRole = new EnumMap<>(Role.class);
        EnumSet<Role> roles = EnumSet.of(Role.FOLLOWER);
        Message[] messages = {new Request("abc"), null};
        List<Object> mixed = new ArrayList<>(List.of(1L, 'c', 2.0f, Role.LEADER, Set.of(4L), new UUID(1, 2)));
        Instant at = Instant.ofEpochMilli(5);
        BigDecimal amount = new BigDecimal("0.10");
        AtomicInteger count = new AtomicInteger(4);

        void add(int n) {
            reversed.add(n);
            byConstant.add(new Entry(n, "v" + (100 - n)));
            byClass.put("x".repeat(n), Role.LEADER);
            byLambda.add(n);
            natural.add(20 - n);
            byEntry.put(new Entry(n, ""), Set.of(Role.LEADER));
            byRole.merge(Role.LEADER, n, Integer::sum);
        }

        String describe() {
            add(11);
            List<String> classes = mixed.stream().map(Typed::withClass).toList();
            return List
                    .of(reversed, byConstant.peek(), byClass, byLambda, natural.peek(), byEntry, byRole,
                            roles, ((Request) messages[0]).number, messages[0].number, classes,
                            at, amount, count)
                    .toString();
        }
    }

    static String withClass(Object value) {
        return value instanceof Set<?> set ? withClass(set.iterator().next())
                                           : value.getClass() + " " + value;
    }

    @Override
    public void onRequest(Body request) {
        Fields fields = new Fields();
        fields.add(2);
        fields.add(13);
        Body body = body("values", "log", List.of(new Entry(1, "x")), "clock", new int[] {1, 2}, "fields",
                fields, "commands", List.of(new Put("k", 1), new Stop()), "message", new Request("four"),
                "box", new Box<>(7L, List.of(Role.LEADER)), "inner", new Inner(), "vector", new Clock(2),
                "cached", new Cached(1));
        save("command", new Put("saved", 2));
        send("node2", body);
        onMessage(id, body);
    }

    @Override
    public void onMessage(String sender, Body body) {
        Box<?> box = body.get("box", Box.class);
        Clock vector = body.get("vector", Clock.class);
        tell(body.list("log", Entry.class) + Arrays.toString(body.get("clock", int[].class)));
        tell(body.get("cached", Cached.class).notes.toString());
        tell(body.get("fields", Fields.class).describe());
        tell(body.list("commands", Command.class) + " " + load("command", Command.class, new Stop()));
        tell(withClass(box.content()) + withClass(box.more().get(0)));
        tell(body.get("message", Message.class).getClass() + " " + body.get("message", Message.class).number);
        tell(body.get("inner", Inner.class).owner() + vector.owner + vector.get(2));
    }

    void tell(String text) {
        output(body("value", "text", text));
    }
}
