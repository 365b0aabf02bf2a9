package dev.freno.server.stores.check;

import dev.freno.core.check.StoreState;
import dev.freno.core.reading.Aggregate;
import dev.freno.core.reading.FailureKind;
import dev.freno.core.store.MetricSpec;
import dev.freno.core.store.StoreSpec;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a store refusing writes after an overload, until its first metric has been low for the configured recovery
 * time. Missing values also refuse writes, and restart that time.
 *
 * <p>Time is measured between readings, so one reading that is cached for minutes does not prove minutes of health. A
 * store starts as recovered, so that a restart of freno refuses nothing.
 *
 * <p>Guarded by the store's lock.
 */
final class Recovery {
    private static final long NEVER = Long.MAX_VALUE;
    private static final double NANOS = 1e9;

    private final StoreSpec.Recovery settings;
    /** The probe interval in seconds when the hosts were last probed slowly. */
    private double rareSeconds;

    private boolean everRead;
    private boolean holds;
    private long goodSinceNanos = NEVER;

    Recovery(StoreSpec.Recovery settings) {
        this.settings = settings;
    }

    /** Records the long probe interval that is used on a follower node or while the store is dormant. */
    void setSlowProbeInterval(Duration interval) {
        rareSeconds = interval.toNanos() / NANOS;
    }

    /**
     * Records a new state of the store, and returns whether writes must still wait for recovery.
     *
     * @param askedRarely whether hosts are probed slowly, on a follower or for a dormant store, so that stale readings
     *     are expected
     */
    boolean observe(StoreState state, boolean askedRarely) {
        boolean high = false;
        boolean unknown = false;
        List<Aggregate> aggregates = state.aggregates();
        for (int i = 0; i < aggregates.size(); i++) {
            MetricSpec metric = state.spec().metrics().get(i);
            if (metric.watch()) {
                continue;
            }
            switch (aggregates.get(i)) {
                case Aggregate.Collected found -> high |= leastValue(metric, found, askedRarely) > metric.threshold();
                case Aggregate.Failed failed
                when askedRarely && failed.failure().kind() == FailureKind.STALE -> {
                    return holds;
                }
                case Aggregate.Failed failed -> unknown = true;
                case Aggregate.NoHosts none -> unknown = true;
                case Aggregate.NotCollected none -> unknown = true;
            }
        }
        if (high || unknown) {
            holds |= high || everRead;
            goodSinceNanos = NEVER;
        } else if (aggregates.getFirst() instanceof Aggregate.Collected first) {
            everRead = true;
            observe(first);
        }
        return holds;
    }

    /**
     * Returns the lowest value that a metric can really have, given its reading. While the primary is probed slowly,
     * the measured lag can be too high by up to one probe interval.
     */
    private double leastValue(MetricSpec metric, Aggregate.Collected found, boolean askedRarely) {
        return askedRarely && metric.isAge() ? found.value() - rareSeconds : found.value();
    }

    private void observe(Aggregate.Collected first) {
        if (first.value() > settings.threshold()) {
            goodSinceNanos = NEVER;
        } else if (goodSinceNanos == NEVER) {
            goodSinceNanos = first.atNanos();
        } else if (first.atNanos() - goodSinceNanos >= settings.nanos()) {
            holds = false;
        }
    }

    /**
     * Inherits the recovery timer from the store that this one replaces in a reload. Overloads that the new store saw
     * before it started answering checks are ignored. The time already spent below the recovery threshold counts only
     * if the old threshold was at least as strict as the new one.
     */
    void inheritFrom(@Nullable Recovery before) {
        holds = false;
        if (before != null) {
            everRead |= before.everRead;
            holds = before.holds;
            goodSinceNanos =
                    before.settings.threshold() <= settings.threshold() ? before.goodSinceNanos : goodSinceNanos;
        }
    }
}
