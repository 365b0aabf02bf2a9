package dev.freno.bench.change;

/** The guarantees of {@code freno change}. */
enum Property {
    /** If no other session writes, all tables end up as after the plain statements. */
    SAME_RESULT,
    /** A row is changed only if it matches the condition, or would match had the job itself changed nothing. */
    STILL_MATCHING,
    /** No row is changed twice, and a move copies exactly the rows that it deletes. */
    ONCE,
    /**
     * Exit status 0 means that each row that matched from start to end was changed. The counts are right, and the
     * writes of other sessions are no error.
     */
    TRUE_REPORT,
    /** No transaction is larger than a chunk, including those that write the checkpoint. */
    BOUNDED;

    /** Ends a case at the first property that the job breaks. */
    static final class Violation extends RuntimeException {
        private static final long serialVersionUID = 1;

        /** The message without its details, by which violations are counted. */
        final String kind;

        private Violation(String kind, Object details) {
            super(kind + ": " + details);
            this.kind = kind;
        }
    }

    Violation violation(String what, Object details) {
        return new Violation(this + ", " + what, details);
    }
}
