package ordem;

import java.lang.reflect.Array;
import java.lang.reflect.Field;
import java.lang.reflect.Type;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.Date;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Writes a solution's values as JSON. Where the reader cannot know a value's class from a field's declaration
 * or from its own call, the JSON names it: see {@link Types#CLASS}.
 *
 * <p>In this class a declared type of null means that the reader names the type.
 */
final class Encoder {
    private static final int DEEPEST = 50;

    /** A value that is JSON already. */
    record Written(String json) {}

    private final StringBuilder out = new StringBuilder(128);
    private final boolean namesClasses;
    private int depth;

    private Encoder(boolean namesClasses) {
        this.namesClasses = namesClasses;
    }

    /** For the checker, the lab and people. */
    static String plain(Object value) {
        Encoder encoder = new Encoder(false);
        encoder.write(value, null);
        return encoder.out.toString();
    }

    /** For a node: a body to send, or a value to save. */
    static String exact(Object value) {
        Encoder encoder = new Encoder(true);
        encoder.writeField(value);
        return encoder.out.toString();
    }

    /** Writes again what {@link Json} has read, with the classes that it names. */
    static String asRead(Object value) {
        Encoder encoder = new Encoder(true);
        encoder.write(value, null);
        return encoder.out.toString();
    }

    /** Writes a field of a body, or a saved value. Nothing declares its type. */
    private void writeField(Object value) {
        if (value == null || !namesClasses || !Reading.isUntyped()) {
            write(value, null);
            return;
        }
        Class<?> type = classOf(value);
        boolean isOwnObject = Types.isOwn(type) && !type.isEnum();
        boolean needsClass = isOwnObject || Types.isSorted(value) || Reading.expects(type);
        write(value, needsClass ? Object.class : type);
    }

    /** A constant of an enum may have a class of its own. */
    private static Class<?> classOf(Object value) {
        return value instanceof Enum<?> constant ? constant.getDeclaringClass() : value.getClass();
    }

    private void write(Object value, Type declaredType) {
        Type declared = namesClasses ? declaredType : null;
        if (++depth > DEEPEST) {
            throw new Misuse(
                    "a value to send or save has more than " + DEEPEST + " levels. Does it contain itself?",
                    "um valor a enviar ou gravar tem mais de " + DEEPEST + " níveis. Ele contém a si mesmo?");
        }
        if (value instanceof String string) {
            writeString(string);
        } else if (value == null || value instanceof Integer || value instanceof Boolean) {
            out.append(value);
        } else if (value instanceof Written written) {
            out.append(written.json());
        } else if (value instanceof Node.Body body) {
            writeBody(body);
        } else if (value instanceof Collection<?> || value instanceof Map<?, ?>) {
            writeContainer(value, declared);
        } else if (value.getClass().isArray() || Types.isScalar(value)) {
            writeArrayOrScalar(value, declared);
        } else {
            writeObject(value, declared);
        }
        depth--;
    }

    /** A body that was received may still hold values in their written form. */
    private void writeBody(Node.Body body) {
        if (!namesClasses && Types.isWrapped(body)) {
            write(Decoder.withoutClass(body), null);
            return;
        }
        out.append('{');
        for (Map.Entry<String, Object> field : body.entrySet()) {
            if (namesClasses || !Types.CLASS.equals(field.getKey())) {
                writeName(String.valueOf(field.getKey()));
                writeField(field.getValue());
                out.append(',');
            }
        }
        close('}');
    }

    // ---- objects ----

    private void writeObject(Object value, Type declared) {
        Class<?> type = value.getClass();
        if (!Types.isOwn(type) || type.isHidden()) {
            throw cannotTravel(type.isHidden() ? "lambda" : type.getSimpleName());
        }
        out.append('{');
        if (declared == null ? namesClasses && hasOwnParent(type) : Types.classOf(declared) != type) {
            writeMember(Types.CLASS, Types.nameOf(type), null);
        }
        writeFields(value);
        close('}');
    }

    private static boolean hasOwnParent(Class<?> type) {
        for (Class<?> parent : type.getInterfaces()) {
            if (Types.isOwn(parent)) {
                return true;
            }
        }
        return Types.isOwn(type.getSuperclass());
    }

    private void beginWrapper(Class<?> type) {
        out.append('{');
        writeMember(Types.WRAPPED, Types.nameOf(type), null);
    }

    private void writeFields(Object value) {
        for (Map.Entry<String, Field> member : Types.fields(value.getClass()).entrySet()) {
            Field field = member.getValue();
            writeMember(member.getKey(), Types.valueOf(field, value), field.getGenericType());
        }
    }

    private static Misuse cannotTravel(String what) {
        return new Misuse(
                what + " cannot be sent or saved. Use strings, numbers, arrays, lists, maps and your classes",
                "não é possível enviar nem gravar " + what + ". Use strings, números, arrays, listas,"
                        + " mapas e suas classes");
    }

    // ---- arrays and scalars ----

    private void writeArrayOrScalar(Object value, Type declared) {
        Class<?> type = classOf(value);
        boolean isKeptByJson =
                value instanceof Double || value instanceof Long number && number != number.intValue();
        boolean needsClass =
                declared != null && Types.boxed(Types.classOf(declared)) != type && !isKeptByJson;
        if (needsClass) {
            beginWrapper(type);
            writeName(Types.VALUE);
        }
        if (type.isArray()) {
            writeArray(value, declared == null ? null : Types.itemType(needsClass ? type : declared, 0));
        } else {
            writeScalar(value);
        }
        if (needsClass) {
            out.append('}');
        }
    }

    private void writeArray(Object array, Type itemType) {
        out.append('[');
        for (int i = 0, length = Array.getLength(array); i < length; i++) {
            write(Array.get(array, i), itemType);
            out.append(',');
        }
        close(']');
    }

    private void writeScalar(Object value) {
        if (value instanceof Enum<?> constant) {
            writeString(constant.name());
        } else if (value instanceof Date date) {
            out.append(date.getTime());
        } else if (value instanceof Number number && !Double.isFinite(number.doubleValue())) {
            throw cannotTravel(number.toString());
        } else if (value instanceof AtomicBoolean
                || value instanceof Number && !(namesClasses && losesDigits(value))) {
            out.append(value);
        } else {
            writeString(value.toString());
        }
    }

    /** Whether a number would change on its way through a long or a double. */
    private static boolean losesDigits(Object number) {
        boolean isBig = number instanceof BigInteger || number instanceof BigDecimal;
        return isBig && !Json.read(number.toString()).toString().equals(number.toString());
    }

    // ---- collections and maps ----

    private void writeContainer(Object value, Type declared) {
        boolean isOwn = Types.isOwn(value.getClass());
        Type holder = isOwn && namesClasses ? Object.class : declared; // it declares the items
        boolean hasPlainKeys =
                holder == null || !(value instanceof Map<?, ?> map) || hasPlainKeys(map, holder);
        if (namesClasses && (!hasPlainKeys || needsClass(value, declared))) {
            beginWrapper(Types.implementation(value.getClass(), value instanceof Map<?, ?>));
            writeOrder(Types.comparatorOf(value));
            if (isOwn) {
                writeName(Types.FIELDS);
                out.append('{');
                writeFields(value);
                close('}');
                out.append(',');
            }
            writeName(Types.VALUE);
            writeContent(value, holder, hasPlainKeys);
            out.append('}');
        } else {
            writeContent(value, holder, true);
        }
    }

    private static boolean needsClass(Object container, Type declared) {
        Class<?> type = container.getClass();
        if (Types.isOwn(type)) {
            return true;
        }
        if (declared == null) {
            return false;
        }
        if (Types.comparatorOf(container) != null) {
            return true;
        }
        boolean isMap = container instanceof Map<?, ?>;
        Class<?> wanted = Types.classOf(declared);
        Class<?> arriving = Types.implementation(wanted, isMap);
        if (wanted == type || Types.implementation(type, isMap).isAssignableFrom(arriving)) {
            return false;
        }
        boolean isVague = !Types.isContainer(wanted) || wanted == Collection.class;
        return isVague || Types.isSorted(container) || !wanted.isAssignableFrom(arriving);
    }

    /**
     * JSON has only strings as keys. A map with other keys becomes a list of pairs, unless they are
     * declared.
     */
    private static boolean hasPlainKeys(Map<?, ?> map, Type declared) {
        Class<?> keyType = Types.classOf(Types.itemType(declared, 0));
        for (Object key : map.keySet()) {
            boolean isDeclared = key instanceof Integer || key instanceof Long || key instanceof Enum<?>;
            if (!(key instanceof String) && !(isDeclared && classOf(key) == keyType)) {
                return false;
            }
        }
        return true;
    }

    private void writeOrder(Comparator<?> comparator) {
        if (comparator == null) {
            return;
        }
        Object order = comparator == Collections.reverseOrder() ? Types.REVERSED
                                                                : Types.loader().nameOfConstant(comparator);
        if (order == null) {
            boolean isOwnObject = Types.isOwn(comparator.getClass()) && !comparator.getClass().isHidden();
            order = isOwnObject ? comparator : Types.LAMBDA;
        }
        writeMember(Types.ORDER, order, Object.class);
    }

    private void writeContent(Object container, Type declared, boolean hasPlainKeys) {
        Type first = declared == null ? null : Types.itemType(declared, 0);
        if (!(container instanceof Map<?, ?> map)) {
            writeArray(inFixedOrder(container, (Collection<?>) container).toArray(), first);
            return;
        }
        Type second = declared == null ? null : Types.itemType(declared, 1);
        out.append(hasPlainKeys ? '{' : '[');
        for (Map.Entry<?, ?> member : inFixedOrder(map, map.entrySet())) {
            Object key = member.getKey();
            if (hasPlainKeys) {
                boolean isDeclaredEnum = declared != null && key instanceof Enum<?>;
                writeMember(isDeclaredEnum ? ((Enum<?>) key).name() : String.valueOf(key), member.getValue(),
                        second);
            } else {
                out.append('[');
                write(key, first);
                out.append(',');
                write(member.getValue(), second);
                out.append("],");
            }
        }
        close(hasPlainKeys ? '}' : ']');
    }

    /** Map.of() and Set.of() have another order in each process, and the lab must be able to repeat a run. */
    private static <T> Collection<T> inFixedOrder(Object owner, Collection<T> items) {
        if (owner instanceof List || !owner.getClass().getName().startsWith("java.util.Immutable")) {
            return items;
        }
        List<T> sorted = new ArrayList<>(items);
        sorted.sort(Comparator.comparing(
                item -> plain(item instanceof Map.Entry<?, ?> member ? member.getKey() : item)));
        return sorted;
    }

    // ---- JSON ----

    private void writeName(String name) {
        writeString(name);
        out.append(':');
    }

    private void writeMember(String name, Object value, Type declared) {
        writeName(name);
        write(value, declared);
        out.append(',');
    }

    /** Ends a list or an object, in place of the comma after its last item. */
    private void close(char bracket) {
        if (out.charAt(out.length() - 1) == ',') {
            out.setLength(out.length() - 1);
        }
        out.append(bracket);
    }

    private void writeString(String string) {
        int plainFrom = 0;
        out.append('"');
        for (int i = 0; i < string.length(); i++) {
            char c = string.charAt(i);
            if (c < ' ' || c == '"' || c == '\\') {
                out.append(string, plainFrom, i)
                        .append(c < ' ' ? String.format("\\u%04x", (int) c) : "\\" + c);
                plainFrom = i + 1;
            }
        }
        out.append(plainFrom == 0 ? string : string.substring(plainFrom)).append('"');
    }
}
