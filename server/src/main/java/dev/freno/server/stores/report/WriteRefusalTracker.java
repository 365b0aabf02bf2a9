package dev.freno.server.stores.report;

import dev.freno.core.check.CheckReason;
import dev.freno.core.check.MetricCheckResult;
import dev.freno.core.store.StoreSpec;
import dev.freno.server.events.Event;
import dev.freno.server.events.EventPublisher;
import dev.freno.server.stores.check.WriteRefusalPeriod;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Tracks since when a store has refused writes, and publishes an event at the start and at the end of each refusal. The
 * start event is immediate, but a store that is waiting for its first probe results first gets
 * {@link #FIRST_READINGS_GRACE}. The end event follows after the store has allowed writes for {@link #END_EVENT_DELAY},
 * so a lag that hovers at the threshold causes one event, not twenty a second.
 *
 * <p>Survives changes of the configuration. Guarded by the store's lock.
 */
final class WriteRefusalTracker {
    static final Duration END_EVENT_DELAY = Duration.ofSeconds(1);

    /**
     * A new store refuses writes until its first probes have finished. An event reports that refusal only if the probes
     * take longer than this.
     */
    static final Duration FIRST_READINGS_GRACE = Duration.ofSeconds(10);

    /**
     * If a refusal began with another cause, such as a slow first probe, and then continues for this long because freno
     * cannot probe the primary or count its sessions, a second event has that cause and its remedy.
     */
    private static final Duration LASTING_PRIMARY_PROBLEM = Duration.ofSeconds(2);

    private static final long NEVER = WriteRefusalPeriod.NEVER;

    private final EventPublisher events;
    private WriteRefusalPeriod refusal = WriteRefusalPeriod.NONE;
    /** When the store began to allow writes again, after a "store refuses" event. */
    private long allowedSinceNanos = NEVER;
    /** The start of the refusal for which a "store refuses" event has been published, but no end event yet. */
    private long publishedSinceNanos = NEVER;
    /** When to publish a "store refuses" event if the store's first probe results have not arrived by then. */
    private long firstReadingsDeadlineNanos = NEVER;
    /** Since when the store has refused writes because freno cannot probe its primary or count the sessions there. */
    private long primaryProblemSinceNanos = NEVER;
    /** Whether the latest "store refuses" event had that cause. */
    private boolean hasPublishedPrimaryProblem;

    WriteRefusalTracker(EventPublisher events) {
        this.events = events;
    }

    WriteRefusalPeriod refusalPeriod() {
        return refusal;
    }

    /**
     * Records whether the store refuses writes now, and publishes an event if a refusal has begun or ended.
     *
     * @param decisive the finding that decides a check of the store now
     * @param primaryProblem why freno cannot probe the primary or count its sessions, if that causes the refusal
     * @param publishes whether this node publishes the start of a refusal, which only the leader does
     */
    void recordCheckResult(
            StoreSpec store,
            MetricCheckResult decisive,
            @Nullable String primaryProblem,
            boolean publishes,
            long nowNanos) {
        if (decisive.reason() != CheckReason.OK) {
            recordRefusal(decisive.reason() == CheckReason.NOT_COLLECTED_YET, publishes, nowNanos);
            primaryProblemSinceNanos = primaryProblem != null ? Math.min(primaryProblemSinceNanos, nowNanos) : NEVER;
            boolean isFirstEvent = publishedSinceNanos == NEVER && firstReadingsDeadlineNanos == NEVER;
            boolean hasNewCause = !hasPublishedPrimaryProblem
                    && primaryProblemSinceNanos <= nowNanos - LASTING_PRIMARY_PROBLEM.toNanos();
            if (publishes && (isFirstEvent || hasNewCause)) {
                publishedSinceNanos = Math.min(publishedSinceNanos, refusal.sinceNanos());
                hasPublishedPrimaryProblem = primaryProblem != null;
                events.publish(new Event.StoreRefusesWrites(
                        store.key(), decisive, store.unit(decisive.metric()), primaryProblem));
            }
            return;
        }
        firstReadingsDeadlineNanos = NEVER;
        primaryProblemSinceNanos = NEVER;
        if (publishedSinceNanos == NEVER) {
            refusal = WriteRefusalPeriod.NONE;
            return;
        }
        allowedSinceNanos = Math.min(allowedSinceNanos, nowNanos);
        refusal = new WriteRefusalPeriod(refusal.sinceNanos(), NEVER);
        if (nowNanos >= nextEventDueNanos()) {
            Duration refusedFor = Duration.ofNanos(allowedSinceNanos - publishedSinceNanos);
            events.publish(new Event.StoreAllowsWrites(store.key(), refusedFor));
            refusal = WriteRefusalPeriod.NONE;
            publishedSinceNanos = NEVER;
            allowedSinceNanos = NEVER;
        }
    }

    private void recordRefusal(boolean isMissing, boolean publishes, long nowNanos) {
        allowedSinceNanos = NEVER;
        refusal = refusal.earliestOf(new WriteRefusalPeriod(nowNanos, nowNanos));
        long firstNanos = refusal.sinceNanos() + FIRST_READINGS_GRACE.toNanos();
        boolean waits = isMissing && publishes && publishedSinceNanos == NEVER && nowNanos < firstNanos;
        firstReadingsDeadlineNanos = waits ? firstNanos : NEVER;
    }

    /**
     * Causes the event for an ongoing refusal of writes to be published again, after a change of leader or a renaming
     * of the store.
     */
    void republishRefusalEvent() {
        publishedSinceNanos = NEVER;
        allowedSinceNanos = NEVER;
    }

    /**
     * Returns when the next event about a store refusing or allowing writes is due if no probe result arrives, in
     * monotonic nanoseconds; {@link Long#MAX_VALUE} for never.
     */
    long nextEventDueNanos() {
        return allowedSinceNanos == NEVER ? firstReadingsDeadlineNanos : allowedSinceNanos + END_EVENT_DELAY.toNanos();
    }
}
