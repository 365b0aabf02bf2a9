package dev.freno.server.stores.report;

import dev.freno.core.check.Finding;
import dev.freno.core.check.Reason;
import dev.freno.core.store.StoreSpec;
import dev.freno.server.events.Event;
import dev.freno.server.events.Events;
import dev.freno.server.stores.check.Refusal;
import java.time.Duration;

/**
 * Tracks since when a store has refused writes, and publishes events for the start and the end. The start is published
 * at once, except that missing first readings get {@link #FIRST_VALUES}. The end is published after the store has
 * allowed writes for {@link #SETTLED}, so a store at its threshold causes one event, not twenty a second.
 *
 * <p>Survives changes of the configuration. Guarded by the store's lock.
 */
final class RefusalWatch {
    static final Duration SETTLED = Duration.ofSeconds(1);

    /** The time allowed for the first reading of each metric, before the lack of readings is published as a refusal. */
    static final Duration FIRST_VALUES = Duration.ofSeconds(10);

    private static final long NEVER = Refusal.NEVER;

    private final Events events;
    private Refusal refusal = Refusal.NONE;
    /** Since when the store has allowed writes again after a published refusal. */
    private long takesSinceNanos = NEVER;
    /** The start of the refusal for which a "store refuses" event has been published, but no end event yet. */
    private long publishedSinceNanos = NEVER;
    /** When to publish a "store refuses" event if the store still has no first readings by then. */
    private long missingNanos = NEVER;

    RefusalWatch(Events events) {
        this.events = events;
    }

    Refusal refusal() {
        return refusal;
    }

    /**
     * Records whether the store refuses writes now, and publishes an event if a refusal has begun or ended.
     *
     * @param decisive the finding that decides a check of the store now
     * @param publishes whether this node publishes the start of a refusal, which only the leader does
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

    /**
     * Resets the refusal when the store becomes dormant. A published refusal still gets its end event once writes are
     * allowed.
     */
    void fellAsleep() {
        refusal = Refusal.NONE;
        takesSinceNanos = NEVER;
        missingNanos = NEVER;
    }

    /**
     * Causes the event for an ongoing refusal of writes to be published again, after a change of leader or a renaming
     * of the store.
     */
    void republishRefusal() {
        publishedSinceNanos = NEVER;
        takesSinceNanos = NEVER;
    }

    /**
     * Returns when the next event is due if no reading arrives, in monotonic nanoseconds; {@link Long#MAX_VALUE} for
     * never.
     */
    long dueNanos() {
        return takesSinceNanos == NEVER ? missingNanos : takesSinceNanos + SETTLED.toNanos();
    }
}
