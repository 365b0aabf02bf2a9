package dev.freno.server.stores.check;

import dev.freno.core.check.StoreState;
import dev.freno.core.reading.Aggregate;
import dev.freno.server.stores.probe.Schedule;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * How closely clients look at a store, and the checks that wait for newer readings. Hosts are asked no more often than the checks need.
 * So readings can be too old for a check although nothing is wrong:
 *
 * <ul>
 *   <li>nobody has asked about the store for a while, and it is dormant: all checks wait;
 *   <li>this node has just begun to lead, and asked the hosts rarely before: a check waits unless the old readings prove its answer;
 *   <li>a read check brings a lower threshold than others did lately: it waits unless they prove that it is kept.
 * </ul>
 *
 * <p>All hosts are then asked once for all who wait, and these go on when every host has been read, or the limit is over. Waiting never
 * decides a verdict: readings have their deadlines here as everywhere.
 *
 * <p>Checks come on any thread; an awake store costs them a few volatile reads. What says "with the lock" is called with the store's.
 */
public final class FreshReadings implements Schedule.Demand {
    /** For how long a threshold counts that nobody asks with any more. */
    static final Duration KEPT = Duration.ofMinutes(1);

    /** For how long a job counts that wants to know the load. */
    private static final Duration LOAD_KEPT = Duration.ofSeconds(10);

    /** How long a read check waits for a proof of its threshold: hosts answer within milliseconds. */
    static final Duration LIMIT = Duration.ofMillis(100);

    /** How many checks of a store wait at most; what is more is decided at once. */
    static final int MAX_WAITING = 10_000;

    /** How exactly it is remembered when a store was asked about: a write for each check would cost more than the check. */
    private static final long NOTE_NANOS = Duration.ofSeconds(1).toNanos();

    /** Of a renewal that has not begun: no reading is as late. */
    private static final long NOT_YET = Long.MAX_VALUE;

    private static final CompletionStage<Void> NOW = CompletableFuture.completedStage(null);

    /** Which checks wait, besides read checks whose own threshold needs newer readings. */
    private enum Waits {
        THOSE_WITH_A_THRESHOLD,
        THOSE_WITHOUT_PROOF,
        ALL
    }

    /**
     * All hosts are asked again.
     *
     * @param sinceNanos readings count from this instant on; {@link #NOT_YET} if nobody has asked for them
     */
    private record Renewal(
            Waits who, long sinceNanos, long limitNanos, CompletableFuture<Void> done, AtomicInteger waiting) {
        Renewal(Waits who, long sinceNanos, Duration limit) {
            this(who, sinceNanos, limit.toNanos(), new CompletableFuture<>(), new AtomicInteger());
        }

        boolean isUnderWay() {
            return !done.isDone();
        }

        boolean isDormant() {
            return who == Waits.ALL && sinceNanos == NOT_YET;
        }
    }

    /** Null for a store that is never dormant. */
    private final @Nullable Duration dormantAfter;

    private final Duration wakeLimit;
    /** The latest one; null on a node that leads from its start. */
    private final AtomicReference<@Nullable Renewal> latest = new AtomicReference<>();

    private volatile long askedNanos;
    private volatile AskedThreshold lowest = new AskedThreshold(Double.POSITIVE_INFINITY, 0, 0);
    private volatile long loadAskedNanos = Long.MIN_VALUE;
    private volatile Runnable alarm = () -> {};

    /**
     * The lowest threshold.
     *
     * @param sinceNanos when it was first asked with
     * @param atNanos when it was last; kept up to date now and then only
     */
    private record AskedThreshold(double threshold, long sinceNanos, long atNanos) {
        /** Whether readings may be from a time in which the lag had to be known less exactly. */
        boolean isNew(long nowNanos) {
            return nowNanos - sinceNanos < LIMIT.toNanos();
        }

        boolean counts(long nowNanos) {
            return nowNanos - atNanos < KEPT.toNanos();
        }

        boolean isOld(long nowNanos) {
            return nowNanos - atNanos > KEPT.toNanos() / 10;
        }
    }

    /** Of a store that is never dormant. */
    public FreshReadings() {
        this(null, Dormancy.WAKE_LIMIT, 0);
    }

    /**
     * Of a store that counts as asked about at this instant.
     *
     * @param dormantAfter for how long nobody has asked about a store that is dormant, null for never
     * @param wakeLimit how long its checks wait then at most
     */
    public FreshReadings(@Nullable Duration dormantAfter, Duration wakeLimit, long nowNanos) {
        this.dormantAfter = dormantAfter;
        this.wakeLimit = wakeLimit;
        this.askedNanos = nowNanos;
    }

    /** Who is told, on the thread of the check, that all hosts are to be asked now; before there are checks. */
    public void onAlarm(Runnable told) {
        alarm = told;
    }

    /** Whether {@link #needsNewReadings} has to be asked at all; cheap. Any thread. */
    boolean mayHaveToWait(@Nullable Double threshold) {
        return dormantAfter != null || threshold != null || isForAll();
    }

    /**
     * A client asks: whether the check has to wait for {@link #newReadings} before it is decided. Any thread.
     *
     * @param threshold the check's own; null for those of the store
     */
    boolean needsNewReadings(@Nullable Double threshold, StoreState state, long nowNanos) {
        if (nowNanos - askedNanos >= noteNanos()) {
            askedNanos = nowNanos;
        }
        if (threshold != null) {
            note(threshold, nowNanos);
        }
        Renewal last = latest.get();
        if (last != null && last.isDormant()) {
            if (begin(last, Waits.ALL, wakeLimit, nowNanos)) {
                alarm.run();
            }
            return true;
        }
        if (last != null && last.who() == Waits.ALL && last.isUnderWay()) {
            return true;
        }
        if (isForAll()) {
            return !state.isProven(threshold, nowNanos);
        }
        return threshold != null
                && state.aggregates().getFirst() instanceof Aggregate.Collected first
                && nowNanos <= first.staleAfterNanos()
                // No reading proves anything for longer than a moment where the metric is no age.
                && first.oldest() != null
                && first.oldest().atMost(nowNanos) > threshold
                && (first.value() <= threshold || lowest.isNew(nowNanos))
                && awaitsNewer(last, nowNanos);
    }

    /** Asks all hosts again unless that was done a moment ago. Returns whether the check should wait for what they say. */
    private boolean awaitsNewer(@Nullable Renewal last, long nowNanos) {
        if (last != null && nowNanos - last.sinceNanos() < LIMIT.toNanos()) {
            return last.isUnderWay();
        }
        if (begin(last, Waits.THOSE_WITH_A_THRESHOLD, LIMIT, nowNanos)) {
            alarm.run();
        }
        return true;
    }

    private void note(double threshold, long nowNanos) {
        AskedThreshold known = lowest;
        if (!known.counts(nowNanos) || threshold < known.threshold()) {
            lowest = new AskedThreshold(threshold, nowNanos, nowNanos);
        } else if (threshold == known.threshold() && known.isOld(nowNanos)) {
            lowest = new AskedThreshold(threshold, known.sinceNanos(), nowNanos);
        }
    }

    /** Whether this call has begun it, and no other thread. */
    private boolean begin(@Nullable Renewal last, Waits who, Duration limit, long nowNanos) {
        Renewal begun = new Renewal(who, nowNanos, limit);
        if (!latest.compareAndSet(last, begun)) {
            return false;
        }
        // The limit holds also while the store's thread stands still.
        var _ = begun.done().completeOnTimeout(null, 2 * limit.toNanos(), TimeUnit.NANOSECONDS);
        if (last != null) {
            var _ = begun.done().thenRun(() -> last.done().complete(null));
        }
        return true;
    }

    /** Completes, without failure, when all hosts have been read, or the limit is over; at once where nothing is awaited. */
    public CompletionStage<Void> newReadings() {
        Renewal last = latest.get();
        if (last == null || !last.isUnderWay() || last.waiting().getAndIncrement() >= MAX_WAITING) {
            return NOW;
        }
        return last.sinceNanos() == NOT_YET
                ? last.done().copy().completeOnTimeout(null, wakeLimit.toNanos(), TimeUnit.NANOSECONDS)
                : last.done().minimalCompletionStage();
    }

    /** Lets those go who wait, if all hosts have been read since, or the limit is over. Cheap while there are none. With the lock. */
    void settle(LongPredicate isReadSince, long nowNanos) {
        Renewal last = latest.get();
        if (last != null && last.isUnderWay() && last.sinceNanos() != NOT_YET) {
            long since = last.sinceNanos();
            if (nowNanos - since >= last.limitNanos() || isReadSince.test(since)) {
                last.done().complete(null);
            }
        }
    }

    /** From now on checks are answered from readings of a time in which hosts were asked rarely. With the lock. */
    public void leadershipBegins(long nowNanos) {
        askedNanos = nowNanos;
        boolean begun = false;
        while (!begun) {
            Renewal last = latest.get();
            boolean wasDormant = last != null && last.isDormant();
            begun = begin(last, wasDormant ? Waits.ALL : Waits.THOSE_WITHOUT_PROOF, wakeLimit, nowNanos);
        }
    }

    /** From now on hosts are asked rarely. The group may know that this node leads again before the store is told. With the lock. */
    public void leadershipEnds() {
        Renewal last = latest.get();
        if (last == null || !last.isDormant()) {
            latest.set(new Renewal(Waits.THOSE_WITHOUT_PROOF, NOT_YET, wakeLimit));
            if (last != null) {
                last.done().complete(null);
            }
        }
    }

    /** Lets time pass: whether the store has just become dormant. With the lock. */
    public boolean fallAsleep(long nowNanos) {
        // What was asked since the last note is not known, so that a busy store is never taken for a quiet one.
        if (dormantAfter == null || nowNanos - askedNanos < dormantAfter.toNanos() + noteNanos()) {
            return false;
        }
        Renewal last = latest.get();
        boolean isAwake = last == null || !last.isUnderWay() || (last.sinceNanos() == NOT_YET && !last.isDormant());
        if (!isAwake || !latest.compareAndSet(last, new Renewal(Waits.ALL, NOT_YET, wakeLimit))) {
            return false;
        }
        if (last != null) {
            last.done().complete(null); // else nothing would let those go who wait for this node to lead
        }
        return true;
    }

    private long noteNanos() {
        return dormantAfter == null ? NOTE_NANOS : Math.min(NOTE_NANOS, dormantAfter.toNanos() / 4);
    }

    /** Whether hosts are asked slowly because nobody asks about the store; any thread. */
    public boolean isDormant() {
        Renewal last = latest.get();
        return last != null && last.isDormant();
    }

    /** Whether hosts are being asked for checks that wait; any thread. */
    public boolean isUnderWay() {
        Renewal last = latest.get();
        return last != null && last.isUnderWay() && last.sinceNanos() != NOT_YET;
    }

    /** Whether readings may be too old for checks by the store's own thresholds, since hosts were asked rarely; any thread. */
    public boolean isForAll() {
        Renewal last = latest.get();
        return last != null && last.who() != Waits.THOSE_WITH_A_THRESHOLD && last.isUnderWay();
    }

    /** A client wants to know the load; to be told again for as long as it does, once a second will do. */
    public void loadAsked(long nowNanos) {
        loadAskedNanos = nowNanos;
    }

    @Override
    public boolean wantsLoad(long nowNanos) {
        return loadAskedNanos != Long.MIN_VALUE && nowNanos - loadAskedNanos < LOAD_KEPT.toNanos();
    }

    @Override
    public double lowestThreshold(long nowNanos) {
        AskedThreshold known = lowest;
        return known.counts(nowNanos) ? known.threshold() : Double.POSITIVE_INFINITY;
    }
}
