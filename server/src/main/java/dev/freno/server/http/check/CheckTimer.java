package dev.freno.server.http.check;

import dev.freno.core.time.Moments;
import dev.freno.server.counters.Latency;

/**
 * Samples the latency of one in {@link #EVERY} checks, to avoid reading the clock for the rest. Confined to one event
 * loop.
 */
final class CheckTimer {
    /** The sampling interval: the latency of the first check, and then of every 64th, is measured. */
    static final int EVERY = 64;

    /** The start time that {@link #begin} returns for a check whose latency is not sampled. */
    static final long NOT_TIMED = -1;

    private final Latency latency;
    private final Moments moments;
    private int untilNext = 1;

    CheckTimer(Latency latency, Moments moments) {
        this.latency = latency;
        this.moments = moments;
    }

    /** Returns the start time of a check in monotonic nanoseconds, or {@link #NOT_TIMED} if it is not sampled. */
    long begin() {
        if (--untilNext > 0) {
            return NOT_TIMED;
        }
        untilNext = EVERY;
        return moments.now().nanos();
    }

    /**
     * Cancels the latency measurement of a request that is not a check or is handed over to Vert.x. If that request was
     * being sampled, the next one is sampled instead.
     */
    void cancel(long begunNanos) {
        if (begunNanos != NOT_TIMED) {
            untilNext = 1;
        }
    }

    /** Records the latency of an answered check. Does nothing if the check was not sampled. */
    void end(long begunNanos) {
        if (begunNanos != NOT_TIMED) {
            latency.record(moments.now().nanos() - begunNanos);
        }
    }
}
