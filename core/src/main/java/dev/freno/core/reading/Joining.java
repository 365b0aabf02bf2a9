package dev.freno.core.reading;

/** The reason why a host that is new in a store is not yet included in the aggregate. */
public enum Joining {
    FIRST_HTTP_CHECK("waits for the answer to its first HTTP check"),
    /** The metric is read from the primary, but the primary has not been identified yet. */
    PRIMARY("is only asked if it is the primary, which is not known yet"),
    FIRST_READING("waits for its first reading"),
    /** The host has readings, but none has been within the threshold yet, and its grace period is still running. */
    GRACE("is not within the threshold yet, and has a grace");

    private final String text;

    Joining(String text) {
        this.text = text;
    }

    /** Returns a short description for reports, which names no host. */
    public String text() {
        return text;
    }
}
