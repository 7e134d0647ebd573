package ordem.host;

import java.io.*;
import java.lang.reflect.*;
import java.nio.charset.StandardCharsets;
import java.nio.file.*;
import java.security.*;
import java.util.*;
import java.util.stream.*;

/**
 * Runs a rule in Java. If the rule fails or hangs, it reports FILE:LINE and the problem.
 *
 * <p>Usage: RuleMain FILE CLASSES. FILE is the name of the source, and CLASSES is the folder of its classes.
 * The variables are those of lab/try/rule/rule_program.h, rule_failure.h and rule_watch.h.
 */
public class RuleMain {
    private static final long ALARM_MS = 1000 * Long.parseLong(setting("ORDEM_RULE_ALARM", "0"));
    private static final long POLL_MS = 250;
    private static final String LIBRARY = "(.*\\.)?Ordem(\\$.*)?"; // the names of its classes
    private static final int THREADS_MAX = ALARM_MS > 0 ? 256 : 24; // the sandbox of lab grade allows few
    private static final int EXIT_RENEW = 75; // RULE_PROGRAM_RENEW
    private static final File WATCH = new File(setting("ORDEM_RULE_WATCH", ""));
    private static final OutputStream ANSWERS = new FileOutputStream(FileDescriptor.out);
    private static final OutputStream SCREEN = new FileOutputStream(FileDescriptor.err);

    private static String file;
    private static final Map<String, byte[]> classFiles = new TreeMap<>(); // of the rule and the library
    private static volatile boolean awaitsEvent;
    private static volatile long eventCount;
    private static StackTraceElement[] ownRead; // the calls that read the first event without the library
    private static boolean usesLogging;

    private static String setting(String name, String otherwise) {
        String value = System.getenv(name);
        return value == null || value.isEmpty() ? otherwise : value;
    }

    /* ---- failures ---- */

    private static String words(String english, String portuguese) {
        String locale = setting("LC_ALL", setting("LC_MESSAGES", setting("LANG", "")));
        return locale.startsWith("pt") ? portuguese : english;
    }

    private static boolean isOwn(StackTraceElement call) {
        return classFiles.containsKey(call.getClassName()) && !call.getClassName().matches(LIBRARY);
    }

    private static String quote(String text) {
        return "\"" + text.replaceAll("[\\\\\"]", "\\\\$0").replaceAll("\\p{Cntrl}", " ") + "\"";
    }

    /** Returns the innermost line of the rule's files. */
    private static String findPlace(StackTraceElement[] calls) {
        return Arrays.stream(calls).filter(RuleMain::isOwn).findFirst()
                .map(call -> call.getFileName() + ":" + call.getLineNumber()).orElse(file + ":1");
    }

    private static void appendLine(File target, String line) {
        try (Writer lines = new FileWriter(target, StandardCharsets.UTF_8, true)) {
            lines.write(line + "\n");
        } catch (IOException unwritable) {
            System.err.println(unwritable);
        }
    }

    /** Reports the problem with its line, and exits. */
    private static synchronized void fail(StackTraceElement[] calls, String problem) {
        String place = findPlace(calls);
        System.err.println(place + ": " + problem);
        appendLine(new File(setting("ORDEM_RULE_FAILURE", "/dev/null")),
                "{\"at\":" + quote(place) + ",\"problem\":" + quote(problem) + "}");
        Runtime.getRuntime().halt(1);
    }

    private static void fail(Throwable failure) {
        Throwable cause = failure;
        while (cause instanceof InvocationTargetException || cause instanceof ExceptionInInitializerError) {
            cause = cause.getCause();
        }
        boolean wantedNumber =
                cause instanceof InputMismatchException || cause instanceof NumberFormatException;
        if (wantedNumber && ownRead != null && eventCount == 1) {
            refuseKeyboard(ownRead);
        }
        String problem = cause.toString();
        if (problem.contains("java.lang.Long cannot be cast to class java.lang.Integer")) {
            problem = "ClassCastException: " + words("this field arrives as a Long: write",
                    "este campo chega como Long: escreva") + " ((Number) value).intValue()";
        }
        fail(cause.getStackTrace(), problem);
    }

    private static void refuseKeyboard(StackTraceElement[] calls) {
        fail(calls, words("a rule has no keyboard: use submit", "uma regra não tem teclado: use submit"));
    }

    private static class Watchdog extends TimerTask {
        private final Thread rule = Thread.currentThread();
        private long seenEvents, busyMs;

        @Override
        public void run() {
            busyMs = awaitsEvent || eventCount != seenEvents ? 0 : busyMs + POLL_MS;
            seenEvents = eventCount;
            long limitMs = eventCount > 1 ? ALARM_MS : 3 * ALARM_MS; // the first answer may take longer
            if (busyMs >= limitMs) {
                fail(rule.getStackTrace(), words("the rule does not return", "a regra não retorna"));
            }
        }
    }

    /* ---- what lab try does not simulate ---- */

    private static final List<String> CLOCKS = List.of("java/lang/System.currentTimeMillis",
            "java/lang/System.nanoTime", "java/time/Instant.now", "java/time/LocalDateTime.now",
            "java/time/LocalTime.now", "java/time/ZonedDateTime.now", "java/time/Clock.millis",
            "java/util/Date.getTime", "java/util/Calendar.getInstance");

    /** Java asks this variable for a value whenever a thread creates another one. */
    private static final ThreadLocal<Object> THREAD_WATCH = new InheritableThreadLocal<>() {
        @Override
        protected Object childValue(Object value) {
            if (firstThread == null) {
                firstThread = findPlace(new Throwable().getStackTrace());
                noteUnsimulated();
            }
            return value;
        }
    };
    private static volatile String firstThread; // the line that has created it

    /** Java cannot observe a call of a clock, but a class file lists the methods that it calls. */
    private static void noteUnsimulated() {
        if (!WATCH.exists()) {
            return;
        }
        if (firstThread != null) {
            appendLine(WATCH, "thread " + firstThread);
        }
        for (Map.Entry<String, byte[]> classFile : classFiles.entrySet()) {
            String content = new String(classFile.getValue(), StandardCharsets.ISO_8859_1);
            for (String clock : CLOCKS) {
                String[] names = clock.split("\\.");
                if (content.contains(names[0]) && content.contains((char) names[1].length() + names[1])) {
                    appendLine(WATCH, clock.replaceAll(".*/", "") + " " + classFile.getKey());
                }
            }
        }
    }

    /* ---- events ---- */

    /** A further "init" has come, so the rule starts again with new static fields. */
    private static class Restart extends Error {
        private static final long serialVersionUID = 1;
    }

    /** Standard input, one line at a time. It notes when the rule asks for the next event. */
    private static class Events extends InputStream {
        private final BufferedReader lines =
                new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        private final Thread mainThread = Thread.currentThread();
        private InputStream line = InputStream.nullInputStream();
        private String nextInit; // the first line of the next incarnation, if it has been read
        private boolean wasRead; // in this incarnation
        private boolean restarts;

        /** The first reader gets the events: either the library, or a loop of the rule itself. */
        private void checkReader() {
            StackTraceElement[] calls = new Throwable().getStackTrace();
            boolean byLibrary = Arrays.stream(calls).anyMatch(call -> call.getClassName().matches(LIBRARY));
            if (byLibrary && ownRead != null) {
                refuseKeyboard(ownRead);
            }
            if (!byLibrary && eventCount == 0) {
                ownRead = calls;
                restarts = false; // such a loop resets its own state
            }
        }

        private void takeLine() throws IOException {
            if (eventCount <= 1) {
                checkReader();
            }
            awaitsEvent = true;
            String text = nextInit != null ? nextInit : lines.readLine();
            eventCount++;
            awaitsEvent = false;
            boolean isInit = text != null && text.startsWith("{\"event\":\"init\"");
            if (isInit && wasRead && Thread.activeCount() > THREADS_MAX) {
                ANSWERS.write("again\n".getBytes(StandardCharsets.UTF_8));
                Runtime.getRuntime().halt(EXIT_RENEW);
            }
            if (isInit) {
                noteUnsimulated();
            }
            boolean isRestart = restarts && wasRead && isInit && Thread.currentThread() == mainThread;
            nextInit = isRestart ? text : null;
            wasRead = !isRestart;
            if (isRestart) {
                throw new Restart();
            }
            if (text != null) {
                line = new ByteArrayInputStream((text + "\n").getBytes(StandardCharsets.UTF_8));
            }
        }

        @Override
        public int read(byte[] bytes, int offset, int length) throws IOException {
            if (line.available() == 0) {
                takeLine();
            }
            return line.read(bytes, offset, length);
        }

        @Override
        public int read() throws IOException {
            byte[] one = new byte[1];
            return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
        }
    }

    /** System.out carries answers only after the rule's own loop has read an event. */
    private static class Output extends OutputStream {
        @Override
        public void write(byte[] bytes, int offset, int length) throws IOException {
            (ownRead != null ? ANSWERS : SCREEN).write(bytes, offset, length);
        }

        @Override
        public void write(int one) throws IOException {
            write(new byte[] {(byte) one});
        }
    }

    /* ---- the rule's classes ---- */

    /** Loads the classes anew for one incarnation. Ordem.Json has no state, and stays compiled. */
    private static class Incarnation extends ClassLoader {
        @Override
        protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
            usesLogging |= name.startsWith("java.util.logging.");
            byte[] bytes = classFiles.get(name);
            if (bytes == null || name.endsWith("Ordem$Json")) {
                return super.loadClass(name, resolve);
            }
            synchronized (this) {
                Class<?> loaded = findLoadedClass(name);
                return loaded != null ? loaded : defineClass(name, bytes, 0, bytes.length);
            }
        }
    }

    /** The source of UUID.randomUUID in a simulation, where a static id must not change at a restart. */
    public static class Entropy extends SecureRandomSpi {
        private static final long serialVersionUID = 1;
        private static final Random SOURCE = new Random();

        @SuppressWarnings("serial")
        static void install() {
            Provider provider = new Provider("Ordem", "1", "") { };
            provider.put("SecureRandom.Repeatable", Entropy.class.getName());
            Security.insertProviderAt(provider, 1);
        }

        @Override
        protected void engineNextBytes(byte[] bytes) { SOURCE.nextBytes(bytes); }

        @Override
        protected void engineSetSeed(byte[] ignored) { }

        @Override
        protected byte[] engineGenerateSeed(int length) { return new byte[length]; }
    }

    /** Returns the rule's own classes. */
    private static List<Class<?>> readClasses(Path folder) throws IOException, ClassNotFoundException {
        List<Class<?>> classes = new ArrayList<>();
        try (Stream<Path> paths = Files.walk(folder)) {
            for (Path path : paths.filter(Files::isRegularFile).sorted().collect(Collectors.toList())) {
                String name = folder.relativize(path).toString().replace('/', '.');
                name = name.replaceAll("\\.class$", "");
                if (!name.startsWith(RuleMain.class.getName())) {
                    classFiles.put(name, Files.readAllBytes(path));
                }
                if (classFiles.containsKey(name) && !name.matches(LIBRARY)) {
                    classes.add(ClassLoader.getSystemClassLoader().loadClass(name));
                }
            }
        }
        return classes;
    }

    private static boolean hasStaticState(Class<?> type) {
        for (Field field : type.getDeclaredFields()) {
            boolean isValue = field.getType().isPrimitive() || field.getType() == String.class;
            boolean isConstant = isValue && Modifier.isFinal(field.getModifiers()) || field.isEnumConstant();
            if (Modifier.isStatic(field.getModifiers()) && !isConstant && !field.isSynthetic()) {
                return true;
            }
        }
        return false;
    }

    /** A class file names its source. The class may have another name, but the file's namesake wins. */
    private static Class<?> findMain(List<Class<?>> classes) {
        Class<?> found = null;
        for (Class<?> type : classes) {
            String content = new String(classFiles.get(type.getName()), StandardCharsets.UTF_8);
            boolean isInFile = content.contains(file);
            boolean isNamesake = file.equals(type.getSimpleName() + ".java");
            for (Method method : type.getDeclaredMethods()) {
                if (method.getName().equals("main") && (found == null || isInFile)) {
                    found = type;
                    if (isNamesake) {
                        return found;
                    }
                }
            }
        }
        return found;
    }

    /** Calls the rule's `main`. Returns true if the node restarts. */
    private static boolean runIncarnation(String mainClass, Events events) throws IOException {
        if (usesLogging) { // Java's loggers outlive the rule's classes; this closes their handlers
            java.util.logging.LogManager.getLogManager().readConfiguration();
        }
        Entropy.SOURCE.setSeed(Objects.hashCode(events.nextInit)); // that event names the node
        long earlierEvents = eventCount;
        ClassLoader loader = events.restarts ? new Incarnation() : ClassLoader.getSystemClassLoader();
        Thread.currentThread().setContextClassLoader(loader);
        try {
            Method main = loader.loadClass(mainClass).getDeclaredMethod("main", String[].class);
            main.setAccessible(true);
            main.invoke(null, (Object) new String[0]);
        } catch (ReflectiveOperationException | LinkageError failure) {
            if (events.nextInit == null || eventCount == earlierEvents) {
                fail(failure);
            }
        }
        return events.nextInit != null && eventCount > earlierEvents;
    }

    public static void main(String[] arguments) throws Exception {
        file = arguments[0];
        List<Class<?>> classes = readClasses(Paths.get(arguments[1]));
        Class<?> mainClass = findMain(classes);
        Events events = new Events();

        events.restarts = classes.stream().anyMatch(RuleMain::hasStaticState);
        if (events.restarts && System.getenv("ORDEM_RULE_SIMULATED") != null) {
            events.nextInit = events.lines.readLine();
            Entropy.install();
        }
        System.setIn(events);
        System.setOut(new PrintStream(new Output(), true, "UTF-8"));
        System.setErr(new PrintStream(SCREEN, true, "UTF-8"));
        Thread.setDefaultUncaughtExceptionHandler((thread, failure) -> fail(failure));
        if (ALARM_MS > 0) { // lab grade has its own limits
            new Timer(true).schedule(new Watchdog(), POLL_MS, POLL_MS);
        }
        THREAD_WATCH.set(true);
        boolean restarts = mainClass != null;
        while (restarts) {
            restarts = runIncarnation(mainClass.getName(), events);
        }
        boolean hasThreads = Thread.activeCount() > 2; // besides this one and the watchdog
        if (eventCount == 0 && !hasThreads) {
            fail(new StackTraceElement[0], words("the file needs a method main that calls Ordem.run",
                    "o arquivo precisa de um método main que chame Ordem.run"));
        }
    }
}
