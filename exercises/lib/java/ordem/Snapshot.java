package ordem;

import java.lang.reflect.Array;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import ordem.Layout.Slot;

/**
 * The state of a node: the values in all objects that the node and the static fields can reach. Restoring it
 * writes the values back into the same objects. So it copies no object, and lambdas, final fields, {@code ==}
 * and the order of a HashMap stay as they were.
 */
final class Snapshot {
    final Object root;

    /** Equal for two states with the same values in the same structure. */
    final long hash;

    /** False if the state has an object whose fields cannot be read. */
    final boolean isComplete;

    /** Roughly, in bytes. */
    final int size;

    private final Slot[] statics;
    private final Object[] objects;

    // The values that can change, in the order of the statics and then of the objects. An array is copied.
    private final Object[] references;
    private final long[] numbers;

    private Snapshot(Object root, Slot[] statics, Walk walk) {
        this.root = root;
        this.statics = statics;
        hash = walk.hash;
        isComplete = walk.isComplete;
        objects = walk.changing.toArray();
        references = walk.references.toArray();
        numbers = Arrays.copyOf(walk.numbers, walk.numberCount);
        size = 4 * objects.length + 4 * references.length + 8 * numbers.length + walk.arrayBytes;
    }

    /** {@code root} may be null. */
    static Snapshot take(Object root, Slot[] statics) {
        Walk walk = new Walk(root, statics);
        walk.finish(false);
        return new Snapshot(root, statics, walk);
    }

    /** Whether nothing in the value can ever change. Snapshots then do not look into it. */
    static boolean isConstant(Object value) {
        Walk walk = new Walk(value, new Slot[0]);
        boolean isConstant = walk.isComplete && walk.changing.isEmpty();
        walk.finish(isConstant);
        return isConstant;
    }

    void restore() throws IllegalAccessException {
        int reference = 0;
        int number = 0;
        for (int i = -1; i < objects.length; i++) {
            Object owner = i < 0 ? null : objects[i];
            if (owner != null && owner.getClass().isArray()) {
                System.arraycopy(references[reference++], 0, owner, 0, Array.getLength(owner));
                continue;
            }
            for (Slot slot : owner == null ? statics : Layout.of(owner).slots) {
                if (slot.canChange() && slot.type() == 'L') {
                    slot.field().set(owner, references[reference++]);
                } else if (slot.canChange()) {
                    slot.setBits(owner, numbers[number++]);
                }
            }
        }
    }

    /** Visits each object once, breadth first. */
    private static final class Walk {
        private static final long MULTIPLIER = 0x9e3779b97f4a7c15L;
        private static final int ARRAY_HEADER_BYTES = 16;

        final List<Object> changing = new ArrayList<>(64);
        final List<Object> references = new ArrayList<>(256);
        long[] numbers = new long[64];
        int numberCount;
        int arrayBytes;
        long hash = 1;
        boolean isComplete = true;

        private final List<Object> met = new ArrayList<>(64);
        private final List<Layout> layouts = new ArrayList<>(64); // of those

        Walk(Object root, Slot[] statics) {
            try {
                readFields(null, statics);
                meet(root);
                for (int i = 0; i < met.size(); i++) { // the list grows
                    read(met.get(i), layouts.get(i));
                }
            } catch (IllegalAccessException impossible) {
                throw new AssertionError(impossible);
            }
        }

        void finish(boolean areConstant) {
            for (Layout layout : layouts) {
                layout.forget(areConstant);
            }
        }

        private void read(Object object, Layout layout) throws IllegalAccessException {
            boolean canChange =
                    layout.kind == Layout.Kind.ARRAY ? readArray(object) : readFields(object, layout.slots);
            if (canChange) {
                changing.add(object);
            }
        }

        private boolean readArray(Object array) {
            int length = Array.getLength(array);
            mix(length);
            if (length == 0) {
                return false;
            }
            arrayBytes += ARRAY_HEADER_BYTES + 4 * length;
            if (array instanceof Object[] items) {
                for (Object item : items) {
                    meet(item);
                }
                references.add(items.clone());
                return true;
            }
            for (int i = 0; i < length; i++) {
                meet(array instanceof int[] ints ? (Object) ints[i] : Array.get(array, i));
            }
            Object copy = Array.newInstance(array.getClass().getComponentType(), length);
            System.arraycopy(array, 0, copy, 0, length);
            references.add(copy);
            return true;
        }

        private boolean readFields(Object owner, Slot[] slots) throws IllegalAccessException {
            boolean canChange = false;
            for (Slot slot : slots) {
                canChange |= slot.canChange();
                if (slot.type() == 'L') {
                    Object value = slot.field().get(owner);
                    meet(value);
                    if (slot.canChange()) {
                        references.add(value);
                    }
                } else {
                    long bits = slot.bits(owner);
                    mix(slot.isCompared() ? bits : 0);
                    if (slot.canChange()) {
                        addNumber(bits);
                    }
                }
            }
            return canChange;
        }

        private void addNumber(long bits) {
            if (numberCount == numbers.length) {
                numbers = Arrays.copyOf(numbers, 2 * numberCount);
            }
            numbers[numberCount++] = bits;
        }

        private void meet(Object value) {
            if (value == null) {
                mix(0);
            } else if (value instanceof String text) {
                mix(text);
            } else if (value instanceof Integer number) {
                mix(Long.MIN_VALUE + number);
            } else {
                meetObject(value, Layout.of(value));
            }
        }

        private void meetObject(Object object, Layout layout) {
            mix(layout.id);
            if (layout.kind == Layout.Kind.VALUE) {
                mix(object.toString());
            } else if (layout.kind == Layout.Kind.OPAQUE) {
                isComplete = false;
            } else {
                int number = layout.find(object);
                if (number < 0) {
                    number = layout.meet(object);
                    met.add(object);
                    layouts.add(layout);
                }
                mix(number);
            }
        }

        private void mix(String text) {
            mix(-1 - text.length());
            for (int i = 0; i < text.length(); i++) {
                mix(text.charAt(i));
            }
        }

        private void mix(long value) {
            hash = (hash ^ value) * MULTIPLIER;
            hash = (hash ^ hash >>> 32) + 1;
        }
    }
}
