package dev.freno.bench;

/** Thrown when a benchmark finds a violated guarantee, such as a wrongly allowed check or rows left by a purge. */
public final class GuaranteeViolatedException extends RuntimeException {
    private static final long serialVersionUID = 1;

    public GuaranteeViolatedException(String message) {
        super(message);
    }
}
