package ordem;

import java.time.Clock;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.OffsetDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.Calendar;
import java.util.Collections;
import java.util.Date;
import java.util.GregorianCalendar;
import java.util.List;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.TimeZone;
import java.util.UUID;
import java.util.logging.Handler;
import java.util.logging.Logger;

/**
 * The simulation's versions of the JDK's clocks and random numbers. A solution does not name this class:
 * {@link Calls} redirects its calls here.
 */
public final class Simulated {
    private Simulated() {}

    public static Error refuse(String reason) {
        return Misuse.forbidden(reason);
    }

    /** All nodes share the JDK's loggers, so each start would add its handler once more. */
    public static void addHandler(Logger logger, Handler handler) {
        for (Handler earlier : logger.getHandlers()) {
            if (earlier.getClass().getName().equals(handler.getClass().getName())) {
                logger.removeHandler(earlier);
            }
        }
        logger.addHandler(handler);
    }

    // ---- clocks ----

    public static long millis() {
        return Step.now();
    }

    public static long nanos() {
        return Step.now() * 1_000_000;
    }

    public static Instant instant() {
        return Instant.ofEpochMilli(Step.now());
    }

    public static Clock clock() {
        return clock(ZoneOffset.UTC);
    }

    public static Clock clock(ZoneId zone) {
        return new NodeClock(zone);
    }

    public static LocalDate localDate() {
        return LocalDate.now(clock());
    }

    public static LocalTime localTime() {
        return LocalTime.now(clock());
    }

    public static LocalTime localTime(ZoneId zone) {
        return LocalTime.now(clock(zone));
    }

    public static LocalDateTime localDateTime() {
        return LocalDateTime.now(clock());
    }

    public static LocalDateTime localDateTime(ZoneId zone) {
        return LocalDateTime.now(clock(zone));
    }

    public static ZonedDateTime zonedDateTime() {
        return ZonedDateTime.now(clock());
    }

    public static ZonedDateTime zonedDateTime(ZoneId zone) {
        return ZonedDateTime.now(clock(zone));
    }

    public static OffsetDateTime offsetDateTime() {
        return OffsetDateTime.now(clock());
    }

    public static OffsetDateTime offsetDateTime(ZoneId zone) {
        return OffsetDateTime.now(clock(zone));
    }

    public static Date date() {
        return new Date(Step.now());
    }

    public static Calendar calendar() {
        return gregorianCalendar();
    }

    public static Calendar calendar(TimeZone zone) {
        Calendar calendar = gregorianCalendar();
        calendar.setTimeZone(zone);
        return calendar;
    }

    public static GregorianCalendar gregorianCalendar() {
        GregorianCalendar calendar = new GregorianCalendar(TimeZone.getTimeZone("UTC"));
        calendar.setTimeInMillis(Step.now());
        return calendar;
    }

    private static final class NodeClock extends Clock {
        private final ZoneId zone;

        NodeClock(ZoneId zone) {
            this.zone = zone;
        }

        @Override
        public ZoneId getZone() {
            return zone;
        }

        @Override
        public Clock withZone(ZoneId other) {
            return new NodeClock(other);
        }

        @Override
        public Instant instant() {
            return Simulated.instant();
        }
    }

    // ---- random numbers ----

    public static double random() {
        return Step.random().nextDouble();
    }

    /** Sets the bits that mark a random UUID: version 4, variant 2. */
    public static UUID uuid() {
        long high = Step.random().nextLong() & ~0xf000L | 0x4000L;
        long low = Step.random().nextLong() >>> 2 | Long.MIN_VALUE;
        return new UUID(high, low);
    }

    public static void shuffle(List<?> list) {
        Collections.shuffle(list, generator());
    }

    public static Random generator() {
        return new Generator();
    }

    public static SplittableRandom splittableGenerator() {
        return new SplittableRandom(Step.random().nextLong());
    }

    /**
     * Draws from the numbers of the current step, unless it gets a seed. It also stands for the classes
     * ThreadLocalRandom and SecureRandom.
     */
    public static class Generator extends Random {
        private static final long serialVersionUID = 1;

        private boolean hasSeed;

        public Generator() {
            super(0);
            hasSeed = false; // Random's constructor has called setSeed
        }

        public static Generator current() {
            return new Generator();
        }

        public static Generator getInstanceStrong() {
            return new Generator();
        }

        @Override
        public synchronized void setSeed(long seed) {
            super.setSeed(seed);
            hasSeed = true;
        }

        @Override
        protected int next(int bits) {
            return hasSeed ? super.next(bits) : (int) (Step.random().nextLong() >>> (Long.SIZE - bits));
        }

        @Override
        public double nextDouble() {
            return hasSeed ? super.nextDouble() : random();
        }
    }
}
