package dev.freno.server.stores.probe;

/**
 * Counts the HTTP checks of hosts. Called on many threads with a store's lock held, so it must be quick and never
 * throw.
 */
public interface HttpCheckCounters {
    /** Counts an HTTP check that the host answered, with any status code. */
    void countAnswered(int status);

    /** Counts an HTTP check that failed or timed out. */
    void countFailed();

    /** Counts the HTTP checks that were due but not sent, because the store has no HTTP check configured. */
    void countSkipped(int hosts);
}
