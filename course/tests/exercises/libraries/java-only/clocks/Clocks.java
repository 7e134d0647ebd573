package clocks;

import java.security.SecureRandom;
import java.time.*;
import java.util.*;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import ordem.Node;

/** Reads each clock and each source of random numbers. */
public class Clocks extends Node {
    private static final Random SHARED = new Random();

    private final Clock clock = Clock.systemUTC();

    @Override
    public void onTimer(String name) {
        switch (name) {
            case "clocks" -> output(body(name, "all", clocks()));
            case "draws" -> output(body(name, "all", draws()));
            default -> output(body(name, "number", new Random(42).nextInt()));
        }
    }

    private List<Long> clocks() {
        LongSupplier millis = System::currentTimeMillis;
        Supplier<Date> date = Date::new;
        return List.of(now(), millis.getAsLong(), System.nanoTime() / 1_000_000, Instant.now().toEpochMilli(),
                LocalDateTime.now().toInstant(ZoneOffset.UTC).toEpochMilli(),
                LocalTime.now().atDate(LocalDate.now()).toInstant(ZoneOffset.UTC).toEpochMilli(),
                ZonedDateTime.now(ZoneOffset.ofHours(-3)).toInstant().toEpochMilli(), new Date().getTime(),
                date.get().getTime(), Calendar.getInstance().getTimeInMillis(), clock.millis());
    }

    private List<Object> draws() {
        List<Integer> shuffled = new ArrayList<>(List.of(1, 2, 3, 4, 5, 6, 7, 8, 9));
        Random local = ThreadLocalRandom.current();
        double first = random();
        Collections.shuffle(shuffled);
        return List.of(first, Math.random(), SHARED.nextInt(), new Random().nextLong(), local.nextGaussian(),
                ThreadLocalRandom.current().nextInt(150, 30000), new SecureRandom().nextInt(),
                UUID.randomUUID(), new SplittableRandom().nextInt(), shuffled);
    }
}
