package dev.freno.server.http.check;

import dev.freno.core.time.TimeSource;
import dev.freno.server.counters.LatencyRecorder;

/**
 * Samples the latency of one in {@link #SAMPLE_INTERVAL} checks, to avoid reading the clock for the rest. Confined to one event
 * loop.
 */
final class CheckLatencySampler {
    /** The sampling interval: the latency of the first check, and then of every 64th, is measured. */
    static final int SAMPLE_INTERVAL = 64;

    /** The start time that {@link #startSample} returns for a check whose latency is not sampled. */
    static final long NOT_TIMED = -1;

    private final LatencyRecorder latency;
    private final TimeSource moments;
    private int untilNext = 1;

    CheckLatencySampler(LatencyRecorder latency, TimeSource moments) {
        this.latency = latency;
        this.moments = moments;
    }

    /** Returns the start time of a check in monotonic nanoseconds, or {@link #NOT_TIMED} if it is not sampled. */
    long startSample() {
        if (--untilNext > 0) {
            return NOT_TIMED;
        }
        untilNext = SAMPLE_INTERVAL;
        return moments.now().nanos();
    }

    /**
     * Cancels the latency measurement of a request that turns out not to be a check, or that is passed on to Vert.x.
     * The next request is then measured in its place.
     */
    void cancelSample(long startNanos) {
        if (startNanos != NOT_TIMED) {
            untilNext = 1;
        }
    }

    /** Records the latency of an answered check. Does nothing if the check was not sampled. */
    void finishSample(long startNanos) {
        if (startNanos != NOT_TIMED) {
            latency.record(moments.now().nanos() - startNanos);
        }
    }
}
