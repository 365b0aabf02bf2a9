package dev.freno.core.reading;

/** The reason why a host that is new in a store is not yet included in the aggregate. */
public enum NewHostExclusionReason {
    FIRST_HTTP_CHECK("waits for the answer to its first HTTP check"),
    /**
     * The new host is not counted yet, because the metric is read only from the primary, and the primary has not been
     * identified.
     */
    PRIMARY("is probed only if it is the primary, which is not known yet"),
    FIRST_READING("waits for its first reading"),
    /**
     * The newly added host does not affect checks yet, because it is given a grace period to catch up, and has not
     * fallen below the threshold so far.
     */
    GRACE("is not within the threshold yet, and is in its grace period");

    private final String text;

    NewHostExclusionReason(String text) {
        this.text = text;
    }

    /** Returns a short description for reports, which names no host. */
    public String description() {
        return text;
    }
}
