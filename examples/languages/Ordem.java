import java.io.BufferedReader;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.lang.reflect.Array;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.StringJoiner;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern; // each import has its name, so a rule may have its own class List or Pattern

/**
 * Helper for ordering rules in Java. A rule extends Ordem.Rule, and calls send, deliver and the other
 * actions. A command is a Map with "message_uuid", "sender_id", "key", "value" and, once it is numbered,
 * "seq". Add your own fields to it, or send any other Map. A message is copied when it is sent.
 * System.out goes to standard error.
 *
 * <p>Strings, numbers, enums, arrays, Lists, Sets and Maps arrive as they were sent. The fields "seq",
 * "epoch", "timestamp" and "stamp" differ: their whole numbers arrive as Longs, and collections as Lists.
 */
public class Ordem {
    public static class Rule {
        private final List<String> actions = new ArrayList<>();

        protected void send(Map<String, Object> message) { act("send", message, null); }
        protected void deliver(Map<String, Object> message) { act("deliver", message, null); }
        protected void hold(Map<String, Object> message) { act("hold", message, null); }
        protected void discard(Map<String, Object> message) { act("discard", message, null); }
        protected void recover() { act("recover"); }

        /** Parts 1 and 2: sends to one of the members. */
        protected void send(Map<String, Object> message, Object to) { act("send", message, to); }

        /** Parte 4. Its leader numbers a command by putting "seq" and "epoch" into it. */
        protected void record(Map<String, Object> message) { act("record", message, null); }
        protected void refuse(Map<String, Object> command) { act("refuse", command, null); }
        protected void stepDown() { act("step_down"); }

        private void act(String name) { actions.add(Json.write(Map.of("action", name), false)); }

        private void act(String name, Map<String, Object> message, Object to) {
            actions.add(Json.writeAction(name, message, to));
        }

        /** The events, as in order.h. A rule must override `receive`. */
        public void init(String nodeId, List<Object> members) { }
        public void submit(Map<String, Object> command) { }
        public void receive(Map<String, Object> message) { Ordem.requireReceive(getClass()); }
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
            Map<String, Object> event = (Map<String, Object>) Json.read(line);
            if (event.get("event").equals("init")) {
                rule = newRule.get();
            }
            boolean installed = dispatch(rule, event);

            Map<String, Object> state = new LinkedHashMap<>(rule.state());
            state.values().removeIf(value -> !(value instanceof Number || value instanceof Boolean));
            state.putAll(Map.of("action", "state", "installed", installed));
            rule.actions.add(Json.write(state, false));
            out.println("[" + String.join(",", rule.actions) + "]");
            rule.actions.clear();
        }
    }

    /** A rule that has the method may still call super.receive. */
    private static void requireReceive(Class<?> type) {
        try {
            if (type.getMethod("receive", Map.class).getDeclaringClass() == Rule.class) {
                throw new NoSuchMethodError(type.getName() + ".receive(Map<String, Object> message)");
            }
        } catch (NoSuchMethodException impossible) {
            throw new AssertionError(impossible);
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

    /**
     * A rule needs nothing below this line. A value whose type JSON lacks travels with that type, as in
     * {"int[]":[1,2]} or {"(int)":1}.
     */
    public static class Json {
        private static final Set<String> PLAIN_FIELDS = Set.of("value", "seq", "epoch", "timestamp", "stamp");
        private static final Map<String, Class<?>> ITEM_TYPES = Map.of(
                "int", int.class, "long", long.class, "double", double.class, "boolean", boolean.class,
                "Integer", Integer.class, "Long", Long.class, "String", String.class);

        /* A bracket, a string or another word. Commas and colons are skipped. */
        private static final Pattern TOKEN = Pattern.compile(
                "[\\s,:]*+(?:([{}\\[\\]])|\"([^\"\\\\]*+(?:\\\\.[^\"\\\\]*+)*+)\"|([^\\s,:{}\\[\\]\"]++))");
        private static final int BRACKET = 1, STRING = 2, WORD = 3; // the groups of TOKEN
        private static final Object END = new Object(); // what read() returns for a closing bracket
        private static final Pattern ESCAPE = Pattern.compile("\\\\(?:u(....)|(.))");
        private static final Pattern WHOLE_NUMBER = Pattern.compile("-?\\d+");

        private Json() { }

        public static Object read(String text) { return read(TOKEN.matcher(text)); }

        private static Object read(Matcher token) {
            token.find();
            if (token.group(STRING) != null) {
                return unescape(token.group(STRING));
            }
            String word = token.group(WORD) != null ? token.group(WORD) : token.group(BRACKET);
            switch (word) {
                case "{": return readObject(token);
                case "[": return readList(token);
                case "}": case "]": return END;
                case "null": return null;
                case "true": case "false": return Boolean.valueOf(word);
                default: return readNumber(word);
            }
        }

        private static Object readNumber(String word) {
            BigDecimal number = new BigDecimal(word);
            boolean isLong = WHOLE_NUMBER.matcher(word).matches() && number.unscaledValue().bitLength() < 64;
            return isLong ? (Object) number.longValue() : number;
        }

        private static String unescape(String text) {
            return ESCAPE.matcher(text).replaceAll(escape -> {
                char letter = escape.group(1) != null ? (char) Integer.parseInt(escape.group(1), 16)
                        : "\"\\/\b\f\n\r\t".charAt("\"\\/bfnrt".indexOf(escape.group(2)));
                return Matcher.quoteReplacement(String.valueOf(letter));
            });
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
            return name.startsWith("(") ? restore(name, map) : map;
        }

        @SuppressWarnings({"unchecked", "rawtypes"})
        private static Object restore(String name, Map<String, Object> map) {
            Object value = map.get(name);
            switch (name) {
                case "(int)": return ((Number) value).intValue();
                case "(double)": return Double.valueOf((String) value);
                case "(Set)": return new LinkedHashSet<>((List<?>) value);
                case "(Map)":
                    Map<Object, Object> pairs = new LinkedHashMap<>();
                    for (List<?> pair : (List<List<?>>) value) {
                        pairs.put(pair.get(0), pair.get(1));
                    }
                    return pairs;
                case "(enum)":
                    List<String> names = (List<String>) value;
                    ClassLoader loader = Thread.currentThread().getContextClassLoader();
                    try {
                        return Enum.valueOf((Class) loader.loadClass(names.get(0)), names.get(1));
                    } catch (ClassNotFoundException otherProgram) {
                        return names.get(1);
                    }
                default: return map;
            }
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

        /** The member "at" lets the node name the line if it refuses the action. */
        public static String writeAction(String name, Map<?, ?> message, Object to) {
            StackWalker.StackFrame caller = // the frames before it are this method, act and the action
                    StackWalker.getInstance().walk(frames -> frames.skip(3).findFirst()).get();
            StringJoiner fields = new StringJoiner(",", "{", "}");
            for (Map.Entry<?, ?> field : message.entrySet()) {
                String key = String.valueOf(field.getKey());
                fields.add(quote(key) + ":" + write(field.getValue(), !PLAIN_FIELDS.contains(key)));
            }
            return "{\"action\":" + quote(name) + ",\"message\":" + fields + ",\"to\":" + write(to, false)
                    + ",\"at\":" + quote(caller.getFileName() + ":" + caller.getLineNumber()) + "}";
        }

        /** Without `keepsTypes`, only arrays keep their type. */
        public static String write(Object value, boolean keepsTypes) {
            String typed = keepsTypes ? writeWithType(value) : null;
            if (typed != null) {
                return typed;
            }
            if (value == null || value instanceof Number || value instanceof Boolean) {
                return String.valueOf(value);
            }
            if (value instanceof String || value instanceof Enum) {
                return quote(value.toString());
            }
            if (value instanceof Collection) {
                StringJoiner items = new StringJoiner(",", "[", "]");
                ((Collection<?>) value).forEach(item -> items.add(write(item, keepsTypes)));
                return items.toString();
            }
            if (value instanceof Map) {
                StringJoiner members = new StringJoiner(",", "{", "}");
                ((Map<?, ?>) value).forEach((key, item) ->
                        members.add(quote(String.valueOf(key)) + ":" + write(item, keepsTypes)));
                return members.toString();
            }
            return writeArray(value);
        }

        private static boolean hasOnlyStrings(Set<?> keys) {
            return keys.stream().allMatch(String.class::isInstance);
        }

        /** Returns null if plain JSON keeps the value's type. */
        private static String writeWithType(Object value) {
            if (value instanceof Integer) {
                return "{\"(int)\":" + value + "}";
            }
            if (value instanceof Double) {
                return "{\"(double)\":\"" + value + "\"}"; // JSON has no Infinity
            }
            if (value instanceof Enum) {
                Enum<?> constant = (Enum<?>) value;
                List<String> names = List.of(constant.getDeclaringClass().getName(), constant.name());
                return write(Map.of("(enum)", names), false);
            }
            if (value instanceof Set) {
                return write(Map.of("(Set)", new ArrayList<>((Set<?>) value)), true);
            }
            if (value instanceof Map && !hasOnlyStrings(((Map<?, ?>) value).keySet())) {
                List<Object> pairs = new ArrayList<>();
                ((Map<?, ?>) value).forEach((key, item) -> pairs.add(Arrays.asList(key, item)));
                return write(Map.of("(Map)", pairs), true);
            }
            return null;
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
            return write(Map.of(name, items), false);
        }

        private static String quote(String text) {
            StringBuilder quoted = new StringBuilder("\"");
            for (char letter : text.toCharArray()) {
                if (letter < ' ' || Character.isSurrogate(letter)) {
                    quoted.append(String.format("\\u%04x", (int) letter));
                } else {
                    quoted.append(letter == '"' || letter == '\\' ? "\\" : "").append(letter);
                }
            }
            return quoted.append('"').toString();
        }
    }
}
