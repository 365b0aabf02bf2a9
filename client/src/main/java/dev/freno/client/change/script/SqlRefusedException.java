package dev.freno.client.change.script;

import java.util.List;

/**
 * Thrown if the SQL given to {@code freno change} cannot run in chunks. No row has been changed. The message has one
 * line for each cause.
 */
public final class SqlRefusedException extends IllegalArgumentException {
    private static final long serialVersionUID = 1;

    private final String[] advice;

    SqlRefusedException(String causes, List<String> advice) {
        super(causes);
        this.advice = advice.toArray(String[]::new);
    }

    /**
     * Returns the statements that the user can run instead of the whole input; empty if there is no suggestion. If
     * {@link Script#validate} threw this exception, the suggested statements have already passed the same checks.
     */
    public List<String> advice() {
        return List.of(advice);
    }
}
