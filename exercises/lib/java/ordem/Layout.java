package ordem;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;

/** How a {@link Snapshot} treats the objects of one class. */
final class Layout {
    enum Kind {
        /** It keeps no state of a node, and its text identifies it: a number, a date, a logger. */
        VALUE,
        ARRAY,
        /** Its state is in {@link #slots}. */
        FIELDS,
        /** Its state cannot be read. */
        OPAQUE
    }

    /** The lab opens these packages when it starts Java. */
    private static final Set<String> OPEN_PACKAGES = Set.of("ordem", "java.util", "java.util.concurrent",
            "java.util.concurrent.atomic", "java.util.concurrent.locks");

    private static final Set<String> VALUE_PACKAGES =
            Set.of("java.math", "java.text", "java.time", "java.time.format", "java.util.logging");

    private static final Set<String> VALUE_CLASSES = Set.of("String", "Integer", "Long", "Double", "Float",
            "Short", "Byte", "Boolean", "Character", "Class", "Locale", "Pattern", "PrintStream");

    /** A map of the JDK creates these views of itself at their first use. */
    private static final Set<String> VIEWS =
            Set.of("keySet", "values", "entrySet", "navigableKeySet", "descendingMap");

    private static final ClassValue<Layout> LAYOUTS = new ClassValue<>() {
        @Override
        protected Layout computeValue(Class<?> type) {
            return new Layout(type);
        }
    };

    private static int layoutCount;

    /** One field. {@code isCompared} is false if two states are the same whatever its value is. */
    record Slot(Field field, char type, boolean canChange, boolean isCompared) {
        static Slot of(Field field) {
            field.setAccessible(true);
            char type = field.getType().isPrimitive() ? field.getType().descriptorString().charAt(0) : 'L';
            boolean countsChanges =
                    field.getName().equals("modCount") && !Types.isOwn(field.getDeclaringClass());
            return new Slot(field, type, !Modifier.isFinal(field.getModifiers()), !countsChanges);
        }

        /** The bits of a primitive value. */
        long bits(Object owner) throws IllegalAccessException {
            return switch (type) {
                case 'I' -> field.getInt(owner);
                case 'Z' -> field.getBoolean(owner) ? 1 : 0;
                case 'F' -> Float.floatToRawIntBits(field.getFloat(owner));
                case 'D' -> Double.doubleToRawLongBits(field.getDouble(owner));
                default -> field.getLong(owner);
            };
        }

        void setBits(Object owner, long bits) throws IllegalAccessException {
            switch (type) {
                case 'I' -> field.setInt(owner, (int) bits);
                case 'Z' -> field.setBoolean(owner, bits != 0);
                case 'J' -> field.setLong(owner, bits);
                case 'F' -> field.setFloat(owner, Float.intBitsToFloat((int) bits));
                case 'D' -> field.setDouble(owner, Double.longBitsToDouble(bits));
                case 'C' -> field.setChar(owner, (char) bits);
                case 'S' -> field.setShort(owner, (short) bits);
                default -> field.setByte(owner, (byte) bits);
            }
        }
    }

    final int id = ++layoutCount;
    final Kind kind;
    final Slot[] slots;

    /**
     * The objects of this class that the current snapshot has met, after those that never change. It is a
     * list because the lab gives all objects one identity hash code.
     */
    private Object[] met = new Object[8];

    private int metCount;
    private int constantCount;

    private Layout(Class<?> type) {
        List<Slot> found = new ArrayList<>();
        if (type.isArray()) {
            kind = Kind.ARRAY;
        } else if (isValue(type)) {
            kind = Kind.VALUE;
        } else {
            kind = addSlots(type, found) ? Kind.FIELDS :
                    Kind.OPAQUE;
        }
        slots = found.toArray(new Slot[0]);
    }

    static Layout of(Object object) {
        return LAYOUTS.get(object.getClass());
    }

    private static boolean isValue(Class<?> type) {
        boolean isListed = VALUE_PACKAGES.contains(type.getPackageName())
                || VALUE_CLASSES.contains(type.getSimpleName());
        return !Types.isOwn(type) && (isListed || Enum.class.isAssignableFrom(type));
    }

    /** Returns false if some field cannot be read. */
    private static boolean addSlots(Class<?> type, List<Slot> slots) {
        if (type == Object.class || type == Enum.class) {
            return true;
        }
        boolean isOwn = Types.isOwn(type);
        boolean isOpen = isOwn || OPEN_PACKAGES.contains(type.getPackageName());
        for (Field field : type.getDeclaredFields()) {
            boolean isView = !isOwn && VIEWS.contains(field.getName());
            if (isView || Modifier.isStatic(field.getModifiers())) {
                continue;
            }
            if (!isOpen || !field.trySetAccessible()) {
                return false;
            }
            slots.add(Slot.of(field));
        }
        boolean hidesFields = type.getPackageName().startsWith("java.lang."); // from reflection
        return !hidesFields && addSlots(type.getSuperclass(), slots);
    }

    /** The object's number among those of its class that were met, or -1. */
    int find(Object object) {
        for (int i = metCount - 1; i >= 0; i--) {
            if (met[i] == object) {
                return i;
            }
        }
        return -1;
    }

    /** Returns the object's number. */
    int meet(Object object) {
        if (metCount == met.length) {
            met = Arrays.copyOf(met, 2 * metCount);
        }
        met[metCount] = object;
        return metCount++;
    }

    /** Ends a snapshot. Later snapshots do not look into objects that are constant. */
    void forget(boolean areConstant) {
        if (areConstant) {
            constantCount = metCount;
        }
        Arrays.fill(met, constantCount, metCount, null);
        metCount = constantCount;
    }
}
