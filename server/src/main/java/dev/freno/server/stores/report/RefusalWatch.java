package dev.freno.server.stores.report;

import dev.freno.core.check.Finding;
import dev.freno.core.check.Reason;
import dev.freno.core.store.StoreSpec;
import dev.freno.server.events.Event;
import dev.freno.server.events.Events;
import dev.freno.server.stores.check.Refusal;
import java.time.Duration;

/**
 * Knows since when a store refuses writes, and publishes when that begins and when it is over. A refusal is published at once, unless it is
 * only that a metric has not been collected yet: that is normal at first, and published after {@link #FIRST_VALUES}. It is over when the store
 * has taken writes for {@link #SETTLED}: a store at its threshold is one event, not twenty a second.
 *
 * <p>Survives changes of the configuration. Guarded by the store's lock.
 */
final class RefusalWatch {
    static final Duration SETTLED = Duration.ofSeconds(1);

    /** Within this time each metric should have been collected once. */
    static final Duration FIRST_VALUES = Duration.ofSeconds(10);

    private static final long NEVER = Refusal.NEVER;

    private final Events events;
    private Refusal refusal = Refusal.NONE;
    /** Since when it takes writes, if it did not before. */
    private long takesSinceNanos = NEVER;
    /** The beginning of the refusal that was published, and whose end is to be. */
    private long publishedSinceNanos = NEVER;
    /** When it is to be published that nothing has been collected. */
    private long missingNanos = NEVER;

    RefusalWatch(Events events) {
        this.events = events;
    }

    Refusal refusal() {
        return refusal;
    }

    /**
     * Takes note of how the store is.
     *
     * @param decisive what decides about a check of the store now
     * @param publishes whether this node is the one that publishes it
     */
    void observe(StoreSpec store, Finding decisive, boolean publishes, long nowNanos) {
        if (decisive.reason() != Reason.OK) {
            refuses(decisive.reason() == Reason.NOT_COLLECTED_YET, publishes, nowNanos);
            if (publishes && publishedSinceNanos == NEVER && missingNanos == NEVER) {
                publishedSinceNanos = refusal.sinceNanos();
                events.publish(new Event.StoreRefuses(store.key(), decisive, store.unit(decisive.metric())));
            }
            return;
        }
        missingNanos = NEVER;
        if (publishedSinceNanos == NEVER) {
            refusal = Refusal.NONE;
            return;
        }
        takesSinceNanos = Math.min(takesSinceNanos, nowNanos);
        refusal = new Refusal(refusal.sinceNanos(), NEVER);
        if (nowNanos >= dueNanos()) {
            Duration refusedFor = Duration.ofNanos(takesSinceNanos - publishedSinceNanos);
            events.publish(new Event.StoreTakes(store.key(), refusedFor));
            refusal = Refusal.NONE;
            publishedSinceNanos = NEVER;
            takesSinceNanos = NEVER;
        }
    }

    private void refuses(boolean isMissing, boolean publishes, long nowNanos) {
        takesSinceNanos = NEVER;
        refusal = refusal.or(new Refusal(nowNanos, nowNanos));
        long firstNanos = refusal.sinceNanos() + FIRST_VALUES.toNanos();
        boolean waits = isMissing && publishes && publishedSinceNanos == NEVER && nowNanos < firstNanos;
        missingNanos = waits ? firstNanos : NEVER;
    }

    /** The refusal is over, since no client asks any more. The end of a refusal that was published is so once it takes writes. */
    void fellAsleep() {
        refusal = Refusal.NONE;
        takesSinceNanos = NEVER;
        missingNanos = NEVER;
    }

    /** Another node has published what is so until now, or it was so under another name: a refusal is published again. */
    void publishAgain() {
        publishedSinceNanos = NEVER;
        takesSinceNanos = NEVER;
    }

    /** When there will be something to publish if nothing happens before, monotonic nanoseconds; {@link Long#MAX_VALUE} for never. */
    long dueNanos() {
        return takesSinceNanos == NEVER ? missingNanos : takesSinceNanos + SETTLED.toNanos();
    }
}
