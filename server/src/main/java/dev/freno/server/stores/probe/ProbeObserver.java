package dev.freno.server.stores.probe;

import dev.freno.core.reading.ProbeFailureKind;

/** Counts probes. Called on the probe threads of all servers, so it must be quick and never throw. */
public interface ProbeObserver {
    /** An observer that counts nothing. */
    ProbeObserver NONE = new ProbeObserver() {
        @Override
        public void countSuccess(long latencyNanos) {}

        @Override
        public void countFailure(ProbeFailureKind kind) {}
    };

    /**
     * Counts a probe that returned a value.
     *
     * @param latencyNanos the time from sending the query to receiving the value
     */
    void countSuccess(long latencyNanos);

    /** Counts a failed query or a failed connection attempt. */
    void countFailure(ProbeFailureKind kind);
}
