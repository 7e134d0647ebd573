package ordem;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import ordem.ClassFile.Member;

/**
 * Finds in a solution's code how it reads bodies and saved values. If it always names the type, as in
 * {@code body.list("log", Entry.class)}, plain JSON is enough. If not, as in {@code (Entry)
 * body.get("entry")}, the types must travel with the values.
 */
final class Reading {
    /** JSON keeps these types. */
    private static final List<String> PLAIN =
            List.of("java/lang/String", "java/lang/Integer", "java/lang/Boolean");

    private static final List<String> MAPS =
            List.of("ordem/Node$Body", "java/util/Map", "java/util/HashMap", "java/util/LinkedHashMap");

    /** The methods of Body that return values without naming their type. */
    private static final List<String> UNTYPED = List.of(
            "get(Ljava/lang/Object;)", "getOrDefault(", "remove(", "values(", "entrySet(", "forEach(",
            "list(Ljava/lang/String;)");

    private static boolean isUntyped;
    private static boolean castsToMaps;
    private static final Set<String> expected = new HashSet<>(); // see expects()

    private Reading() {}

    /** {@code ownClasses} are the names of all classes of the solution. */
    static void examine(ClassFile file, Set<String> ownClasses) {
        List<Integer> code = file.instructions;
        for (int i = 1; i + 1 < code.size(); i++) {
            int at = code.get(i);
            switch (file.opcode(at)) {
                case ClassFile.CHECKCAST -> castsToMaps |= MAPS.contains(file.classAt(at));
                case ClassFile.LDC, ClassFile.LDC_W -> isUntyped |= isVague(file.classAt(at));
                case ClassFile.INSTANCEOF -> {
                    if (ownClasses.contains(file.classAt(at))) {
                        expect(file.classAt(at));
                    }
                }
                case ClassFile.INVOKEVIRTUAL -> examineCall(file, code.get(i - 1), at, code.get(i + 1));
                default -> {}
            }
        }
    }

    private static void examineCall(ClassFile file, int before, int at, int after) {
        Member method = file.memberAt(at);
        String call = method.name() + method.descriptor();
        String cast = file.opcode(after) == ClassFile.CHECKCAST ? file.classAt(after) : "java/lang/Object";
        boolean lacksType = false;
        if (call.startsWith("load(Ljava/lang/String;Ljava/lang/Object;)")) { // the default gives the type
            lacksType = file.opcode(before) == ClassFile.ACONST_NULL || cast.startsWith("java/util/");
        } else if (method.owner().equals("ordem/Node$Body")) {
            for (String start : UNTYPED) {
                lacksType |= call.startsWith(start);
            }
        }
        if (lacksType && !PLAIN.contains(cast)) {
            expect(file.opcode(after) == ClassFile.GETSTATIC ? file.memberAt(after).owner() : cast);
        }
    }

    /** Whether a class leaves open what its objects are or hold. */
    private static boolean isVague(String name) {
        return name.contains("java/util/") || name.contains("java/lang/Object")
                || name.equals("java/io/Serializable") || name.equals("java/lang/Comparable")
                || name.equals("java/lang/Record");
    }

    private static void expect(String name) {
        isUntyped = true;
        expected.add(name.replace('/', '.'));
    }

    /** Whether the solution reads some value without naming its whole type. */
    static boolean isUntyped() {
        return isUntyped;
    }

    /** Whether it casts such a value to this class or to a parent of it, or tests for one. */
    static boolean expects(Class<?> type) {
        if (type == null || type == Object.class) {
            return false;
        }
        for (Class<?> parent : type.getInterfaces()) {
            if (expects(parent)) {
                return true;
            }
        }
        return expected.contains(type.getName()) || expects(type.getSuperclass());
    }

    /** A solution may also send an object, and read its fields from a map. */
    static boolean takesForMap(Class<?> type) {
        return castsToMaps && !expects(type);
    }
}
