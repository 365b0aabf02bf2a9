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
 * Whether a store that has refused writes has been good for long enough since to take them again. A lack of values refuses as well as
 * a high one, and neither is good time.
 *
 * <p>Time is that of readings, not of the clock: one reading that stands for minutes proves no minutes. And a store is taken to be open
 * until it is seen to be too high, so that a start of freno is no reason to refuse anything.
 *
 * <p>Guarded by the store's lock.
 */
final class Recovery {
    private static final long NEVER = Long.MAX_VALUE;
    private static final double NANOS = 1e9;

    private final StoreSpec.Recovery settings;
    /** The time between two questions to a host when hosts were last asked rarely, seconds. */
    private double rareSeconds;

    private boolean everRead;
    private boolean holds;
    private long goodSinceNanos = NEVER;

    Recovery(StoreSpec.Recovery settings) {
        this.settings = settings;
    }

    /** Hosts are asked this rarely from now on. */
    void askedEvery(Duration interval) {
        rareSeconds = interval.toNanos() / NANOS;
    }

    /**
     * Takes note of a new state, and tells whether writes are to wait.
     *
     * @param askedRarely whether hosts are asked so rarely at present that old values are nothing to wonder at: because another node
     *     leads, or nobody asks about the store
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

    /** A primary that is asked rarely makes the lag of its replicas look longer, by up to the time between two questions. */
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
     * Goes on where another one of the same store has come to. What this one saw before the store was served with its settings held nobody
     * back, and is forgotten: only good time is good time, unless the other one asked for less.
     */
    void succeed(@Nullable Recovery before) {
        holds = false;
        if (before != null) {
            everRead |= before.everRead;
            holds = before.holds;
            goodSinceNanos =
                    before.settings.threshold() <= settings.threshold() ? before.goodSinceNanos : goodSinceNanos;
        }
    }
}
