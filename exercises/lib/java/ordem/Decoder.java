package ordem;

import java.lang.reflect.Array;
import java.lang.reflect.Field;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.ParameterizedType;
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
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/** Turns what {@link Encoder} wrote and {@link Json} read into the type that a solution asks for. */
final class Decoder {
    /** The name of the field or saved value, for messages. */
    private final String name;

    /** Whether an object stays a map for a solution that takes it for one. */
    private boolean mayKeepMaps;

    private Decoder(String name, boolean mayKeepMaps) {
        this.name = name;
        this.mayKeepMaps = mayKeepMaps;
    }

    /** Reads a field of a body. */
    @SuppressWarnings("unchecked")
    static <T> T field(Class<T> type, Object value, String name) {
        return (T) new Decoder(name, true).convert(type, value, null);
    }

    /** Reads a saved value. If its comparator could not be saved, it gets that of {@code model}. */
    @SuppressWarnings("unchecked")
    static <T> T saved(Class<T> type, Object value, String key, Object model) {
        return (T) new Decoder(key, false).convert(type, value, model);
    }

    static <T> List<T> list(Class<T> itemType, Object value, String name) {
        Object items = withoutClass(value);
        if (items == null) {
            return null;
        }
        List<T> list = new ArrayList<>();
        for (Object item : items instanceof List<?> read ? read : field(List.class, items, name)) {
            list.add(field(itemType, item, name));
        }
        return list;
    }

    /** Whether a value that was read names a class anywhere. */
    static boolean namesClass(Object value) {
        if (Types.isNamed(value)) {
            return true;
        }
        if (value instanceof Node.Body || value instanceof ArrayList<?>) {
            for (Object item : value instanceof Node.Body body ? body.values() : (List<?>) value) {
                if (namesClass(item)) {
                    return true;
                }
            }
        }
        return false;
    }

    /** The plain JSON of a scalar, an array, a collection or a map that names its class. */
    static Object withoutClass(Object value) {
        if (!(value instanceof Node.Body named) || !Types.isWrapped(named)) {
            return value;
        }
        if (!(named.asRead(Types.VALUE) instanceof List<?> pairs)
                || !Map.class.isAssignableFrom(classOf(named))) {
            return named.asRead(Types.VALUE);
        }
        Node.Body members = new Node.Body();
        for (Object pair : pairs) {
            members.put(String.valueOf(withoutClass(((List<?>) pair).get(0))), ((List<?>) pair).get(1));
        }
        return members;
    }

    private static Class<?> classOf(Node.Body named) {
        String className = String.valueOf(named.asRead(Types.isWrapped(named) ? Types.WRAPPED : Types.CLASS));
        try {
            return Types.classNamed(className);
        } catch (ClassNotFoundException missing) {
            throw new Misuse(
                    "the solution has no class " + className, "a solução não tem a classe " + className);
        }
    }

    private Object convert(Type wanted, Object value, Object model) {
        Class<?> type = Types.classOf(wanted);
        if (value == null && !type.isPrimitive()) {
            return null;
        }
        try {
            Object converted = value instanceof Node.Body named && Types.isNamed(named)
                    ? convertNamed(wanted, named, model)
                    : convertPlain(wanted, Types.boxed(type), value);
            if (converted != null) {
                return converted;
            }
        } catch (InvocationTargetException thrown) {
            if (thrown.getCause() instanceof Error error) {
                throw error;
            }
            throw thrown.getCause() instanceof RuntimeException cause ? cause : new RuntimeException(thrown);
        } catch (ReflectiveOperationException noConstructor) {
            String what = "\"" + name + "\": " + type.getSimpleName();
            throw new Misuse(
                    what + " cannot be sent or saved. Use a record or a plain class",
                    what + " não pode ser enviado nem gravado. Use um record ou uma classe simples");
        }
        throw new Misuse(
                "\"" + name + "\" has " + Encoder.plain(value) + ", which is no " + type.getSimpleName(),
                "\"" + name + "\" contém " + Encoder.plain(value) + ", que não é " + type.getSimpleName());
    }

    // The methods below return null if the value does not fit the type.

    private Object convertNamed(Type wanted, Node.Body named, Object model)
            throws ReflectiveOperationException {
        Class<?> type = Types.boxed(Types.classOf(wanted));
        Class<?> sent = classOf(named);
        if (!type.isAssignableFrom(sent)) {
            return convertPlain(wanted, type, withoutClass(named));
        }
        if (!Types.isWrapped(named)) {
            boolean staysMap = mayKeepMaps && type == Object.class && Reading.takesForMap(sent);
            return staysMap ? named : object(sent, named);
        }
        if (!Types.isContainer(sent)) {
            return convert(sent, named.asRead(Types.VALUE), null);
        }
        Object container = Creation.container(sent, comparator(named, model), wanted);
        if (Types.isOwn(sent) && named.containsKey(Types.ORDER) && Types.comparatorOf(container) == null) {
            throw lostComparator(sent);
        }
        setFields(container, (Node.Body) named.asRead(Types.FIELDS));
        return fill(container, Types.isOwn(sent) ? Object.class : wanted, named.asRead(Types.VALUE));
    }

    private Object convertPlain(Type wanted, Class<?> type, Object value)
            throws ReflectiveOperationException {
        boolean hasTypedItems = wanted instanceof ParameterizedType && Types.isContainer(type);
        if (type.isInstance(value) && !hasTypedItems && (type == Node.Body.class || !namesClass(value))) {
            return value;
        }
        if (value instanceof Number number) {
            return number(type, number);
        }
        if (value instanceof Boolean flag) {
            return type == AtomicBoolean.class ? new AtomicBoolean(flag) : null;
        }
        if (value instanceof String string) {
            return string(type, string);
        }
        if (value instanceof List<?> items && type.isArray()) {
            return array(wanted, items);
        }
        boolean isMap = value instanceof Node.Body;
        if (!isMap && !(value instanceof List<?>)) {
            // A body that has not travelled holds the original objects.
            return value == null ? null : convert(wanted, Json.read(Encoder.exact(value)), null);
        }
        if (type.isInstance(value) || (isMap ? Map.class : Collection.class).isAssignableFrom(type)) {
            Class<?> created =
                    isMap && type == Object.class ? Node.Body.class : Types.implementation(type, isMap);
            return fill(Creation.container(created, null, wanted), wanted, value);
        }
        return isMap && Types.isOwn(type) && !type.isEnum() ? object(type, (Node.Body) value) : null;
    }

    // ---- scalars ----

    private static Object number(Class<?> type, Number number) {
        boolean isLong = number.doubleValue() == number.longValue();
        boolean isInt = isLong && number.longValue() == number.intValue();
        return switch (Types.isOwn(type) ? "" : type.getSimpleName()) {
            case "Integer" -> isInt ? (Object) number.intValue() : null;
            case "Long" -> isLong ? (Object) number.longValue() : null;
            case "Double" -> number.doubleValue();
            case "Float" -> number.floatValue();
            case "Short" -> number.doubleValue() == number.shortValue() ? (Object) number.shortValue() : null;
            case "Byte" -> number.doubleValue() == number.byteValue() ? (Object) number.byteValue() : null;
            case "AtomicInteger" -> isInt ? new AtomicInteger(number.intValue()) : null;
            case "AtomicLong" -> isLong ? new AtomicLong(number.longValue()) : null;
            case "Date" -> isLong ? new Date(number.longValue()) : null;
            case "BigInteger" -> isLong ? BigInteger.valueOf(number.longValue()) : null;
            case "BigDecimal" -> new BigDecimal(number.toString());
            default -> null;
        };
    }

    private static Object string(Class<?> type, String string) throws ReflectiveOperationException {
        if (Enum.class.isAssignableFrom(type) && type != Enum.class) {
            Class<?> declared = type.isEnum() ? type : type.getSuperclass(); // a constant may have a body
            for (Object constant : declared.getEnumConstants()) {
                if (((Enum<?>) constant).name().equals(string)) {
                    return constant;
                }
            }
            return null;
        }
        if (!Types.isText(type)) {
            return null;
        }
        if (type == Character.class) {
            return string.length() == 1 ? (Object) string.charAt(0) : null;
        }
        if (type.getPackageName().equals("java.time")) {
            return type.getMethod("parse", CharSequence.class).invoke(null, string);
        }
        return type == UUID.class ? UUID.fromString(string)
                                  : type.getConstructor(String.class).newInstance(string);
    }

    // ---- arrays, collections and maps ----

    private Object array(Type wanted, List<?> items) {
        Object array = Array.newInstance(Types.classOf(wanted).getComponentType(), items.size());
        for (int i = 0; i < items.size(); i++) {
            Array.set(array, i, convert(Types.itemType(wanted, 0), items.get(i), null));
        }
        return array;
    }

    @SuppressWarnings("unchecked")
    private Object fill(Object container, Type declared, Object content) {
        Type first = Types.itemType(declared, 0);
        if (container instanceof Collection<?>) {
            for (Object item : (List<?>) content) {
                ((Collection<Object>) container).add(convert(first, item, null));
            }
            return container;
        }
        Map<Object, Object> map = (Map<Object, Object>) container;
        Type second = Types.itemType(declared, 1);
        if (content instanceof Node.Body members) {
            boolean hasNumberKeys = first == Integer.class || first == Long.class; // JSON has them as strings
            for (Map.Entry<String, Object> member : members.entrySet()) {
                Object key = hasNumberKeys ? Json.read(member.getKey()) : member.getKey();
                if (!Types.CLASS.equals(key)) {
                    map.put(convert(first, key, null), convert(second, member.getValue(), null));
                }
            }
        } else {
            for (List<?> pair : (List<List<?>>) content) {
                map.put(convert(first, pair.get(0), null), convert(second, pair.get(1), null));
            }
        }
        return map;
    }

    private Comparator<?> comparator(Node.Body named, Object model) throws ReflectiveOperationException {
        Object order = named.asRead(Types.ORDER);
        if (order == null || Types.isOwn(classOf(named))) { // the solution's constructor sets it
            return null;
        }
        if (order instanceof Node.Body object) {
            return (Comparator<?>) object(classOf(object), object);
        }
        if (!order.equals(Types.LAMBDA)) {
            return order.equals(Types.REVERSED) ? Collections.reverseOrder()
                                                : Types.loader().constantNamed((String) order);
        }
        if (Types.comparatorOf(model) == null) {
            throw lostComparator(classOf(named));
        }
        return Types.comparatorOf(model);
    }

    private Misuse lostComparator(Class<?> type) {
        String what = type.getSimpleName();
        return new Misuse(
                "\"" + name + "\" holds a " + what + " whose comparator cannot be sent or saved."
                        + " Keep the comparator in a static final field, or use a list",
                "\"" + name + "\" contém um " + what + " cujo comparador não pode ser enviado nem gravado."
                        + " Guarde o comparador em um campo static final, ou use uma lista");
    }

    // ---- objects ----

    private Object object(Class<?> type, Node.Body members) throws ReflectiveOperationException {
        if (!members.keySet().containsAll(Types.fields(type).keySet())) {
            return null;
        }
        boolean keptMaps = mayKeepMaps;
        mayKeepMaps = false;
        Object object = Creation.needsValues(type)
                ? Creation.fromValues(type, values(type, members))
                : Creation.object(type, lacksComparator(members));
        if (!type.isRecord()) {
            setFields(object, members);
        }
        mayKeepMaps = keptMaps;
        return object;
    }

    private List<Object> values(Class<?> type, Node.Body members) {
        List<Object> values = new ArrayList<>();
        for (Map.Entry<String, Field> member : Types.fields(type).entrySet()) {
            values.add(convert(member.getValue().getGenericType(), members.asRead(member.getKey()), null));
        }
        return values;
    }

    private static boolean lacksComparator(Node.Body members) {
        for (Object member : members.values()) {
            if (member instanceof Node.Body named && Types.isWrapped(named)
                    && Types.LAMBDA.equals(named.asRead(Types.ORDER))) {
                return true;
            }
        }
        return false;
    }

    /** A field's first value is the model for the one that arrives. */
    private void setFields(Object object, Node.Body members) throws IllegalAccessException {
        for (Map.Entry<String, Field> member : Types.fields(object.getClass()).entrySet()) {
            Field field = member.getValue();
            field.set(object,
                    convert(field.getGenericType(), members.asRead(member.getKey()), field.get(object)));
        }
    }
}
