package dev.freno.core.reading;

import dev.freno.core.store.InstanceKey;
import org.jspecify.annotations.Nullable;

/** The result of probing one metric on one host: a value or a failure. */
public sealed interface MetricReading {
    /**
     * Negative values down to this limit are read as 0 instead of as errors, because the clocks of two hosts may differ
     * slightly.
     */
    double CLOCK_SKEW_FLOOR = -1;

    /** Returns when the query was sent, in monotonic nanoseconds. The age of a reading is counted from this time. */
    long atNanos();

    /** Returns the diagnosed problem of the server, or null if none was diagnosed. */
    default @Nullable KnownProblem cause() {
        ReadingExplanation why =
                switch (this) {
                    case Value value -> value.note();
                    case Failure failure -> failure.why();
                };
        return why == null ? null : why.cause();
    }

    /** Returns the {@linkplain ReadingExplanation#lostPrimary primary whose failed probes explain this lag}, or null. */
    default @Nullable InstanceKey lostPrimary() {
        return this instanceof Value lag && lag.note() != null ? lag.note().lostPrimary() : null;
    }

    /**
     * Converts a measured number into a reading. NaN, infinity and numbers below {@link #CLOCK_SKEW_FLOOR} become a
     * {@link ProbeFailureKind#PARSE} failure, and small negative numbers become 0.
     */
    static MetricReading ofMeasurement(double number, long atNanos) {
        if (!Double.isFinite(number) || number < CLOCK_SKEW_FLOOR) {
            return new Failure(ProbeFailureKind.PARSE, "measured " + number, atNanos);
        }
        return new Value(Math.max(0.0, number), atNanos);
    }

    /**
     * The value that a successful probe has measured.
     *
     * @param value finite, 0 or more, in the metric's unit
     * @param mayJump whether this value can grow faster than the clock, although the metric is normally an age
     * @param note an explanation of the value; null if there is none
     * @param isLowerBound whether the true value may be higher by any amount, as the lag of a replica that was already
     *     behind when freno started. Such a value can refuse a check, but never allow one
     */
    record Value(
            double value,
            long atNanos,
            boolean mayJump,
            @Nullable ReadingExplanation note,
            boolean isLowerBound) implements MetricReading {
        public Value(double value, long atNanos, boolean mayJump, @Nullable ReadingExplanation note) {
            this(value, atNanos, mayJump, note, false);
        }

        /** Creates the successful result of a probe, without an explanatory note. */
        public Value(double value, long atNanos) {
            this(value, atNanos, false, null);
        }

        public Value {
            if (!Double.isFinite(value) || value < 0) {
                throw new IllegalArgumentException("a value is finite and 0 or more, not " + value);
            }
        }

        /** Returns the higher of two values, which is only a lower bound if either value is one. */
        public Value higherOf(Value other) {
            Value higher = other.value > value ? other : this;
            return new Value(
                    higher.value, higher.atNanos, higher.mayJump, higher.note, isLowerBound || other.isLowerBound);
        }
    }

    /**
     * The result of a probe that produced no value.
     *
     * @param why the explanation of the failure
     * @param atNanos when the failed probe began
     */
    record Failure(ProbeFailureKind kind, ReadingExplanation why, long atNanos) implements MetricReading {
        /** Creates a failure that has an error text but no diagnosed cause. */
        public Failure(ProbeFailureKind kind, String detail, long atNanos) {
            this(kind, ReadingExplanation.of(detail), atNanos);
        }

        /** Returns the text that explains the failure. */
        public String detail() {
            return why.text();
        }
    }
}
