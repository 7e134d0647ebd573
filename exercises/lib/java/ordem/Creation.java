package ordem;

import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.PriorityBlockingQueue;

/** Creates the empty objects that {@link Decoder} fills. */
final class Creation {
    /** Runs no constructor of the solution, as ObjectInputStream does: a constructor may count or draw. */
    private static final ClassValue<Constructor<?>> BLANK = new ClassValue<>() {
        @Override
        protected Constructor<?> computeValue(Class<?> type) {
            Class<?> base = type;
            while (Types.isOwn(base)) {
                base = base.getSuperclass();
            }
            try {
                // The JDK keeps this class for libraries that serialize. Naming it would cause a warning.
                Class<?> factory = Class.forName("sun.reflect.ReflectionFactory");
                return (Constructor<?>) factory
                        .getMethod("newConstructorForSerialization", Class.class, Constructor.class)
                        .invoke(factory.getMethod("getReflectionFactory").invoke(null), type,
                                base.getDeclaredConstructor());
            } catch (ReflectiveOperationException missing) {
                return null;
            }
        }
    };

    /** The constructor that takes the fields in their order, or null. */
    private static final ClassValue<Constructor<?>> OF_FIELDS = new ClassValue<>() {
        @Override
        protected Constructor<?> computeValue(Class<?> type) {
            List<Class<?>> parameters = new ArrayList<>();
            for (Field field : Types.fields(type).values()) {
                parameters.add(field.getType());
            }
            try {
                Constructor<?> constructor = type.getDeclaredConstructor(parameters.toArray(new Class<?>[0]));
                constructor.setAccessible(true);
                return constructor;
            } catch (NoSuchMethodException missing) {
                return null;
            }
        }
    };

    private Creation() {}

    /** Whether the constructor that takes the fields must run: for a record, or for transient fields. */
    static boolean needsValues(Class<?> type) {
        return type.isRecord() || hasTransient(type) && OF_FIELDS.get(type) != null;
    }

    static Object fromValues(Class<?> type, List<Object> values) throws ReflectiveOperationException {
        return OF_FIELDS.get(type).newInstance(values.toArray());
    }

    private static boolean hasTransient(Class<?> type) {
        if (!Types.isOwn(type)) {
            return false;
        }
        for (Field field : type.getDeclaredFields()) {
            if (Modifier.isTransient(field.getModifiers())) {
                return true;
            }
        }
        return hasTransient(type.getSuperclass());
    }

    /**
     * An object of the solution. A constructor without parameters runs only if some fields need their first
     * values. The outer object of an inner class is the node that reads it.
     */
    static Object object(Class<?> type, boolean needsFirstValues) throws ReflectiveOperationException {
        List<Field> outerNodes = new ArrayList<>();
        for (Class<?> each = type; Types.isOwn(each); each = each.getSuperclass()) {
            for (Field field : each.getDeclaredFields()) {
                if (Types.isOuterObject(field) && field.getType().isInstance(Step.node)) {
                    outerNodes.add(field);
                }
            }
        }
        Object object = needsFirstValues || hasTransient(type) ? construct(type) : null;
        if (object == null) {
            if (BLANK.get(type) == null) {
                throw new InstantiationException();
            }
            object = BLANK.get(type).newInstance();
        }
        for (Field field : outerNodes) {
            field.setAccessible(true);
            field.set(object, Step.node);
        }
        return object;
    }

    /** Null if each constructor has parameters. */
    private static Object construct(Class<?> type) throws ReflectiveOperationException {
        boolean isInner = type.getEnclosingClass() != null && !Modifier.isStatic(type.getModifiers());
        for (Constructor<?> constructor : type.getDeclaredConstructors()) {
            Class<?>[] parameters = constructor.getParameterTypes();
            constructor.setAccessible(true);
            if (parameters.length == 0) {
                return constructor.newInstance();
            }
            if (isInner && parameters.length == 1 && parameters[0].isInstance(Step.node)) {
                return constructor.newInstance(Step.node);
            }
        }
        return null;
    }

    /**
     * A collection or a map of this class, for a place with the declared type. The comparator may be null.
     */
    @SuppressWarnings({"unchecked", "rawtypes"})
    static Object container(Class<?> type, Comparator<?> comparator, Type declared)
            throws ReflectiveOperationException {
        if (Types.isOwn(type)) {
            Object own = object(type, true);
            (own instanceof Map<?, ?> map ? map.keySet() : (Collection<?>) own).clear();
            return own;
        }
        Class keyType = Types.classOf(Types.itemType(declared, 0));
        if (Types.classOf(declared) == EnumSet.class && keyType.isEnum()) {
            return EnumSet.noneOf(keyType);
        }
        if (type == EnumMap.class) {
            return keyType.isEnum() ? new EnumMap(keyType) : new LinkedHashMap<>();
        }
        if (type == ArrayList.class) {
            return new ArrayList<>();
        }
        if (comparator == null) {
            return type.getConstructor().newInstance();
        }
        if (type == PriorityBlockingQueue.class) {
            return new PriorityBlockingQueue<>(1, comparator);
        }
        return type.getConstructor(Comparator.class).newInstance(comparator);
    }
}
