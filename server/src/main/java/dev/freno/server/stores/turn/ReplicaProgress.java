package dev.freno.server.stores.turn;

/** What a store's metrics show about the writes that its replicas have applied. */
public sealed interface ReplicaProgress {
    /**
     * The replicas have applied everything that was written until {@code lag} seconds ago.
     *
     * @param backlogFill the highest {@link dev.freno.core.backlog.Backlog#fill}; 0 if the backlog is not measured
     */
    record Measured(double lag, double threshold, double backlogFill) implements ReplicaProgress {
        /** Returns the lag that is nearer to its threshold, scaled to the lower of the two thresholds. */
        Measured worseOf(Measured other) {
            double lower = Math.min(threshold, other.threshold);
            return new Measured(
                    lower * Math.max(lag / threshold, other.lag / other.threshold),
                    lower,
                    Math.max(backlogFill, other.backlogFill));
        }
    }

    /** The cases without a lag, in the order in which they override each other. */
    enum Unmeasured implements ReplicaProgress {
        /** Turns are switched off, the lag is in whole seconds, or no metric is a lag. */
        NO_TURNS,
        /** Only the primary limits the turns. */
        NO_REPLICAS,
        /** The lag has no value at the moment, so checks are refused, and no turn counts as applied. */
        PROBE_FAILED
    }

    /** Combines the progress of two metrics, or of a store and a store that it requires. */
    default ReplicaProgress combine(ReplicaProgress other) {
        return switch (this) {
            case Measured own -> other instanceof Measured measured ? own.worseOf(measured) : other.combine(own);
            case Unmeasured own ->
                own == Unmeasured.PROBE_FAILED || (other instanceof Unmeasured kind && own.compareTo(kind) > 0)
                        ? own
                        : other;
        };
    }
}
