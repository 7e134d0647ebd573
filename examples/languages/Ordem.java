import java.io.*;
import java.lang.reflect.Array;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.util.*;
import java.util.function.Supplier;
import java.util.regex.*;
import java.util.stream.Collectors;

/**
 * Helper for ordering rules in Java. A rule extends Ordem.Rule, and calls send, deliver and the other
 * actions. A message is a Map with "message_uuid", "sender_id", "key", "value" and, once it is numbered,
 * "seq" (a Long). System.out goes to standard error.
 *
 * <p>In a "stamp", arrays such as int[] arrive as they were sent. Other collections arrive as Lists, and
 * other whole numbers as Longs.
 */
public class Ordem {
    public static class Rule {
        private final List<Object> actions = new ArrayList<>();

        protected void send(Map<String, Object> message) { act("send", message); }
        protected void deliver(Map<String, Object> message) { act("deliver", message); }
        protected void hold(Map<String, Object> message) { act("hold", message); }
        protected void discard(Map<String, Object> message) { act("discard", message); }
        protected void recover() { actions.add(Map.of("action", "recover")); }

        /** Parts 1 and 2: sends to one of the members. */
        protected void send(Map<String, Object> message, Object to) {
            actions.add(Map.of("action", "send", "message", message, "to", to));
        }

        /** Parte 4. Its leader numbers a command by putting "seq" and "epoch" into it. */
        protected void record(Map<String, Object> message) { act("record", message); }
        protected void refuse(Map<String, Object> command) { act("refuse", command); }
        protected void stepDown() { actions.add(Map.of("action", "step_down")); }

        private void act(String name, Object message) {
            actions.add(Map.of("action", name, "message", message));
        }

        /** The events, as in order.h. */
        public void init(String nodeId, List<Object> members) { }
        public void submit(Map<String, Object> command) { }
        public void receive(Map<String, Object> message) { }
        public void tick(long nowMs) { }
        public void hear(long seq) { }
        public boolean install(long seq) { return false; }
        public void giveUp() { }

        /** The events of Parte 4. */
        public void lead(long epoch) { }
        public void hear(long epoch, long seq) { }
        public boolean install(long epoch, long seq) { return false; }

        /** What the node reads: next_seq and known_seq; in Parte 4 also epoch, known_epoch and leading. */
        public Map<String, Object> state() { return Map.of(); }
    }

    /** Answers events until the node exits. Each "init" creates a new rule object. */
    @SuppressWarnings("unchecked")
    public static void run(Supplier<Rule> newRule) throws IOException {
        BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        PrintStream out = new PrintStream(new FileOutputStream(FileDescriptor.out), true, "UTF-8");
        Rule rule = null;
        System.setOut(System.err);
        for (String line = in.readLine(); line != null; line = in.readLine()) {
            Map<String, Object> event = (Map<String, Object>) read(TOKEN.matcher(line));
            if (event.get("event").equals("init")) {
                rule = newRule.get();
            }
            boolean installed = dispatch(rule, event);

            Map<String, Object> state = new HashMap<>(rule.state());
            state.putAll(Map.of("action", "state", "installed", installed));
            rule.actions.add(state);
            out.println(write(rule.actions));
            rule.actions.clear();
        }
    }

    /** Calls the rule's method for an event. Returns the result of `install`, and false for other events. */
    @SuppressWarnings("unchecked")
    private static boolean dispatch(Rule rule, Map<String, Object> event) {
        Map<String, Object> message = (Map<String, Object>) event.get("message");
        Long epoch = (Long) event.get("epoch");
        Long seq = (Long) event.get("seq");
        switch ((String) event.get("event")) {
            case "init": rule.init((String) event.get("node_id"), (List<Object>) event.get("members")); break;
            case "submit": rule.submit(message); break;
            case "receive": rule.receive(message); break;
            case "tick": rule.tick((Long) event.get("now_ms")); break;
            case "lead": rule.lead(epoch); break;
            case "give_up": rule.giveUp(); break;
            case "hear":
                if (epoch != null) {
                    rule.hear(epoch, seq);
                } else {
                    rule.hear(seq);
                }
                break;
            case "install": return epoch != null ? rule.install(epoch, seq) : rule.install(seq);
        }
        return false;
    }

    /* JSON. An array is written with its type, as {"int[]":[1,2]}, so that it is read as an array. */

    private static final Map<String, Class<?>> ITEM_TYPES = Map.of(
            "int", int.class, "long", long.class, "double", double.class, "boolean", boolean.class,
            "Integer", Integer.class, "Long", Long.class, "String", String.class);

    /* A bracket, a string or another word. Commas and colons are skipped. */
    private static final Pattern TOKEN = Pattern.compile(
            "[\\s,:]*+(?:([{}\\[\\]])|\"([^\"\\\\]*+(?:\\\\.[^\"\\\\]*+)*+)\"|([^\\s,:{}\\[\\]\"]++))");
    private static final int BRACKET = 1, STRING = 2, WORD = 3; // the groups of TOKEN
    private static final Object END = new Object(); // what read() returns for a closing bracket

    /* Strings keep their escapes, so that a command is written back as it came. */
    private static Object read(Matcher token) {
        token.find();
        if (token.group(STRING) != null) {
            return token.group(STRING);
        }
        String word = token.group(WORD) != null ? token.group(WORD) : token.group(BRACKET);
        switch (word) {
            case "{": return readObject(token);
            case "[": return readList(token);
            case "}": case "]": return END;
            case "null": return null;
            case "true": case "false": return Boolean.valueOf(word);
            default: return word.matches("-?\\d{1,18}") ? (Object) Long.valueOf(word) : new BigDecimal(word);
        }
    }

    private static List<Object> readList(Matcher token) {
        List<Object> list = new ArrayList<>();
        for (Object item = read(token); item != END; item = read(token)) {
            list.add(item);
        }
        return list;
    }

    private static Object readObject(Matcher token) {
        Map<String, Object> map = new LinkedHashMap<>();
        for (Object key = read(token); key != END; key = read(token)) {
            map.put((String) key, read(token));
        }
        String name = map.size() == 1 ? map.keySet().iterator().next() : "";
        if (name.endsWith("[]") && typeNamed(name) != null && map.get(name) instanceof List) {
            return array(typeNamed(name).getComponentType(), (List<?>) map.get(name));
        }
        return map;
    }

    /** The class for a name such as "int[][]", or null. */
    private static Class<?> typeNamed(String name) {
        if (!name.endsWith("[]")) {
            return ITEM_TYPES.get(name);
        }
        Class<?> itemType = typeNamed(name.substring(0, name.length() - 2));
        return itemType == null ? null : Array.newInstance(itemType, 0).getClass();
    }

    private static Object array(Class<?> itemType, List<?> items) {
        Object array = Array.newInstance(itemType, items.size());
        for (int i = 0; i < items.size(); i++) {
            Object item = items.get(i);
            if (item != null && (itemType == int.class || itemType == Integer.class)) {
                item = ((Number) item).intValue();
            } else if (item != null && (itemType == long.class || itemType == Long.class)) {
                item = ((Number) item).longValue();
            } else if (itemType == double.class) {
                item = ((Number) item).doubleValue();
            }
            Array.set(array, i, item);
        }
        return array;
    }

    private static String write(Object value) {
        if (value == null || value instanceof Number || value instanceof Boolean) {
            return String.valueOf(value);
        }
        if (value instanceof String || value instanceof Enum) {
            return "\"" + value + "\"";
        }
        if (value instanceof Collection) {
            Collection<?> items = (Collection<?>) value;
            return items.stream().map(Ordem::write).collect(Collectors.joining(",", "[", "]"));
        }
        if (value instanceof Map) {
            return ((Map<?, ?>) value).entrySet().stream()
                    .map(member -> write(String.valueOf(member.getKey())) + ":" + write(member.getValue()))
                    .collect(Collectors.joining(",", "{", "}"));
        }
        return writeArray(value);
    }

    private static String writeArray(Object value) {
        String name = value.getClass().getSimpleName();
        if (!value.getClass().isArray() || typeNamed(name) == null) {
            throw new IllegalArgumentException("a message cannot hold a value of type " + name
                    + ": use strings, numbers, booleans, arrays of these, lists and maps");
        }
        List<Object> items = new ArrayList<>();
        for (int i = 0; i < Array.getLength(value); i++) {
            items.add(Array.get(value, i));
        }
        return write(Map.of(name, items));
    }
}
