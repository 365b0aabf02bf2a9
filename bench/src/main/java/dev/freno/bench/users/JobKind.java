package dev.freno.bench.users;

/**
 * The statement that each contender runs. Each run has a new version number, which no row has yet. So all rows match, and
 * freno never resumes the job of an earlier run.
 */
public enum JobKind {
    /** Updates an indexed column. */
    BACKFILL,
    PURGE;

    String statement(int version) {
        String change = this == PURGE
                ? "DELETE FROM orders"
                : "UPDATE orders SET version = %1$d, region = mod(customer + %1$d, 1000)".formatted(version);
        return change + " WHERE " + condition(version);
    }

    static String condition(int version) {
        return "version <> " + version;
    }
}
