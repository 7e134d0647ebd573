package ordem;

import java.io.File;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** Loads the classes of a solution, and finds its subclass of Node. */
final class Solution {
    private static final String LOADER_NAME = "solution";

    private final String mainFile;
    private final Map<String, byte[]> classFiles = new TreeMap<>(); // by name, with their calls redirected
    private final Set<String> classesOfMainFile = new HashSet<>();
    private String mainClass; // null before the first node

    Solution(File folder, File mainSource) throws IOException {
        mainFile = mainSource.getName();
        Map<String, ClassFile> files = new HashMap<>();
        read(folder, files);
        for (ClassFile file : files.values()) {
            String name = file.name().replace('/', '.');
            if (file.mentions(mainFile)) {
                classesOfMainFile.add(name);
            }
            Reading.examine(file, files.keySet());
            classFiles.put(name, Calls.redirect(file, files));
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
                boolean isLibrary = file.name().equals("ordem/Node") || file.name().equals("ordem/Node$Body");
                if (!isLibrary) {
                    files.put(file.name(), file);
                }
            }
        }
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

    Node newNode(Loader loader) throws ReflectiveOperationException {
        if (mainClass == null) {
            mainClass = findMain(loader.classes()).getName();
        }
        return (Node) constructor(loader.loadClass(mainClass)).newInstance();
    }

    /**
     * The subclass of Node that is named as the main file is, or else the only one there that none extends.
     */
    private Class<?> findMain(List<Class<?>> classes) {
        List<Class<?>> nodes = new ArrayList<>();
        for (Class<?> type : classes) {
            boolean isNode = Node.class.isAssignableFrom(type) && !Modifier.isAbstract(type.getModifiers());
            if (isNode && classesOfMainFile.contains(type.getName()) && !type.isAnonymousClass()) {
                if (mainFile.equals(type.getSimpleName() + ".java")) {
                    return type;
                }
                nodes.add(type);
            }
        }
        for (Class<?> type : List.copyOf(nodes)) {
            for (Class<?> parent = type.getSuperclass(); parent != null; parent = parent.getSuperclass()) {
                nodes.remove(parent);
            }
        }
        if (nodes.isEmpty()) {
            throw new Misuse(
                    mainFile + " has no subclass of Node. Write: class Solution extends Node",
                    mainFile + " não tem uma subclasse de Node. Escreva: class Solution extends Node");
        }
        if (nodes.size() > 1) {
            String first = nodes.get(0).getSimpleName();
            String second = nodes.get(1).getSimpleName();
            throw new Misuse(
                    mainFile + " has two nodes, " + first + " and " + second + "."
                            + " All nodes run the same class: keep one, and choose a node's role by its id",
                    mainFile + " tem dois nós, " + first + " e " + second + ". Todos os nós executam a"
                            + " mesma classe: deixe só uma, e escolha o papel de cada nó pelo id");
        }
        return nodes.get(0);
    }

    private static Constructor<?> constructor(Class<?> type) {
        try {
            Constructor<?> constructor = type.getDeclaredConstructor();
            constructor.setAccessible(true);
            return constructor;
        } catch (NoSuchMethodException missing) {
            throw new Misuse(
                    type.getSimpleName() + " needs a constructor without parameters. It can use id and nodes",
                    type.getSimpleName()
                            + " precisa de um construtor sem parâmetros. Ele pode usar id e nodes");
        }
    }

    /** Defines one copy of the solution's classes, with their `assert` statements on. */
    final class Loader extends ClassLoader {
        private List<Class<?>> classes; // null before their first use
        private Map<String, Class<?>> bySimpleName;

        Loader() {
            super(LOADER_NAME, Solution.class.getClassLoader());
            setDefaultAssertionStatus(true);
        }

        @Override
        protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
            return classFiles.containsKey(name) ? own(name) : super.loadClass(name, resolve);
        }

        private Class<?> own(String name) {
            Class<?> loaded = findLoadedClass(name);
            byte[] file = classFiles.get(name);
            return loaded != null ? loaded : defineClass(name, file, 0, file.length);
        }

        List<Class<?>> classes() {
            if (classes == null) {
                classes = new ArrayList<>();
                for (String name : classFiles.keySet()) {
                    classes.add(own(name));
                }
            }
            return classes;
        }

        /**
         * The first class with this simple name, or null. A class without a package comes before all others.
         */
        Class<?> classNamed(String simpleName) {
            if (bySimpleName == null) {
                bySimpleName = new HashMap<>();
                for (Class<?> type : classes()) {
                    if (!type.isAnonymousClass()) {
                        bySimpleName.putIfAbsent(type.getSimpleName(), type);
                    }
                }
            }
            return classFiles.containsKey(simpleName) ? own(simpleName) : bySimpleName.get(simpleName);
        }

        /** The name of a static final field that holds the comparator, as "Mutex.BY_TIME"; or null. */
        String nameOfConstant(Comparator<?> comparator) {
            for (Class<?> type : classes()) {
                for (Field field : type.getDeclaredFields()) {
                    boolean isConstant =
                            Modifier.isStatic(field.getModifiers()) && Modifier.isFinal(field.getModifiers());
                    if (isConstant && field.getType() == Comparator.class && field.trySetAccessible()
                            && Types.valueOf(field, null) == comparator) {
                        return type.getName() + "." + field.getName();
                    }
                }
            }
            return null;
        }

        Comparator<?> constantNamed(String name) throws ReflectiveOperationException {
            int point = name.lastIndexOf('.');
            Field field = loadClass(name.substring(0, point)).getDeclaredField(name.substring(point + 1));
            field.setAccessible(true);
            return (Comparator<?>) field.get(null);
        }
    }
}
