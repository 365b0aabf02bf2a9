package dev.freno.bench.workers;

import java.util.Locale;

/** An overload of the primary that the job has not caused. Times are seconds since the job's start. */
public enum Incident {
    STALL(Cause.STALL, 5, 15),
    STALL_BEFORE(Cause.STALL, -5, 20),
    LONG_STALL(Cause.STALL, 5, 120),
    LONG_STALL_BEFORE(Cause.STALL, -60, 120),
    SURGE(Cause.SURGE, 5, 15),
    SURGE_BEFORE(Cause.SURGE, -5, 20),
    LONG_SURGE(Cause.SURGE, 5, 120),
    LONG_SURGE_BEFORE(Cause.SURGE, -60, 120);

    enum Cause {
        /** Another session takes most of the disk's time. */
        STALL,
        /** The application gets more requests than the disk can serve. */
        SURGE
    }

    final Cause cause;
    final int begin;
    final int seconds;

    Incident(Cause cause, int begin, int seconds) {
        this.cause = cause;
        this.begin = begin;
        this.seconds = seconds;
    }

    boolean isInProgress(Cause wanted, double time) {
        return cause == wanted && time >= begin && time < begin + seconds;
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
