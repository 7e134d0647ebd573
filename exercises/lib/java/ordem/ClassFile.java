package ordem;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;

/**
 * Reads and edits a class file (The Java Virtual Machine Specification, chapter 4). An edit keeps the length
 * of each instruction, so all jumps and line numbers stay valid. Java 17 has no public library for this.
 */
final class ClassFile {
    static final int NOP = 0;
    static final int ACONST_NULL = 1;
    static final int LDC = 18;
    static final int LDC_W = 19;
    static final int DUP = 89;
    static final int GETSTATIC = 178;
    static final int INVOKEVIRTUAL = 182;
    static final int INVOKESPECIAL = 183;
    static final int INVOKESTATIC = 184;
    static final int INVOKEINTERFACE = 185;
    static final int NEW = 187;
    static final int CHECKCAST = 192;
    static final int INSTANCEOF = 193;

    private static final int IINC = 132;
    private static final int TABLESWITCH = 170;
    private static final int LOOKUPSWITCH = 171;
    private static final int ATHROW = 191;
    private static final int WIDE = 196;

    /** The length of each instruction, by its opcode; 0 if it varies. Each line has 50 opcodes. */
    private static final String LENGTHS = "11111111111111112323322222111111111111111111111111"
            + "11112222211111111111111111111111111111111111111111"
            + "11111111111111111111111111111111311111111111111111"
            + "11133333333333333332001111113333333553231133110433"
            + "55";

    private static final int UTF8 = 1;
    private static final int LONG = 5;
    private static final int DOUBLE = 6;
    private static final int CLASS = 7;
    private static final int STRING = 8;
    private static final int FIELD = 9;
    private static final int METHOD = 10;
    private static final int INTERFACE_METHOD = 11;
    private static final int NAME_AND_TYPE = 12;
    private static final int METHOD_HANDLE = 15;

    /** The bytes after the tag of each kind of constant, by tag. A UTF8 also has its text. */
    private static final int[] SIZES = {0, 2, 0, 4, 4, 8, 8, 2, 2, 4, 4, 4, 4, 0, 0, 3, 2, 4, 4, 2, 2};

    private static final int POOL_COUNT_AT = 8;
    private static final int HANDLE_OF_STATIC_METHOD = 6;
    private static final int IS_INTERFACE = 0x200;
    private static final int PRIVATE_STATIC_SYNTHETIC = 0x100a;

    /** A field or a method that the code uses, as "java/lang/Math", "random" and "()D". */
    record Member(String owner, String name, String descriptor) {}

    /** The position of each instruction of all methods. */
    final List<Integer> instructions = new ArrayList<>();

    /** The position of each constant that stands for a method reference, such as {@code Math::random}. */
    final List<Integer> handles = new ArrayList<>();

    private final ByteBuffer file;
    private final int[] starts; // of each constant; 0 for an index that is not used
    private final String[] texts; // of the UTF8 constants
    private final int poolEnd;
    private final int methodCountAt;

    private final ByteArrayOutputStream addedConstants = new ByteArrayOutputStream();
    private final ByteArrayOutputStream addedMethods = new ByteArrayOutputStream();
    private final BitSet isRenamed = new BitSet(); // by the index of a text
    private int constantCount;

    ClassFile(byte[] classFile) {
        file = ByteBuffer.wrap(classFile);
        constantCount = file.getChar(POOL_COUNT_AT);
        starts = new int[constantCount];
        texts = new String[constantCount];
        poolEnd = readConstants();
        int fieldCountAt = poolEnd + 8 + 2 * file.getChar(poolEnd + 6); // after the interfaces
        methodCountAt = readMembers(fieldCountAt);
        readMembers(methodCountAt);
    }

    // ---- reading ----

    private int readConstants() {
        int at = POOL_COUNT_AT + 2;
        for (int index = 1; index < starts.length; index++) {
            int tag = file.get(at);
            starts[index] = at;
            if (tag == UTF8) {
                texts[index] = new String(file.array(), at + 3, operand(at), StandardCharsets.UTF_8);
            } else if (tag == METHOD_HANDLE) {
                handles.add(at);
            } else if (tag == LONG || tag == DOUBLE) {
                index++; // these take two indexes
            }
            at += 1 + SIZES[tag] + (tag == UTF8 ? operand(at) : 0);
        }
        return at;
    }

    /** Reads the fields or the methods, and returns their end. */
    private int readMembers(int countAt) {
        int at = countAt + 2;
        for (int member = 0; member < file.getChar(countAt); member++) {
            int attributes = file.getChar(at + 6);
            for (at += 8; attributes > 0; attributes--) {
                if (texts[file.getChar(at)].equals("Code")) {
                    readCode(at + 14, file.getInt(at + 10));
                }
                at += 6 + file.getInt(at + 2);
            }
        }
        return at;
    }

    private void readCode(int start, int length) {
        for (int at = start; at < start + length; ) {
            instructions.add(at);
            int table = start + (at - start + 4) / 4 * 4; // of a switch
            at = switch (opcode(at)) {
                case TABLESWITCH -> table + 12 + 4 * (file.getInt(table + 8) - file.getInt(table + 4) + 1);
                case LOOKUPSWITCH -> table + 8 + 8 * file.getInt(table + 4);
                case WIDE -> at + (opcode(at + 1) == IINC ? 6 : 4);
                default -> at + LENGTHS.charAt(opcode(at)) - '0';
            };
        }
    }

    /** The name of the class, as "raft/Raft". */
    String name() {
        return className(file.getChar(poolEnd + 2));
    }

    String superclass() {
        return className(file.getChar(poolEnd + 4));
    }

    /** Whether the class has this text among its constants, as it has the name of its source. */
    boolean mentions(String text) {
        return Arrays.asList(texts).contains(text);
    }

    int opcode(int at) {
        return file.get(at) & 0xff;
    }

    /** The class that an instruction names; "" for any other constant. */
    String classAt(int at) {
        return className(opcode(at) == LDC ? opcode(at + 1) : operand(at));
    }

    /**
     * The static field that an instruction reads or the method that it calls; null for other instructions.
     */
    Member memberAt(int at) {
        int opcode = opcode(at);
        boolean isUse = opcode == GETSTATIC || (opcode >= INVOKEVIRTUAL && opcode <= INVOKEINTERFACE);
        return isUse ? member(operand(at)) : null;
    }

    /** The method of a handle; null for the handle of a field. */
    Member methodOfHandle(int at) {
        int index = operand(at + 1);
        return opcode(starts[index]) == FIELD ? null : member(index);
    }

    boolean isStaticHandle(int at) {
        return opcode(at + 1) == HANDLE_OF_STATIC_METHOD;
    }

    private Member member(int index) {
        int nameAndType = starts[operand(starts[index] + 2)];
        String owner = className(operand(starts[index]));
        return new Member(owner, texts[operand(nameAndType)], texts[operand(nameAndType + 2)]);
    }

    private String className(int index) {
        return index > 0 && opcode(starts[index]) == CLASS ? texts[operand(starts[index])] : "";
    }

    /** The two bytes after an opcode or a tag. */
    private int operand(int at) {
        return file.getChar(at + 1);
    }

    // ---- editing ----

    /** Replaces the instructions in these bytes by a call of a static method. */
    void callInstead(int at, int length, Member method) {
        file.put(at, (byte) INVOKESTATIC).putChar(at + 1, addMethodConstant(method));
        Arrays.fill(file.array(), at + 3, at + length, (byte) NOP);
    }

    void replaceHandle(int at, Member method) {
        file.put(at + 1, (byte) HANDLE_OF_STATIC_METHOD).putChar(at + 2, addMethodConstant(method));
    }

    /** Adds a static method that throws what {@code factory} returns for the text. */
    Member addThrowingMethod(String descriptor, Member factory, String text) {
        Member added = new Member(name(), "ordem$" + constantCount, descriptor);
        ByteBuffer method = ByteBuffer.allocate(33);
        method.putChar((char) PRIVATE_STATIC_SYNTHETIC).putChar(addText(added.name()));
        method.putChar(addText(descriptor)).putChar((char) 1); // one attribute
        method.putChar(addText("Code")).putInt(19);
        method.putChar((char) 1).putChar((char) 255).putInt(7); // the sizes of stack, variables and code
        method.put((byte) LDC_W).putChar(addConstant(STRING, addText(text)));
        method.put((byte) INVOKESTATIC).putChar(addMethodConstant(factory)).put((byte) ATHROW);
        addedMethods.writeBytes(method.array()); // it ends with two empty tables
        file.putChar(methodCountAt, (char) (file.getChar(methodCountAt) + 1));
        return added;
    }

    /** Replaces a class by another wherever the file names it. Call {@link #bytes} next. */
    void renameClass(String name, String replacement) {
        for (int index = 0; index < texts.length; index++) {
            if (texts[index] != null && texts[index].contains(name)) {
                String renamed = texts[index].equals(name) ? replacement : texts[index];
                texts[index] = renamed.replace("L" + name + ";", "L" + replacement + ";");
                isRenamed.set(index);
            }
        }
    }

    private char addMethodConstant(Member method) {
        boolean isInterface = method.owner().equals(name()) && (file.getChar(poolEnd) & IS_INTERFACE) != 0;
        char owner = addConstant(CLASS, addText(method.owner()));
        char nameAndType = addConstant(NAME_AND_TYPE, addText(method.name()), addText(method.descriptor()));
        return addConstant(isInterface ? INTERFACE_METHOD : METHOD, owner, nameAndType);
    }

    private char addConstant(int tag, char... operands) {
        ByteBuffer constant = ByteBuffer.allocate(1 + 2 * operands.length).put((byte) tag);
        constant.asCharBuffer().put(operands);
        addedConstants.writeBytes(constant.array());
        return (char) constantCount++;
    }

    private char addText(String text) {
        addedConstants.writeBytes(textConstant(text));
        return (char) constantCount++;
    }

    private static byte[] textConstant(String text) {
        byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
        return ByteBuffer.allocate(3 + bytes.length)
                .put((byte) UTF8)
                .putChar((char) bytes.length)
                .put(bytes)
                .array();
    }

    /** The edited file. */
    byte[] bytes() {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        byte[] old = file.putChar(POOL_COUNT_AT, (char) constantCount).array();
        int copied = 0;
        for (int index = 0; (index = isRenamed.nextSetBit(index)) >= 0; index++) {
            out.write(old, copied, starts[index] - copied);
            out.writeBytes(textConstant(texts[index]));
            copied = starts[index] + 3 + operand(starts[index]);
        }
        out.write(old, copied, poolEnd - copied);
        out.writeBytes(addedConstants.toByteArray());
        out.write(old, poolEnd, methodCountAt + 2 - poolEnd);
        out.writeBytes(addedMethods.toByteArray());
        out.write(old, methodCountAt + 2, old.length - methodCountAt - 2);
        return out.toByteArray();
    }
}
