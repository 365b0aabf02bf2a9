package dev.freno.server.counters;

import java.util.function.LongConsumer;

/** Passes latency measurements to a listener, and discards them until a listener is set. Thread-safe. */
public final class LatencyRecorder {
    private volatile LongConsumer listener = nanos -> {};

    public void record(long nanos) {
        listener.accept(nanos);
    }

    /** Sets the listener for latencies in nanoseconds. The listener must return quickly. */
    public void setListener(LongConsumer latest) {
        listener = latest;
    }
}
