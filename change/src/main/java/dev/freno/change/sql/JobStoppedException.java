package dev.freno.change.sql;

/**
 * Thrown if a job stops, or refuses to resume, because continuing would be unsafe. The current chunk is rolled back, and
 * earlier chunks stay committed. In contrast, a {@link RefusedException} concerns the statement itself.
 */
public final class JobStoppedException extends IllegalStateException {
    private static final long serialVersionUID = 1;

    public JobStoppedException(String message) {
        super(message);
    }

    public JobStoppedException(String message, Throwable cause) {
        super(message, cause);
    }
}
