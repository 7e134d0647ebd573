package probe;

/** The probe's second file: a static field that each node must have for itself, and an error in this file. */
final class Tally {
    static int count;

    private Tally() {}

    static int fail() {
        return 1 / (count - count); // exception
    }
}
