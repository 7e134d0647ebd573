package ordem;

import java.lang.reflect.Field;
import java.lang.reflect.GenericArrayType;
import java.lang.reflect.Modifier;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.Date;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.LinkedList;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.PriorityBlockingQueue;
import java.util.concurrent.atomic.AtomicBoolean;

/** What {@link Encoder} and {@link Decoder} must agree on about Java's types. */
final class Types {
    /** An object of the solution may name its class: {"@class":"Request","time":3}. */
    static final String CLASS = "@class";

    /** Any other value is wrapped: {"$":"java.lang.Long","value":3}. A story shows only the value. */
    static final String WRAPPED = "$";

    static final String VALUE = "value";
    static final String ORDER = "order"; // of a sorted container
    static final String FIELDS = "fields"; // of a container of the solution's own class

    /** Two values of {@link #ORDER}. The others are the name of a static field, and an object. */
    static final String REVERSED = "reversed";

    static final String LAMBDA = "lambda";

    private static final List<Class<?>> TEXT_CLASSES = List.of(
            Character.class, UUID.class, StringBuilder.class, StringBuffer.class, BigInteger.class,
            BigDecimal.class);

    private static final ClassValue<Map<String, Field>> FIELDS_OF_CLASS = new ClassValue<>() {
        @Override
        protected Map<String, Field> computeValue(Class<?> type) {
            Map<String, Field> fields = new LinkedHashMap<>();
            if (isOwn(type.getSuperclass())) {
                fields.putAll(get(type.getSuperclass()));
            }
            for (Field field : type.getDeclaredFields()) {
                boolean stays = (field.getModifiers() & (Modifier.STATIC | Modifier.TRANSIENT)) != 0;
                if (!stays && !isOuterObject(field)) {
                    boolean hidesField = fields.containsKey(field.getName());
                    field.setAccessible(true);
                    fields.put((hidesField ? type.getSimpleName() + "." : "") + field.getName(), field);
                }
            }
            return fields;
        }
    };

    private Types() {}

    // ---- the solution's classes ----

    static boolean isOwn(Class<?> type) {
        return type != null && type.getClassLoader() instanceof Solution.Loader;
    }

    /** The fields that travel with an object of the solution, by their names in JSON. */
    static Map<String, Field> fields(Class<?> type) {
        return isOwn(type) ? FIELDS_OF_CLASS.get(type) : Map.of();
    }

    /** The compiler gives an inner class such a field. */
    static boolean isOuterObject(Field field) {
        return field.isSynthetic() && field.getName().startsWith("this$");
    }

    static Object valueOf(Field field, Object owner) {
        try {
            return field.get(owner);
        } catch (IllegalAccessException impossible) {
            throw new AssertionError(impossible);
        }
    }

    /** The classes of the node that is running. */
    static Solution.Loader loader() {
        return (Solution.Loader) Step.node.getClass().getClassLoader();
    }

    // ---- names ----

    static boolean isWrapped(Object read) {
        return read instanceof Node.Body body && body.containsKey(WRAPPED) && body.containsKey(VALUE);
    }

    static boolean isNamed(Object read) {
        return read instanceof Node.Body body && body.containsKey(CLASS) || isWrapped(read);
    }

    static String nameOf(Class<?> type) {
        if (type.isArray()) {
            return nameOf(type.getComponentType()) + "[]";
        }
        boolean isUnique = isOwn(type) && loader().classNamed(type.getSimpleName()) == type;
        return isUnique ? type.getSimpleName() : type.getName();
    }

    static Class<?> classNamed(String name) throws ClassNotFoundException {
        if (name.endsWith("[]")) {
            return classNamed(name.substring(0, name.length() - 2)).arrayType();
        }
        Class<?> own = loader().classNamed(name);
        return own != null ? own : switch (name) {
            case "int" -> int.class;
            case "long" -> long.class;
            case "double" -> double.class;
            case "float" -> float.class;
            case "short" -> short.class;
            case "byte" -> byte.class;
            case "char" -> char.class;
            case "boolean" -> boolean.class;
            default -> loader().loadClass(name);
        };
    }

    // ---- declared types ----

    static Class<?> classOf(Type type) {
        if (type instanceof Class<?> plain) {
            return plain;
        }
        if (type instanceof ParameterizedType generic) {
            return (Class<?>) generic.getRawType();
        }
        if (type instanceof GenericArrayType array) {
            return classOf(array.getGenericComponentType()).arrayType();
        }
        return Object.class; // a type variable or a wildcard
    }

    /** Integer for int, and so on. */
    static Class<?> boxed(Class<?> type) {
        return !type.isPrimitive() ? type : switch (type.getName()) {
            case "int" -> Integer.class;
            case "long" -> Long.class;
            case "double" -> Double.class;
            case "float" -> Float.class;
            case "short" -> Short.class;
            case "byte" -> Byte.class;
            case "char" -> Character.class;
            default -> Boolean.class;
        };
    }

    /** The declared type of the items of an array or a collection, or of a map's keys (0) or values (1). */
    static Type itemType(Type container, int index) {
        Class<?> type = classOf(container);
        if (container instanceof GenericArrayType array) {
            return array.getGenericComponentType();
        }
        if (type.isArray()) {
            return type.getComponentType();
        }
        if (container instanceof ParameterizedType generic && isContainer(type) && !isOwn(type)) {
            return generic.getActualTypeArguments()[index];
        }
        return Object.class;
    }

    // ---- values that are one string or number ----

    /** Whether toString() gives all of such an object. */
    static boolean isText(Class<?> type) {
        boolean isTime = !type.isArray() && type.getPackageName().equals("java.time");
        return isTime || TEXT_CLASSES.contains(type);
    }

    static boolean isScalar(Object value) {
        boolean isNumber = value instanceof Number && !isOwn(value.getClass());
        boolean isFlag = value instanceof Boolean || value instanceof AtomicBoolean;
        boolean isName = value instanceof String || value instanceof Enum<?>;
        return isNumber || isFlag || isName || value.getClass() == Date.class || isText(value.getClass());
    }

    // ---- collections and maps ----

    static boolean isContainer(Class<?> type) {
        return Collection.class.isAssignableFrom(type) || Map.class.isAssignableFrom(type);
    }

    static boolean isSorted(Object value) {
        boolean isTree = value instanceof SortedSet<?> || value instanceof SortedMap<?, ?>;
        return isTree || value instanceof PriorityQueue<?> || value instanceof PriorityBlockingQueue<?>;
    }

    /** Null for the natural order, and for anything that is not sorted. */
    static Comparator<?> comparatorOf(Object value) {
        Comparator<?> comparator = null;
        if (value instanceof SortedSet<?> set) {
            comparator = set.comparator();
        } else if (value instanceof SortedMap<?, ?> map) {
            comparator = map.comparator();
        } else if (value instanceof PriorityQueue<?> queue) {
            comparator = queue.comparator();
        } else if (value instanceof PriorityBlockingQueue<?> queue) {
            comparator = queue.comparator();
        }
        return comparator == null || comparator == Comparator.<String>naturalOrder() ? null : comparator;
    }

    /** The class of the container to create for this type: for List, and for List.of(), it is ArrayList. */
    static Class<?> implementation(Class<?> type, boolean isMap) {
        boolean isVisible = isOwn(type) || Modifier.isPublic(type.getModifiers());
        if (isContainer(type) && isVisible && !Modifier.isAbstract(type.getModifiers())) {
            return type;
        }
        if (isMap) {
            return SortedMap.class.isAssignableFrom(type) ? TreeMap.class : LinkedHashMap.class;
        }
        if (Set.class.isAssignableFrom(type)) {
            return SortedSet.class.isAssignableFrom(type) ? TreeSet.class : LinkedHashSet.class;
        }
        return Queue.class.isAssignableFrom(type) ? LinkedList.class : ArrayList.class;
    }
}
