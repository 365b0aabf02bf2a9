package dev.freno.server.stores.check;

import dev.freno.core.check.StoreState;
import dev.freno.core.store.MetricSpec;
import dev.freno.core.store.StoreSpec;
import dev.freno.server.stores.schedule.ProbeRounds;
import dev.freno.server.stores.schedule.StoreDemand;
import java.time.Duration;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * Carries to the probes of one store what its checks need: more frequent probes, new readings at once, or a measured
 * backlog and count of sessions. No signal changes a value in {@link LiveStore}; only the next reading does.
 *
 * <p>Thread-safe. The threads that answer checks set the signals without the store's lock, and the store's timer clears
 * them. A flag that is already set is not written again, so that the checks of a busy store do not compete for its cache
 * line.
 */
public final class CheckSignals {
    private final StoreDemand demand = new StoreDemand();
    private final ProbeRounds rounds;
    private final boolean hasCapacity;
    private final boolean hasForesight;
    private volatile boolean hasDemandForSessionCounts;

    CheckSignals(StoreSpec spec, Duration wakeLimit) {
        this.rounds = new ProbeRounds(demand, wakeLimit);
        this.hasCapacity = spec.policy().turns().capacity() > 0;
        this.hasForesight = spec.metrics().stream().anyMatch(MetricSpec::foresight);
    }

    /** Records a check without starting a round of probes. */
    void recordCheck() {
        demand.recordCheck();
    }

    /** Returns whether a check with the store's own thresholds could have to wait. Cheaper than {@link #needsNewReadings}. */
    boolean mayHoldChecks() {
        return rounds.mayHoldChecks();
    }

    /**
     * Records a check, and returns whether it must wait for newer readings before it is decided. Starts a round of probes
     * if that is necessary.
     *
     * @param threshold the check's custom threshold; null for the store's thresholds
     * @param state the store's latest state
     */
    public boolean needsNewReadings(@Nullable Double threshold, StoreState state, long nowNanos) {
        demand.recordCheck();
        if (threshold != null) {
            demand.recordThreshold(threshold, nowNanos);
        }
        return rounds.needsNewReadings(threshold, state, nowNanos);
    }

    /** Returns a stage that completes when all hosts have new readings, or at the time limit. It never fails. */
    CompletionStage<Void> awaitNewReadings() {
        return rounds.awaitNewReadings();
    }

    /** Makes probes more frequent for a while, because a client adjusts its speed to the store's load. */
    void recordRequestForLoad(boolean isWriteCheck, long nowNanos) {
        demand.recordRequestForLoad(nowNanos);
        if (isWriteCheck) {
            demand.recordWriteDemand(StoreDemand.WriteDemand.CHECK);
        }
    }

    /** Makes probes more frequent at once, because jobs wait until a probe shows their writes as applied. */
    public void probeFrequently(long nowNanos) {
        if (demand.recordWrites(nowNanos)) {
            rounds.requestProbes();
        }
    }

    /**
     * Records a write check without a turn. The probes then keep measuring the replicas' backlog if the store has
     * {@code Foresight}, and keep counting the primary's sessions if the store has a {@code Capacity}.
     */
    public void recordPlainWriteCheck() {
        recordDemandForSessionCounts();
        if (hasForesight) {
            demand.recordWriteDemand(StoreDemand.WriteDemand.CHECK);
        }
    }

    /**
     * Records that workers hold turns, during which they send no check. The store then does not become dormant, and the
     * probes keep measuring the replicas' backlog and counting the primary's sessions.
     */
    void recordTurnsInFlight() {
        demand.recordCheck();
        demand.recordWriteDemand(StoreDemand.WriteDemand.TURN);
        recordDemandForSessionCounts();
    }

    /** Records that a job's request depends on the capacity, if the store has one. */
    private void recordDemandForSessionCounts() {
        if (!hasDemandForSessionCounts && hasCapacity) {
            hasDemandForSessionCounts = true;
        }
    }

    /** Returns whether a request has depended on the capacity since the last call. Requires the store's lock. */
    public boolean takeDemandForSessionCounts() {
        if (!hasDemandForSessionCounts) {
            return false;
        }
        hasDemandForSessionCounts = false;
        return true;
    }

    StoreDemand demand() {
        return demand;
    }

    ProbeRounds rounds() {
        return rounds;
    }
}
