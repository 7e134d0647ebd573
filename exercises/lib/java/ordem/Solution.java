package ordem;

import java.io.File;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * Loads the classes of a solution, and makes its nodes. If a static field can change, each start of a node
 * gets a new copy of the classes, so that nodes share nothing and a crash loses the field. That is slower.
 */
final class Solution {
    private static final String LOADER_NAME = "solution";

    /** Classes of the JDK whose objects keep no state of a node. */
    private static final Set<String> CONSTANT_CLASSES = Set.of(
            "String", "Integer", "Long", "Double", "Float", "Short", "Byte", "Boolean", "Character", "Object",
            "BigInteger", "BigDecimal", "Duration", "Pattern", "Logger", "Class", "PrintStream");

    private final String mainFile;
    private final Map<String, byte[]> classFiles = new TreeMap<>(); // by name, without forbidden calls
    private String mainClass; // null before the first node
    private Constructor<?> shared; // null if each node needs its own classes

    Solution(File folder, File mainSource) throws IOException {
        mainFile = mainSource.getName();
        Map<String, ClassFile> files = new HashMap<>();
        read(folder, files);
        for (ClassFile file : files.values()) {
            byte[] renamed = file.withoutForbiddenCalls(name -> isThread(name, files));
            classFiles.put(file.name().replace('/', '.'), renamed);
        }
    }

    private static void read(File path, Map<String, ClassFile> files) throws IOException {
        if (path.isDirectory()) {
            for (File inner : path.listFiles()) {
                read(inner, files);
            }
        } else if (path.getName().endsWith(".class")) {
            try (InputStream in = new FileInputStream(path)) {
                ClassFile file = new ClassFile(in.readAllBytes());
                files.put(file.name(), file);
            }
        }
    }

    private static boolean isThread(String name, Map<String, ClassFile> files) {
        ClassFile own = files.get(name);
        return own == null ? name.equals("java/lang/Thread") : isThread(own.superclass(), files);
    }

    /** The solution's innermost line in a stack, as "Raft.java:12"; "" if it has none. */
    static String place(StackTraceElement[] stack) {
        for (StackTraceElement frame : stack) {
            if (LOADER_NAME.equals(frame.getClassLoaderName()) && frame.getLineNumber() > 0) {
                return frame.getFileName() + ":" + frame.getLineNumber();
            }
        }
        return "";
    }

    Node newNode() throws ReflectiveOperationException {
        if (mainClass == null) {
            Loader loader = new Loader();
            List<Class<?>> classes = new ArrayList<>();
            for (String name : classFiles.keySet()) {
                classes.add(loader.loadClass(name));
            }
            Class<?> main = findMain(classes);
            shared = hasStaticState(classes) ? null : constructor(main);
            mainClass = main.getName();
        }
        Constructor<?> constructor = shared != null ? shared : constructor(new Loader().loadClass(mainClass));
        return (Node) constructor.newInstance();
    }

    /** The subclass of Node that is named as the main file is, or else the most derived one. */
    private Class<?> findMain(List<Class<?>> classes) {
        Class<?> found = null;
        for (Class<?> type : classes) {
            if (Node.class.isAssignableFrom(type) && !Modifier.isAbstract(type.getModifiers())) {
                if (mainFile.equals(type.getSimpleName().concat(".java"))) {
                    return type;
                }
                found = found == null || found.isAssignableFrom(type) ? type : found;
            }
        }
        if (found == null) {
            throw new Misuse(
                    mainFile + " has no subclass of Node. Write: class Solution extends Node",
                    mainFile + " não tem uma subclasse de Node. Escreva: class Solution extends Node");
        }
        return found;
    }

    private static Constructor<?> constructor(Class<?> type) {
        try {
            Constructor<?> constructor = type.getDeclaredConstructor();
            constructor.setAccessible(true);
            return constructor;
        } catch (NoSuchMethodException missing) {
            throw new Misuse(
                    type.getSimpleName() + " needs a constructor without parameters",
                    type.getSimpleName() + " precisa de um construtor sem parâmetros");
        }
    }

    private static boolean hasStaticState(List<Class<?>> classes) {
        for (Class<?> type : classes) {
            for (Field field : type.getDeclaredFields()) {
                boolean isStatic = Modifier.isStatic(field.getModifiers()) && !field.isSynthetic();
                if (isStatic && canChange(field, null)) {
                    return true;
                }
            }
        }
        return false;
    }

    private static boolean canChange(Field field, Object owner) {
        if (!Modifier.isFinal(field.getModifiers())) {
            return true;
        }
        if (field.getType().isPrimitive() || field.getType() == String.class) {
            return false;
        }
        field.setAccessible(true);
        return canChange(Convert.valueOf(field, owner));
    }

    private static boolean canChange(Object value) {
        if (value == null || value.getClass().isHidden()) {
            return false; // a hidden class is a lambda
        }
        Class<?> type = value.getClass();
        if (type.isArray()) {
            return true;
        }
        if (Convert.isOwn(type)) {
            // A field that refers to another object of the solution may close a cycle, so it is not followed.
            return Convert.fields(type).stream()
                    .anyMatch(field -> Convert.isOwn(field.getType()) || canChange(field, value));
        }
        if (type.getName().startsWith("java.util.ImmutableCollections")) {
            Collection<?> items = value instanceof Map<?, ?> map ? map.values() : (Collection<?>) value;
            return items.stream().anyMatch(Solution::canChange);
        }
        return !(value instanceof Enum<?>) && !CONSTANT_CLASSES.contains(type.getSimpleName());
    }

    /** Defines one copy of the solution's classes, with their `assert` statements on. */
    final class Loader extends ClassLoader {
        Loader() {
            super(LOADER_NAME, Solution.class.getClassLoader());
            setDefaultAssertionStatus(true);
        }

        @Override
        protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
            Class<?> loaded = findLoadedClass(name);
            if (loaded != null) {
                return loaded;
            }
            byte[] file = classFiles.get(name);
            return file == null ? super.loadClass(name, resolve) : defineClass(name, file, 0, file.length);
        }
    }
}
