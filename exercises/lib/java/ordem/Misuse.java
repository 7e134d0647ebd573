package ordem;

/**
 * A wrong use of the library, in English and in Portuguese, or a call that a node must not make. The step
 * records it when it is created, so no {@code catch} can hide it.
 */
final class Misuse extends Error {
    private static final long serialVersionUID = 1;

    final String portuguese; // null for a forbidden call

    Misuse(String english, String portuguese) {
        super(english);
        this.portuguese = portuguese;
        Step.refuse(this);
    }

    /** The lab has the words for each reason, such as "sleep". */
    static Misuse forbidden(String reason) {
        return new Misuse(reason, null);
    }
}
