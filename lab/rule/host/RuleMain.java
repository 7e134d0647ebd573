package ordem.host;

import java.io.*;
import java.lang.reflect.*;
import java.nio.charset.StandardCharsets;
import java.nio.file.*;
import java.util.*;
import java.util.stream.*;

/**
 * Runs a rule in Java. If the rule fails or hangs, it reports FILE:LINE and the problem.
 *
 * <p>Usage: RuleMain FILE CLASSES. FILE is the name of the source, and CLASSES is the folder of its classes.
 * The variables are those of lab/rule/rule_program.h and rule_failure.h.
 */
public class RuleMain {
    private static final long ALARM_MS = 1000 * Long.parseLong(setting("ORDEM_RULE_ALARM", "0"));
    private static final long POLL_MS = 250;
    private static final String LIBRARY = "(.*\\.)?Ordem(\\$.*)?"; // the names of its classes

    private static String file;
    private static final Map<String, byte[]> classFiles = new TreeMap<>(); // of the rule and the library
    private static volatile boolean awaitsEvent;
    private static volatile long eventCount;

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

    /** Names the innermost line of the rule's files, and exits. */
    private static synchronized void fail(StackTraceElement[] calls, String problem) {
        String place = Arrays.stream(calls).filter(RuleMain::isOwn).findFirst()
                .map(call -> call.getFileName() + ":" + call.getLineNumber()).orElse(file + ":1");
        System.err.println(place + ": " + problem);
        String path = setting("ORDEM_RULE_FAILURE", "/dev/null");
        try (Writer events = new FileWriter(path, StandardCharsets.UTF_8, true)) {
            events.write("{\"at\":" + quote(place) + ",\"problem\":" + quote(problem) + "}\n");
        } catch (IOException unwritable) {
            System.err.println(unwritable);
        }
        Runtime.getRuntime().halt(1);
    }

    private static void fail(Throwable failure) {
        Throwable cause = failure;
        while (cause instanceof InvocationTargetException || cause instanceof ExceptionInInitializerError) {
            cause = cause.getCause();
        }
        String problem = cause.toString();
        if (problem.contains("java.lang.Long cannot be cast to class java.lang.Integer")) {
            problem = "ClassCastException: " + words("this field arrives as a Long: write",
                    "este campo chega como Long: escreva") + " ((Number) value).intValue()";
        }
        fail(cause.getStackTrace(), problem);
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

    /* ---- events ---- */

    /** A further "init" has come, so the rule starts again with new static fields. */
    private static class Restart extends Error {
        private static final long serialVersionUID = 1;
    }

    /** Standard input, one line at a time. It notes when the rule asks for the next event. */
    private static class Events extends InputStream {
        private final BufferedReader lines =
                new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        private InputStream line = InputStream.nullInputStream();
        private String nextInit; // the line that has caused a Restart
        private boolean wasRead; // in this life of the node
        private boolean isReserved; // only the library may read
        private boolean restarts;

        private void refuseKeyboard() {
            StackTraceElement[] calls = new Throwable().getStackTrace();
            if (Arrays.stream(calls).noneMatch(call -> call.getClassName().matches(LIBRARY))) {
                fail(calls, words("a rule has no keyboard: use submit",
                        "uma regra não tem teclado: use submit"));
            }
        }

        private void takeLine() throws IOException {
            if (isReserved && eventCount == 0) {
                refuseKeyboard();
            }
            awaitsEvent = true;
            String text = nextInit != null ? nextInit : lines.readLine();
            eventCount++;
            awaitsEvent = false;
            boolean isRestart = restarts && wasRead && text != null && text.startsWith("{\"event\":\"init\"");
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

    /* ---- the rule's classes ---- */

    /** Loads the classes anew for one life of the node. Ordem.Json has no state, and stays compiled. */
    private static class Life extends ClassLoader {
        @Override
        protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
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

    private static boolean extendsLibrary(Class<?> type) {
        return type.getSuperclass() != null && type.getSuperclass().getName().matches(LIBRARY);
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
    private static boolean runLife(String mainClass, Events events) {
        ClassLoader loader = events.restarts ? new Life() : ClassLoader.getSystemClassLoader();
        Thread.currentThread().setContextClassLoader(loader);
        try {
            Method main = loader.loadClass(mainClass).getDeclaredMethod("main", String[].class);
            main.setAccessible(true);
            main.invoke(null, (Object) new String[0]);
        } catch (ReflectiveOperationException | LinkageError failure) {
            if (events.nextInit == null) {
                fail(failure);
            }
        }
        return events.nextInit != null;
    }

    public static void main(String[] arguments) throws Exception {
        file = arguments[0];
        List<Class<?>> classes = readClasses(Paths.get(arguments[1]));
        Class<?> mainClass = findMain(classes);
        Events events = new Events();

        // Without the library, a program answers the events itself.
        events.isReserved = classes.stream().anyMatch(RuleMain::extendsLibrary);
        events.restarts = events.isReserved && classes.stream().anyMatch(RuleMain::hasStaticState);
        System.setIn(events);
        System.setErr(new PrintStream(new FileOutputStream(FileDescriptor.err), true, "UTF-8"));
        if (events.isReserved) {
            System.setOut(System.err);
        }
        Thread.setDefaultUncaughtExceptionHandler((thread, failure) -> fail(failure));
        if (ALARM_MS > 0) { // lab grade has its own limits
            new Timer(true).schedule(new Watchdog(), POLL_MS, POLL_MS);
        }
        boolean restarts = mainClass != null;
        while (restarts) {
            restarts = runLife(mainClass.getName(), events);
        }
        boolean hasThreads = Thread.activeCount() > 2; // besides this one and the watchdog
        if (eventCount == 0 && !hasThreads) {
            fail(new StackTraceElement[0], words("the file needs a method main that calls Ordem.run",
                    "o arquivo precisa de um método main que chame Ordem.run"));
        }
    }
}
