package ordem;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * One process of a distributed system. A solution extends this class, and the lab calls one {@code on} method
 * at a time.
 *
 * <p>Bodies and saved values travel as JSON. They may hold strings, numbers, booleans, null, enums, arrays,
 * collections, maps, records, and objects of the solution's own classes. An object keeps its class. The
 * receiver names the type that it wants: {@code body.get("clock", int[].class)},
 * {@code body.list("entries", Entry.class)}.
 */
public abstract class Node {
    /** A shorter time-out is probably meant in seconds. */
    private static final int SHORT_TIMER_MS = 10;

    /** This node's name, such as "node2". */
    public final String id = Step.event.text("node");

    /** The names of all nodes, in the same order at each node. */
    public final List<String> nodes = Step.event.list("nodes", String.class);

    /** The same without this node. */
    public final List<String> others = new ArrayList<>(nodes);

    /** What the exercise gives to this node, such as its vote. */
    public final Body given = Step.event.body("given");

    /** Whether this node has crashed before. */
    public final boolean restarted = Step.event.flag("restarted");

    private final List<String> cluster = List.copyOf(nodes); // a solution may change `nodes`
    private final Map<String, String> disk = new LinkedHashMap<>(); // the saved values, as JSON

    @SuppressWarnings("this-escape")
    protected Node() {
        Step.node = this;
        others.remove(id);
        for (Map.Entry<String, Object> saved : Step.event.body("disk").entrySet()) {
            disk.put(saved.getKey(), Encoder.asRead(saved.getValue()));
        }
    }

    /** The node starts, or restarts after a crash. A crash keeps only what the node saved. */
    public void onStart() {}

    /** This node's client asks for something. The exercise lists the requests. */
    public void onRequest(Body body) {}

    /** A message arrives. */
    public void onMessage(String sender, Body body) {
        throw new Misuse(
                "a message arrives, but the class has no method onMessage(String sender, Body body)",
                "chegou uma mensagem, mas a classe não tem o método onMessage(String sender, Body body)");
    }

    /** A timer fires. */
    public void onTimer(String name) {
        throw new Misuse(
                "a timer fires, but the class has no method onTimer(String name)",
                "um temporizador disparou, mas a classe não tem o método onTimer(String name)");
    }

    /** Makes a body from its type, and pairs of a name and a value: {@code body("vote", "term", 3)}. */
    public static Body body(String type, Object... namesAndValues) {
        Body body = new Body();
        body.put("type", type);
        for (int i = 0; i < namesAndValues.length; i += 2) {
            if (!(namesAndValues[i] instanceof String name) || i + 1 == namesAndValues.length) {
                throw new Misuse(
                        "body: write pairs of a name and a value after the type: body(\"vote\", \"term\", 3)",
                        "body: após o tipo, escreva pares de nome e valor: body(\"vote\", \"term\", 3)");
            }
            body.put(name, namesAndValues[i + 1]);
        }
        return body;
    }

    /** Sends a copy of the body to a node, which may be this one. */
    public final void send(String to, Body body) {
        if (to == null || !cluster.contains(to)) {
            String names = String.join(", ", cluster);
            throw new Misuse(
                    "send: " + Encoder.plain(to) + " is not a node. The nodes are " + names,
                    "send: " + Encoder.plain(to) + " não é um nó. Os nós são " + names);
        }
        Step.act("send", to, new Encoder.Written(Encoder.exact(typed("send", body))));
    }

    /** Reports a result to the checker. The exercise lists the outputs. */
    public final void output(Body body) {
        Step.act("output", typed("output", body));
    }

    /** Calls {@code onTimer(name)} once, after that time. Replaces a pending timer of that name. */
    public final void setTimer(String name, long ms) {
        setTimer(name, ms, ms);
    }

    /** Sets a random time-out: the lab picks a time between the two. */
    public final void setTimer(String name, long ms, long atMostMs) {
        startTimer(name, ms, atMostMs);
    }

    /** The same for times with a fraction, such as {@code 150 + random() * 150}. */
    public void setTimer(String name, double ms) {
        startTimer(name, ms, ms);
    }

    public void setTimer(String name, double ms, double atMostMs) {
        startTimer(name, ms, atMostMs);
    }

    private static void startTimer(String name, double ms, double atMostMs) {
        if (!(ms >= 0 && ms <= atMostMs)) {
            throw new Misuse(
                    "setTimer: the times must be 0 ms or more, the smaller one first",
                    "setTimer: os tempos devem ser de 0 ms ou mais, o menor primeiro");
        }
        if (atMostMs > 0 && atMostMs < SHORT_TIMER_MS) {
            String where = Solution.place(new Throwable().getStackTrace());
            Step.act("timer", named("setTimer", name), written(ms), written(atMostMs), where);
        } else {
            Step.act("timer", named("setTimer", name), written(ms), written(atMostMs));
        }
    }

    /** A time without a needless fraction. The lab shortens a very long one anyway. */
    private static Object written(double ms) {
        return ms == Math.rint(ms) || ms > Integer.MAX_VALUE ? (Object) (int) ms : (Object) ms;
    }

    /**
     * This node's clock, in milliseconds since 1970. The clocks of two nodes differ. Call it as {@code
     * now()}: the parameter only lets a solution have its own method of this name.
     */
    public static long now(Void... none) {
        return Step.now();
    }

    /** A random number from 0 to below 1. Call it as {@code random()}. */
    public static double random(Void... none) {
        return Step.random().nextDouble();
    }

    /** Stops the timer of that name, if it is pending. */
    public final void cancelTimer(String name) {
        Step.act("cancel", named("cancelTimer", name));
    }

    /** Writes a copy of the value to this node's disk. One call is atomic; a crash may come between two. */
    public final void save(String key, Object value) {
        String json = Encoder.exact(value);
        Step.act("save", named("save", key), new Encoder.Written(json));
        disk.put(key, json);
    }

    /**
     * Returns a copy of the value that was last saved under the key, or {@code otherwise}. The copy has the
     * class of {@code otherwise}. For a list of records, use {@link #loadList}.
     */
    @SuppressWarnings("unchecked")
    public final <T> T load(String key, T otherwise) {
        if (!disk.containsKey(key)) {
            return otherwise;
        }
        Object saved = Json.read(disk.get(key));
        boolean isNamedObject = saved instanceof Body body && body.containsKey(Types.CLASS);
        boolean keepsClass = otherwise == null || isNamedObject && Types.isOwn(otherwise.getClass());
        Class<?> type = keepsClass ? Object.class : otherwise.getClass();
        return (T) Decoder.saved(type, saved, key, otherwise);
    }

    /** The same with a type, for a default of null: {@code load("accepted", Proposal.class, null)}. */
    public final <T> T load(String key, Class<T> type, T otherwise) {
        return disk.containsKey(key) ? Decoder.saved(type, Json.read(disk.get(key)), key, otherwise)
                                     : otherwise;
    }

    /** Returns a copy of a saved list, or an empty list: {@code loadList("log", Entry.class)}. */
    public final <T> List<T> loadList(String key, Class<T> itemType) {
        return Decoder.list(itemType, Json.read(disk.getOrDefault(key, "[]")), key);
    }

    private static Body typed(String method, Body body) {
        if (body == null || !(body.asRead("type") instanceof String)) {
            throw new Misuse(
                    method + ": the body must have a type, as in body(\"hello\")",
                    method + ": o corpo deve ter um tipo, como em body(\"hello\")");
        }
        return body;
    }

    private static String named(String method, String name) {
        if (name == null) {
            throw new Misuse(method + ": the name is null", method + ": o nome é null");
        }
        return name;
    }

    /** A message, a request or an output: a map from names to values, with a type. */
    public static final class Body extends LinkedHashMap<String, Object> {
        private static final long serialVersionUID = 1;

        public String type() {
            return text("type");
        }

        /** A string, or null if the field is null. */
        public String text(String name) {
            return get(name, String.class);
        }

        /** An int. For a long or a double, use {@code get(name, long.class)}. */
        public int number(String name) {
            return get(name, int.class);
        }

        public boolean flag(String name) {
            return get(name, boolean.class);
        }

        /** A nested body or map. */
        public Body body(String name) {
            return get(name, Body.class);
        }

        /** A field as an array, a record, an enum, or any other type that a body may hold. */
        public <T> T get(String name, Class<T> type) {
            return Decoder.field(type, field(name), name);
        }

        /** A list whose items have that type. */
        public <T> List<T> list(String name, Class<T> itemType) {
            return Decoder.list(itemType, field(name), name);
        }

        /** The same without a type. */
        @SuppressWarnings("unchecked")
        public <T> List<T> list(String name) {
            return (List<T>) list(name, Object.class);
        }

        /** A map from strings to values of that type. */
        public <T> Map<String, T> map(String name, Class<T> valueType) {
            Map<String, T> map = new LinkedHashMap<>();
            for (Map.Entry<String, Object> member : body(name).entrySet()) {
                if (!Types.CLASS.equals(member.getKey())) {
                    map.put(member.getKey(), Decoder.field(valueType, member.getValue(), name));
                }
            }
            return map;
        }

        /** A field without a type. Prefer {@link #get(String, Class)}, which needs no cast. */
        @Override
        public Object get(Object name) {
            Object value = asRead(name);
            if (Decoder.namesClass(value)) {
                value = Decoder.field(Object.class, value, (String) name);
                put((String) name, value);
            }
            return value;
        }

        @Override
        public Object getOrDefault(Object name, Object otherwise) {
            return containsKey(name) ? get(name) : otherwise;
        }

        /** The field as {@link Json} has read it, or as the solution has put it. */
        Object asRead(Object name) {
            return super.get(name);
        }

        private Object field(String name) {
            Object value = asRead(name);
            if (value == null && !containsKey(name)) {
                throw new Misuse(
                        Encoder.plain(this) + " has no field \"" + name + "\"",
                        Encoder.plain(this) + " não tem o campo \"" + name + "\"");
            }
            return value;
        }
    }
}
