package dev.freno.server.stores.turn;

import dev.freno.core.check.CheckRequest.CheckOrigin;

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
        /**
         * As for {@link #NO_TURNS}, but the store or a required store has a capacity. Plain checks would stop the workers
         * while the primary is full, although its sessions may wait for a worker's lock. So near the capacity, the workers
         * take turns, which only the capacity limits.
         */
        CAPACITY_ONLY,
        /** Only the primary limits the turns. */
        NO_REPLICAS,
        /** The lag has no value at the moment, so checks are refused, and no turn counts as applied. */
        PROBE_FAILED
    }

    /** Returns the origin of a worker's request. A limit that the turns do not follow refuses it like a plain check. */
    default CheckOrigin originOfWorkers() {
        if (this == Unmeasured.NO_TURNS) {
            return CheckOrigin.CLIENT;
        }
        return this == Unmeasured.CAPACITY_ONLY ? CheckOrigin.WORKER_UNDER_FORESIGHT : CheckOrigin.WORKER;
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
