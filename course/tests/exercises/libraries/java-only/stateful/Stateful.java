package stateful;

import java.util.*;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntSupplier;
import ordem.Node;

/** Keeps its state in many kinds of places. A timer's name is a number that changes them all. */
public class Stateful extends Node {
    enum Tally {
        ONE;

        int sum;
    }

    record Pair(int[] counts, Stateful owner) {}

    private static final Object EVEN = new Object();
    private static final Object ODD = new Object();
    private static final List<Integer> ALL = new ArrayList<>();
    private static double half;

    private final Map<Integer, String> map = new HashMap<>();
    private final Map<Integer, Integer> concurrent = new ConcurrentHashMap<>();
    private final Queue<Integer> queue = new PriorityQueue<>(Comparator.comparing(n -> n % 7));
    private final Deque<Integer> deque = new LinkedList<>();
    private final SortedSet<Integer> sorted = new TreeSet<>();
    private final Pair pair = new Pair(new int[3], this);
    private final AtomicLong atomic = new AtomicLong();
    private final Random seeded = new Random(1);
    private final IntSupplier counter = newCounter();
    private Object parity = EVEN;
    private char letter = 'a';

    private static IntSupplier newCounter() {
        int[] count = {0};
        return () -> ++count[0];
    }

    @Override
    public void onTimer(String name) {
        if (name.equals("idle")) {
            return;
        }
        if (name.equals("tick")) {
            setTimer(name, 10);
            if (counter.getAsInt() == 3) {
                output(body("third"));
            }
            return;
        }
        int n = Integer.parseInt(name);
        ALL.add(n);
        map.put(n, name);
        concurrent.merge(n % 3, n, Integer::sum);
        queue.add(n);
        deque.addFirst(n);
        sorted.add(n);
        pair.counts()[n % 3]++;
        parity = parity == EVEN ? ODD : EVEN;
        save("sum", load("sum", 0) + n);
        List<Object> state = List.of(ALL, map, concurrent, queue, deque, sorted, pair.owner().pair.counts(),
                atomic.addAndGet(n), seeded.nextInt(), counter.getAsInt(), parity == EVEN, ++letter,
                half += 0.5, Tally.ONE.sum += n);
        output(body("state", "all", state));
    }

    @Override
    public void onRequest(Body body) {
        while (true) {
            deque.add(deque.size()); // heap
        }
    }
}
