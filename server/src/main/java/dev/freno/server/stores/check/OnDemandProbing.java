package dev.freno.server.stores.check;

import dev.freno.core.check.StoreState;
import dev.freno.core.reading.MetricAggregate;
import dev.freno.server.stores.probe.ProbeSchedule;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the checks of a store, and makes a check wait for newer readings if necessary. Hosts are probed only as often
 * as checks require, so readings of a healthy store can be too old in three cases:
 *
 * <ul>
 *   <li>The store is dormant. All checks wait.
 *   <li>This node has just become the leader. A check waits unless the old readings are enough to allow it.
 *   <li>A read check has a lower threshold than recent ones. It waits unless the readings prove that threshold.
 * </ul>
 *
 * <p>All hosts are then probed once for all waiting checks, which continue when every host has answered or the time
 * limit has passed. Waiting never decides a verdict: readings expire as usual.
 *
 * <p>Checks call this class on any thread, at the cost of a few volatile reads. Some methods require the store's lock.
 */
public final class OnDemandProbing implements ProbeSchedule.RecentClientRequests {
    /** For how long a store is probed more often after a check has used a custom threshold below the configured one. */
    static final Duration THRESHOLD_RETENTION = Duration.ofMinutes(1);

    /** For how long a store is probed more often after a client has requested the store's load. */
    private static final Duration LOAD_REQUEST_RETENTION = Duration.ofSeconds(10);

    /** The longest wait for fresh lag values by a {@code /check-read} request whose threshold is lower than usual. */
    static final Duration READ_CHECK_WAIT_LIMIT = Duration.ofMillis(100);

    /** The most checks of a store that wait for newer readings. Further checks are decided at once. */
    static final int MAX_WAITING = 10_000;

    /**
     * The time of a store's last check is updated only this often, because a volatile write per check is too costly.
     */
    private static final long CHECK_TIME_RESOLUTION_NANOS =
            Duration.ofSeconds(1).toNanos();

    /** The start time of a round of probes that has not started yet. The value is later than any real timestamp. */
    private static final long NOT_YET = Long.MAX_VALUE;

    private static final CompletionStage<Void> COMPLETED = CompletableFuture.completedStage(null);

    /**
     * Which checks must wait for an extra probe of all hosts: only checks that pass their own lag threshold, only
     * checks that the existing readings are too old to allow, or all checks.
     */
    private enum ChecksThatMustWait {
        THOSE_WITH_A_THRESHOLD,
        THOSE_WITHOUT_PROOF,
        ALL
    }

    /**
     * One extra round of probes of all hosts, for which checks can wait.
     *
     * @param sinceNanos only readings from this instant on count; {@link #NOT_YET} if the round has not begun
     */
    private record ProbeRound(
            ChecksThatMustWait scope,
            long sinceNanos,
            long limitNanos,
            CompletableFuture<Void> done,
            AtomicInteger waiting) {
        ProbeRound(ChecksThatMustWait scope, long sinceNanos, Duration limit) {
            this(scope, sinceNanos, limit.toNanos(), new CompletableFuture<>(), new AtomicInteger());
        }

        boolean isProbeRoundRunning() {
            return !done.isDone();
        }

        boolean isDormant() {
            return scope == ChecksThatMustWait.ALL && sinceNanos == NOT_YET;
        }
    }

    /** The time without checks after which the store becomes dormant; null if it never does. */
    private final @Nullable Duration dormantAfter;

    private final Duration wakeLimit;
    /** The latest extra round of probes; null if there has been none. */
    private final AtomicReference<@Nullable ProbeRound> latestRound = new AtomicReference<>();

    private volatile long lastCheckNanos;
    private volatile RequestedThreshold lowest = new RequestedThreshold(Double.POSITIVE_INFINITY, 0, 0);
    private volatile long lastLoadRequestNanos = Long.MIN_VALUE;
    private final AtomicLong frequentUntilNanos = new AtomicLong(Long.MIN_VALUE);
    private volatile Runnable probeAllCallback = () -> {};
    private volatile WriteDemand writeDemand = WriteDemand.NONE;

    /** The requests for which the backlog must be measured, from the weakest sign of a write to the strongest. */
    public enum WriteDemand {
        NONE,
        CHECK,
        TURN
    }

    /**
     * The lowest custom threshold among recent checks.
     *
     * @param sinceNanos when a check first used the threshold
     * @param atNanos when a check last used the threshold; updated only occasionally
     */
    private record RequestedThreshold(double threshold, long sinceNanos, long atNanos) {
        /**
         * Returns whether clients began to request this lag threshold less than 100 ms ago, so that the probe rate has
         * not been raised for it yet.
         */
        boolean isThresholdNewlyRequested(long nowNanos) {
            return nowNanos - sinceNanos < READ_CHECK_WAIT_LIMIT.toNanos();
        }

        boolean isThresholdStillRequested(long nowNanos) {
            return nowNanos - atNanos < THRESHOLD_RETENTION.toNanos();
        }

        boolean isRequestTimeOutdated(long nowNanos) {
            return nowNanos - atNanos > THRESHOLD_RETENTION.toNanos() / 10;
        }
    }

    /** Creates the tracker of recent checks for a store that never becomes dormant. */
    public OnDemandProbing() {
        this(null, IdleStoreSettings.WAKE_LIMIT, 0);
    }

    /**
     * Creates the tracker of recent checks for a store that is not dormant at the given instant.
     *
     * @param dormantAfter the time without checks after which the store becomes dormant; null for never
     * @param wakeLimit the longest wait of a check that wakes the store
     */
    public OnDemandProbing(@Nullable Duration dormantAfter, Duration wakeLimit, long nowNanos) {
        this.dormantAfter = dormantAfter;
        this.wakeLimit = wakeLimit;
        this.lastCheckNanos = nowNanos;
    }

    /**
     * Sets the callback that triggers a probe of all hosts. It runs on the check's thread. Call before the first check.
     */
    public void setProbeAllHostsCallback(Runnable callback) {
        probeAllCallback = callback;
    }

    /**
     * Returns whether a check could have to wait for fresh probe results. If not, the caller can omit the more
     * expensive {@link #needsNewReadings}. Thread-safe.
     */
    boolean mayNeedNewReadings(@Nullable Double threshold) {
        return dormantAfter != null || threshold != null || mayBeStaleFromSlowProbing();
    }

    /**
     * Records a check, and returns whether it must wait for {@link #awaitNewReadings} before it is decided. Thread-safe.
     *
     * @param threshold the check's custom threshold; null for the store's thresholds
     */
    boolean needsNewReadings(@Nullable Double threshold, StoreState state, long nowNanos) {
        if (nowNanos - lastCheckNanos >= lastCheckTimeResolutionNanos()) {
            lastCheckNanos = nowNanos;
        }
        if (threshold != null) {
            recordRequestedThreshold(threshold, nowNanos);
        }
        ProbeRound last = latestRound.get();
        if (last != null && last.isDormant()) {
            if (beginProbeRound(last, ChecksThatMustWait.ALL, wakeLimit, nowNanos)) {
                probeAllCallback.run();
            }
            return true;
        }
        if (last != null && last.scope() == ChecksThatMustWait.ALL && last.isProbeRoundRunning()) {
            return true;
        }
        if (mayBeStaleFromSlowProbing()) {
            return !state.isProvenWithinThresholds(threshold, nowNanos);
        }
        return threshold != null
                && state.aggregates().getFirst() instanceof MetricAggregate.HighestValue first
                && nowNanos <= first.staleAfterNanos()
                // Wait for a new probe only if the metric is replication lag. The possible lag grows with the age of
                // the last probe, so a new probe can prove a lower lag; other metrics have no such bound.
                && first.oldest() != null
                && first.oldest().maxPossibleLag(nowNanos) > threshold
                && (first.value() <= threshold || lowest.isThresholdNewlyRequested(nowNanos))
                && requestNewerReadings(last, nowNanos);
    }

    /**
     * Triggers a probe of all hosts, unless such a round began in the last 100 ms, and returns whether the check should
     * wait for the new readings.
     */
    private boolean requestNewerReadings(@Nullable ProbeRound last, long nowNanos) {
        if (last != null && nowNanos - last.sinceNanos() < READ_CHECK_WAIT_LIMIT.toNanos()) {
            return last.isProbeRoundRunning();
        }
        if (beginProbeRound(last, ChecksThatMustWait.THOSE_WITH_A_THRESHOLD, READ_CHECK_WAIT_LIMIT, nowNanos)) {
            probeAllCallback.run();
        }
        return true;
    }

    private void recordRequestedThreshold(double threshold, long nowNanos) {
        RequestedThreshold current = lowest;
        if (!current.isThresholdStillRequested(nowNanos) || threshold < current.threshold()) {
            lowest = new RequestedThreshold(threshold, nowNanos, nowNanos);
        } else if (threshold == current.threshold() && current.isRequestTimeOutdated(nowNanos)) {
            lowest = new RequestedThreshold(threshold, current.sinceNanos(), nowNanos);
        }
    }

    /** Starts an extra round of probes for waiting checks, and returns false if another thread started one first. */
    private boolean beginProbeRound(
            @Nullable ProbeRound last, ChecksThatMustWait scope, Duration limit, long nowNanos) {
        ProbeRound begun = new ProbeRound(scope, nowNanos, limit);
        if (!latestRound.compareAndSet(last, begun)) {
            return false;
        }
        // This timeout releases the waiting checks even if the store's timer thread stalls.
        var _ = begun.done().completeOnTimeout(null, 2 * limit.toNanos(), TimeUnit.NANOSECONDS);
        if (last != null) {
            var _ = begun.done().thenRun(() -> last.done().complete(null));
        }
        return true;
    }

    /**
     * Returns a stage that completes when all hosts have new readings, or at the time limit. It never fails, and is
     * already complete if no round of probes is pending.
     */
    public CompletionStage<Void> awaitNewReadings() {
        ProbeRound last = latestRound.get();
        if (last == null || !last.isProbeRoundRunning() || last.waiting().getAndIncrement() >= MAX_WAITING) {
            return COMPLETED;
        }
        return last.sinceNanos() == NOT_YET
                ? last.done().copy().completeOnTimeout(null, wakeLimit.toNanos(), TimeUnit.NANOSECONDS)
                : last.done().minimalCompletionStage();
    }

    /**
     * Releases the waiting checks if all hosts have new readings or the time limit has passed. Requires the store's
     * lock.
     */
    void finishProbeRoundIfDone(LongPredicate isReadSince, long nowNanos) {
        ProbeRound last = latestRound.get();
        if (last != null && last.isProbeRoundRunning() && last.sinceNanos() != NOT_YET) {
            long since = last.sinceNanos();
            if (nowNanos - since >= last.limitNanos() || isReadSince.test(since)) {
                last.done().complete(null);
            }
        }
    }

    /**
     * Called when this freno node becomes the leader. Makes checks wait for new readings, because the node probed only
     * slowly as a follower. Requires the store's lock.
     */
    public void onBecameLeader(long nowNanos) {
        lastCheckNanos = nowNanos;
        boolean begun = false;
        while (!begun) {
            ProbeRound last = latestRound.get();
            boolean wasDormant = last != null && last.isDormant();
            begun = beginProbeRound(
                    last,
                    wasDormant ? ChecksThatMustWait.ALL : ChecksThatMustWait.THOSE_WITHOUT_PROOF,
                    wakeLimit,
                    nowNanos);
        }
    }

    /**
     * Records that this freno node has become a follower, which probes hosts rarely. From now on, checks must wait for
     * fresh probes. The flag is set this early because, when the node is elected leader again, a check can arrive
     * before the store is notified. Requires the store's lock.
     */
    public void onBecameFollower() {
        ProbeRound last = latestRound.get();
        if (last == null || !last.isDormant()) {
            latestRound.set(new ProbeRound(ChecksThatMustWait.THOSE_WITHOUT_PROOF, NOT_YET, wakeLimit));
            if (last != null) {
                last.done().complete(null);
            }
        }
    }

    /**
     * Makes the store dormant if no check has come for long enough, and returns true if so. Requires the store's lock.
     */
    public boolean becomeDormantIfIdle(long nowNanos) {
        // The time of the last check is recorded only about once a second. Add that margin, so that a busy store never
        // becomes dormant.
        if (dormantAfter == null
                || nowNanos - lastCheckNanos < dormantAfter.toNanos() + lastCheckTimeResolutionNanos()) {
            return false;
        }
        ProbeRound last = latestRound.get();
        boolean isAwake =
                last == null || !last.isProbeRoundRunning() || (last.sinceNanos() == NOT_YET && !last.isDormant());
        if (!isAwake || !latestRound.compareAndSet(last, new ProbeRound(ChecksThatMustWait.ALL, NOT_YET, wakeLimit))) {
            return false;
        }
        if (last != null) {
            last.done().complete(null); // releases the checks that were waiting for this node to become the leader
        }
        return true;
    }

    /** Keeps the store from becoming dormant, as a check would, but does not wake a dormant store. Thread-safe. */
    public void postponeDormancy(long nowNanos) {
        lastCheckNanos = nowNanos;
    }

    private long lastCheckTimeResolutionNanos() {
        return dormantAfter == null
                ? CHECK_TIME_RESOLUTION_NANOS
                : Math.min(CHECK_TIME_RESOLUTION_NANOS, dormantAfter.toNanos() / 4);
    }

    /** Returns whether the store is dormant, so that its hosts are probed slowly. Thread-safe. */
    public boolean isDormant() {
        ProbeRound last = latestRound.get();
        return last != null && last.isDormant();
    }

    /** Returns whether an extra round of probes is running for waiting checks. Thread-safe. */
    public boolean isProbeRoundRunning() {
        ProbeRound last = latestRound.get();
        return last != null && last.isProbeRoundRunning() && last.sinceNanos() != NOT_YET;
    }

    /**
     * Returns whether the readings may be too old for any check, because the store is or has just been probed slowly:
     * while dormant, or while this freno node was a follower. Thread-safe.
     */
    public boolean mayBeStaleFromSlowProbing() {
        ProbeRound last = latestRound.get();
        return last != null && last.scope() != ChecksThatMustWait.THOSE_WITH_A_THRESHOLD && last.isProbeRoundRunning();
    }

    /**
     * Records that a client has requested the store's load, which makes probes more frequent for ten seconds. Call this
     * about once a second for as long as the client needs the load.
     */
    public void recordClientRequestForLoad(long nowNanos) {
        lastLoadRequestNanos = nowNanos;
    }

    /** Records a job's request. Writes to memory only once between two calls of {@link #takeWriteDemand}. */
    void recordWriteDemand(WriteDemand demand) {
        if (demand.compareTo(writeDemand) > 0) {
            writeDemand = demand;
        }
    }

    /** Returns the strongest request since the last call. Requires the store's lock. */
    public WriteDemand takeWriteDemand() {
        WriteDemand demand = writeDemand;
        if (demand != WriteDemand.NONE) {
            writeDemand = WriteDemand.NONE;
        }
        return demand;
    }

    /** Makes probes more frequent at once, because jobs wait until a probe shows their writes as applied. */
    public void probeFrequently(long nowNanos) {
        probeFrequentlyUntil(nowNanos + LOAD_REQUEST_RETENTION.toNanos(), nowNanos);
    }

    /** Makes probes more frequent at once, and at least until the given instant. */
    public void probeFrequentlyUntil(long untilNanos, long nowNanos) {
        // Do not use lastLoadRequestNanos here: a GET check sets that field, too, but leaves the probes paused.
        boolean wasFrequent = nowNanos < frequentUntilNanos.getAndAccumulate(untilNanos, Math::max);
        if (!wasFrequent) {
            probeAllCallback.run();
        }
    }

    @Override
    public boolean hasClientRequestedLoad(long nowNanos) {
        return nowNanos < Math.max(frequentUntilNanos.get(), lastLoadRequestNanos + LOAD_REQUEST_RETENTION.toNanos());
    }

    @Override
    public double lowestThreshold(long nowNanos) {
        RequestedThreshold current = lowest;
        return current.isThresholdStillRequested(nowNanos) ? current.threshold() : Double.POSITIVE_INFINITY;
    }
}
