package ordem;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import ordem.Layout.Slot;

/**
 * Keeps the state of each node between its events, and numbers the states. Equal states get equal numbers, so
 * the lab can return to a state without repeating the events that led to it.
 *
 * <p>The static fields belong to a node's state: the nodes take turns with one copy of the classes. If that
 * is impossible, as when a static initializer reads the clock, each start gets new classes, and no state gets
 * a number. That is several times slower.
 */
final class States {
    private static final int MOST_BYTES = 40 << 20; // of all numbered states; later states get no number
    private static final int OVERHEAD_BYTES = 600; // of a numbered state: the objects that its step created
    private static final int LARGEST_SNAPSHOT = 32 << 10; // that gets a number

    /** What a node's last event left. {@code snapshot} is null if the node has its own classes. */
    private record Current(Node node, Snapshot snapshot, int number) {}

    private final Solution solution;
    private final Solution.Loader shared; // null if each start needs its own classes
    private final Slot[] statics; // those that can change
    private final Snapshot firstStatics;

    private final Map<String, Current> current = new HashMap<>(); // by the name of a node, or of a copy of it
    private final List<Snapshot> numbered = new ArrayList<>(); // the first has the number 1
    private final Map<Long, Integer> numbers = new HashMap<>(); // by hash
    private long size;
    private Current inObjects; // the state whose values the objects and the static fields have now

    States(Solution solution) {
        Solution.Loader loader = solution.new Loader();
        List<Slot> found = new ArrayList<>();
        boolean isRepeatable =
                initialize(loader, found) && !Step.usesClockOrRandom() && Step.refusal() == null;
        Snapshot first = Snapshot.take(null, found.toArray(new Slot[0]));
        Step.begin(Step.event); // only the first start would have the prints of the initializers

        this.solution = solution;
        shared = isRepeatable && first.isComplete ? loader : null;
        statics = shared != null ? found.toArray(new Slot[0]) : new Slot[0];
        firstStatics = first;
    }

    /** Runs all static initializers, and adds the static fields that can change. False if one fails. */
    private static boolean initialize(Solution.Loader loader, List<Slot> statics) {
        try {
            for (Class<?> type : loader.classes()) {
                Class.forName(type.getName(), true, loader);
            }
        } catch (LinkageError | ClassNotFoundException | Misuse | AssertionError failed) {
            return false; // the node may never use that class
        }
        for (Class<?> type : loader.classes()) {
            for (Field field : type.getDeclaredFields()) {
                if (Modifier.isStatic(field.getModifiers()) && !field.isSynthetic()) {
                    Slot slot = Slot.of(field);
                    if (slot.canChange() || !Snapshot.isConstant(Types.valueOf(field, null))) {
                        statics.add(slot);
                    }
                }
            }
        }
        return true;
    }

    /** Makes a node with the first values of the static fields. */
    Node start(String name) throws ReflectiveOperationException {
        current.remove(name);
        inObjects = null;
        if (shared != null) {
            firstStatics.restore();
        }
        Node node = solution.newNode(shared != null ? shared : solution.new Loader());
        current.put(name, new Current(node, shared != null ? firstStatics : null, 0));
        return node;
    }

    /** Returns the node in the numbered state; for 0, as its last event left it. */
    Node resume(String name, int number) throws IllegalAccessException {
        Current state = current.get(name);
        if (number != 0 && (state == null || state.number() != number)) {
            Snapshot snapshot = numbered.get(number - 1);
            state = new Current((Node) snapshot.root, snapshot, number);
            current.put(name, state);
        }
        if (state != inObjects && state.snapshot() != null) {
            state.snapshot().restore();
        }
        return state.node();
    }

    /**
     * Keeps a node's state after an event that has this many characters with its answer. Returns its number,
     * or 0.
     */
    int suspend(String name, int characters) {
        Current before = current.get(name);
        if (before == null || before.snapshot() == null) {
            return 0;
        }
        Snapshot snapshot = Snapshot.take(before.node(), statics);
        boolean canReturn = snapshot.isComplete && snapshot.size <= LARGEST_SNAPSHOT;
        int number = canReturn ? numberOf(snapshot, characters) : 0;
        inObjects = new Current(before.node(), snapshot, number);
        current.put(name, inObjects);
        return number;
    }

    private int numberOf(Snapshot snapshot, int characters) {
        int number = numbers.getOrDefault(snapshot.hash, 0);
        if (number == 0 && size < MOST_BYTES) {
            numbered.add(snapshot);
            number = numbered.size();
            numbers.put(snapshot.hash, number);
            size += snapshot.size + OVERHEAD_BYTES + 2L * characters;
        }
        return number;
    }
}
