import java.io.*;
import java.lang.reflect.*;
import java.util.*;

/**
 * Runs a rule in Java for `--rule`. If the rule fails or hangs, prints FILE:LINE and the problem.
 *
 * <p>Usage: RuleMain FILE CLASSES. FILE is the name of the source, and CLASSES is the folder of its classes.
 */
public class RuleMain {
    private static final long ALARM_MS = 1000 * Long.parseLong(System.getenv("ORDEM_RULE_ALARM"));
    private static final long POLL_MS = 250;

    private static String file;
    private static volatile boolean awaitsEvent;
    private static volatile long events;

    /** Standard input. It notes when the rule asks for the next event. */
    private static class Events extends FilterInputStream {
        Events() { super(System.in); }

        @Override
        public int read(byte[] bytes, int offset, int length) throws IOException {
            awaitsEvent = true;
            int count = super.read(bytes, offset, length);
            events++;
            awaitsEvent = false;
            return count;
        }
    }

    private static class Watchdog extends TimerTask {
        private final Thread rule = Thread.currentThread();
        private long seenEvents, busyMs;

        @Override
        public void run() {
            busyMs = awaitsEvent || events != seenEvents ? 0 : busyMs + POLL_MS;
            seenEvents = events;
            long limitMs = events > 1 ? ALARM_MS : 3 * ALARM_MS; // the first answer may take longer
            if (busyMs >= limitMs) {
                fail(rule.getStackTrace(), "the rule does not return");
            }
        }
    }

    /** Names the innermost line of the rule's file, and exits. */
    private static void fail(StackTraceElement[] calls, String problem) {
        int line = Arrays.stream(calls).filter(call -> file.equals(call.getFileName()))
                .mapToInt(StackTraceElement::getLineNumber).findFirst().orElse(1);
        System.err.println(file + ":" + line + ": " + problem);
        System.exit(1);
    }

    /** The class may have another name than its file. The file's namesake wins. */
    private static Method findMain(File classes) throws ClassNotFoundException {
        Method found = null;
        for (String name : classes.list()) {
            if (!name.endsWith(".class") || name.startsWith("RuleMain")) {
                continue;
            }
            Class<?> type = ClassLoader.getSystemClassLoader().loadClass(name.replace(".class", ""));
            boolean isNamesake = file.equals(type.getSimpleName() + ".java");
            for (Method method : type.getDeclaredMethods()) {
                if (method.getName().equals("main") && (found == null || isNamesake)) {
                    found = method;
                }
            }
        }
        return found;
    }

    public static void main(String[] arguments) throws Exception {
        file = arguments[0];
        Method main = findMain(new File(arguments[1]));
        if (main == null) {
            fail(new StackTraceElement[0], "the file needs a method main that calls Ordem.run");
        }
        System.setIn(new Events());
        new Timer(true).schedule(new Watchdog(), POLL_MS, POLL_MS);
        try {
            main.setAccessible(true);
            main.invoke(null, (Object) new String[0]);
        } catch (InvocationTargetException failure) {
            fail(failure.getCause().getStackTrace(), failure.getCause().toString());
        }
    }
}
