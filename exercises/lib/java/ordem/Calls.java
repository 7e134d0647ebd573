package ordem;

import java.util.Map;
import ordem.ClassFile.Member;

/**
 * Redirects the calls of a solution that would make a run impossible to repeat. Clocks and random numbers go
 * to {@link Simulated}. Sleeping, threads, files and the like are refused when the call is made. This
 * explains a mistake; it is not a sandbox.
 */
final class Calls {
    private static final String SIMULATED = "ordem/Simulated";
    private static final Member REFUSE =
            new Member(SIMULATED, "refuse", "(Ljava/lang/String;)Ljava/lang/Error;");

    /** A reason, then the beginnings of the references that it forbids, as "class.member(parameters". */
    private static final String[][] REFUSED = {
        {"sleep", "java/lang/Thread.sleep(", "java/util/concurrent/TimeUnit.sleep(", "java/lang/Object.wait(",
            "java/util/concurrent/locks/LockSupport.park"},
        {"thread", "java/lang/Thread.start", "java/lang/Thread.ofVirtual(", "java/util/Timer.schedule",
            "java/util/concurrent/Executors.", "java/util/concurrent/CompletableFuture.runAsync(",
            "java/util/concurrent/CompletableFuture.supplyAsync(", "java/lang/ProcessBuilder.start(",
            "java/util/concurrent/CompletableFuture.delayedExecutor(",
            "java/util/concurrent/ScheduledThreadPoolExecutor.schedule"},
        {"exit", "java/lang/System.exit(", "java/lang/Runtime.exit(", "java/lang/Runtime.halt("},
        {"input", "java/lang/System.inLjava/io/InputStream;", "java/lang/System.console("},
        {"file", "java/nio/file/Files.", "java/io/FileWriter.", "java/io/FileOutputStream.", "java/io/File."},
        {"network", "java/net/Socket.", "java/net/ServerSocket.", "java/net/DatagramSocket.", "java/rmi/"},
    };

    /** The beginning of a reference, and the method of {@link Simulated} that replaces it. */
    private static final String[][] REPLACED = {
        {"java/lang/System.currentTimeMillis(", "millis"},
        {"java/lang/System.nanoTime(", "nanos"},
        {"java/time/Clock.system", "clock"},
        {"java/time/Instant.now()", "instant"},
        {"java/time/LocalDate.now()", "localDate"},
        {"java/time/LocalTime.now()", "localTime"},
        {"java/time/LocalTime.now(Ljava/time/ZoneId;", "localTime"},
        {"java/time/LocalDateTime.now()", "localDateTime"},
        {"java/time/LocalDateTime.now(Ljava/time/ZoneId;", "localDateTime"},
        {"java/time/ZonedDateTime.now()", "zonedDateTime"},
        {"java/time/ZonedDateTime.now(Ljava/time/ZoneId;", "zonedDateTime"},
        {"java/time/OffsetDateTime.now()", "offsetDateTime"},
        {"java/time/OffsetDateTime.now(Ljava/time/ZoneId;", "offsetDateTime"},
        {"java/util/Calendar.getInstance()", "calendar"},
        {"java/util/Calendar.getInstance(Ljava/util/TimeZone;)", "calendar"},
        {"java/util/Date.<init>()", "date"},
        {"java/util/GregorianCalendar.<init>()", "gregorianCalendar"},
        {"java/lang/Math.random(", "random"},
        {"java/lang/StrictMath.random(", "random"},
        {"java/util/UUID.randomUUID(", "uuid"},
        {"java/util/Collections.shuffle(Ljava/util/List;)", "shuffle"},
        {"java/util/Random.<init>()", "generator"},
        {"java/util/SplittableRandom.<init>()", "splittableGenerator"},
        {"java/util/logging/Logger.addHandler(", "addHandler"},
    };

    private final ClassFile file;
    private final Map<String, ClassFile> solution;

    private Calls(ClassFile file, Map<String, ClassFile> solution) {
        this.file = file;
        this.solution = solution;
    }

    /** Returns the edited file. {@code solution} has all class files by their names. */
    static byte[] redirect(ClassFile file, Map<String, ClassFile> solution) {
        Calls calls = new Calls(file, solution);
        for (int i = 0; i < file.instructions.size(); i++) {
            calls.redirectInstruction(i);
        }
        for (int at : file.handles) {
            calls.redirectHandle(at);
        }
        file.renameClass("java/util/concurrent/ThreadLocalRandom", SIMULATED + "$Generator");
        file.renameClass("java/security/SecureRandom", SIMULATED + "$Generator");
        return file.bytes();
    }

    private void redirectInstruction(int number) {
        int at = file.instructions.get(number);
        int opcode = file.opcode(at);
        Member used = file.memberAt(at);
        boolean isStatic = opcode == ClassFile.INVOKESTATIC || opcode == ClassFile.GETSTATIC;
        Member replacement = used == null ? null : replacement(used, isStatic);
        if (replacement == null) {
            return;
        }
        if (!isConstructor(used)) {
            file.callInstead(at, opcode == ClassFile.INVOKEINTERFACE ? 5 : 3, replacement);
        } else if (file.opcode(file.instructions.get(number - 1)) == ClassFile.DUP) { // else it is super()
            int creation = file.instructions.get(number - 2);
            file.callInstead(creation, at + 3 - creation, replacement);
        }
    }

    private void redirectHandle(int at) {
        Member used = file.methodOfHandle(at);
        Member replacement = used == null ? null : replacement(used, file.isStaticHandle(at));
        if (replacement != null) {
            file.replaceHandle(at, replacement);
        }
    }

    /** The static method to call in place of the member, or null. */
    private Member replacement(Member used, boolean isStatic) {
        String owner = isThread(used.owner()) ? "java/lang/Thread" : used.owner();
        String reference = owner + "." + used.name() + used.descriptor();
        for (String[] rule : REPLACED) {
            if (reference.startsWith(rule[0])) {
                return new Member(SIMULATED, rule[1], staticDescriptor(used, isStatic));
            }
        }
        for (String[] rule : REFUSED) {
            for (int i = 1; i < rule.length && !isConstructor(used); i++) {
                if (reference.startsWith(rule[i])) {
                    return file.addThrowingMethod(staticDescriptor(used, isStatic), REFUSE, rule[0]);
                }
            }
        }
        return null;
    }

    /** The descriptor of a static method that takes and leaves the same values as the member does. */
    private static String staticDescriptor(Member used, boolean isStatic) {
        String owner = "L" + used.owner() + ";";
        if (isConstructor(used)) {
            return "()" + owner;
        }
        if (!used.descriptor().startsWith("(")) { // a field
            return "()" + used.descriptor();
        }
        return isStatic ? used.descriptor() : "(" + owner + used.descriptor().substring(1);
    }

    private static boolean isConstructor(Member member) {
        return member.name().equals("<init>");
    }

    private boolean isThread(String name) {
        ClassFile own = solution.get(name);
        return own == null ? name.equals("java/lang/Thread") : isThread(own.superclass());
    }
}
