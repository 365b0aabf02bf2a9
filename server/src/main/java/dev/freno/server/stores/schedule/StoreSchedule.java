package dev.freno.server.stores.schedule;

import dev.freno.core.store.MetricSpec;
import dev.freno.core.store.StoreSpec;
import dev.freno.core.time.Moment;
import dev.freno.server.config.StoreConfig;
import dev.freno.server.events.Event;
import dev.freno.server.events.EventPublisher;
import dev.freno.server.net.RenewalLimit;
import dev.freno.server.sources.DiscoveryPlan;
import dev.freno.server.stores.schedule.ProbeRounds.Round;
import java.time.Duration;
import java.util.OptionalLong;

/**
 * Applies a store's demand and the node's budget to the store's servers: which intervals hold, when the store becomes
 * dormant, and when a round is complete. Guarded by the store's lock, except where noted.
 */
public final class StoreSchedule {
    /**
     * When this freno node becomes the leader, the first probes of a store are spread over at most this time, so that they do
     * not all start at once.
     */
    private static final Duration NEW_LEADER_PROBE_SPREAD = Duration.ofMillis(100);

    /** A round costs about as much as continuous probes do in this time. */
    private static final long MIN_PAUSE_NANOS = Duration.ofSeconds(1).toNanos();

    /** The time without checks after which a store that wakes slowly becomes dormant. It covers a nightly job. */
    private static final Duration SLOW_STORE_IDLE_TIMEOUT = Duration.ofHours(26);

    /** The time allowed for a store's first readings, and for a round. A store with a high lag threshold gets more. */
    private static final Duration READINGS_TIMEOUT = Duration.ofSeconds(10);

    private static final Duration MAX_READINGS_TIMEOUT = Duration.ofMinutes(5);

    private final StoreConfig config;
    private final RoundTracker tracker;
    private final ProbeRounds rounds;
    private final StoreDemand demand;
    private final ScheduledProbes probes;
    private final ProbeBudget budget;
    private final Duration standbyInterval;
    private final EventPublisher events;

    /** The lowest of the store's configured thresholds for a lag. */
    private final double lowestThreshold;

    private boolean isLeader;
    private volatile boolean isRoundRequested;
    private volatile boolean isSuspended;

    /** Until when the store would stay awake after its last check, if the node had enough CPU. */
    private volatile long usuallyAwakeUntilNanos = Long.MIN_VALUE;

    /** Whether an event has reported the store as dormant, and none has reported the end of that yet. */
    private boolean isDormancyPublished;

    /** @param standbyInterval the shortest time between two probes of a host while this node is not the leader */
    public StoreSchedule(
            StoreConfig config,
            RoundTracker tracker,
            ScheduledProbes probes,
            ProbeBudget budget,
            Duration standbyInterval,
            EventPublisher events,
            long nowNanos) {
        this.config = config;
        this.tracker = tracker;
        this.rounds = tracker.rounds();
        this.demand = tracker.demand();
        this.probes = probes;
        this.budget = budget;
        this.standbyInterval = standbyInterval;
        this.events = events;
        this.lowestThreshold = findLowestThreshold(config);

        tracker.setRoundConditions(probes::areHostsCurrent, probes::haveAllAnsweredSince, readingsTimeout(config));
        if (mayBecomeDormant() && budget.requiresDormancy()) {
            tracker.startDormant(nowNanos);
        } else {
            demand.assumeCheckAt(nowNanos);
        }
    }

    private static double findLowestThreshold(StoreConfig config) {
        StoreSpec.RecoveryPeriod recovery = config.spec().policy().recovery();
        double ofRecovery =
                recovery != null && config.spec().metrics().getFirst().isTimeLagMetric()
                        ? recovery.threshold()
                        : Double.POSITIVE_INFINITY;
        return config.databaseMetrics().stream()
                .filter(MetricSpec::isTimeLagMetric)
                .mapToDouble(MetricSpec::threshold)
                .reduce(ofRecovery, Math::min);
    }

    /**
     * Returns the longest time that a store may need for readings of all hosts. The time grows with the lag threshold: to
     * measure a lag of 30 s, the store needs the primary's positions of the last 30 s.
     */
    public static Duration readingsTimeout(StoreConfig store) {
        double highest = store.spec().metrics().stream()
                .filter(MetricSpec::isTimeLagMetric)
                .mapToDouble(MetricSpec::threshold)
                .max()
                .orElse(0);
        long seconds = (long) Math.min(highest + 2, (double) MAX_READINGS_TIMEOUT.toSeconds());
        return Duration.ofSeconds(Math.max(seconds, READINGS_TIMEOUT.toSeconds()));
    }

    // The methods below compute the intervals.

    public boolean isLeader() {
        return isLeader;
    }

    public DemandLevel demandLevel(long nowNanos) {
        return demand.level(budget.idleTimeoutNanos(), nowNanos);
    }

    public ProbePlan plan(long nowNanos) {
        // A follower's rounds run at the full rate, too, because a round must end before reports can show its result.
        return ProbePlan.of(
                demandLevel(nowNanos),
                config.probe().interval(),
                isLeader || rounds.isDormant() ? Duration.ZERO : standbyInterval,
                Math.min(lowestThreshold, demand.lowestThreshold(nowNanos)),
                budget.limits());
    }

    /** Returns how often host discovery must run for this store, and whether a first check waits for it. Thread-safe. */
    public DiscoveryPlan discoveryPlan() {
        boolean isDormant = rounds.isDormant();
        OptionalLong firstCheckNanos = firstCheckNanos();
        return new DiscoveryPlan(
                firstCheckNanos,
                chooseLoginQueue(firstCheckNanos, isDormant),
                budget.minDiscoveryInterval(isDormant),
                budget.requiresDormancy() || rounds.isDormantOrWaking());
    }

    /** Returns the queue for the logins of the store's probe loops. Thread-safe. */
    public RenewalLimit.Queue loginUrgency() {
        return chooseLoginQueue(firstCheckNanos(), rounds.isDormant());
    }

    /** The logins of hundreds of dormant stores must not delay those of a store that clients check. */
    private static RenewalLimit.Queue chooseLoginQueue(OptionalLong firstCheckNanos, boolean isDormant) {
        if (firstCheckNanos.isPresent()) {
            return RenewalLimit.Queue.FIRST_CHECKS;
        }
        return isDormant ? RenewalLimit.Queue.BACKGROUND : RenewalLimit.Queue.NORMAL;
    }

    /**
     * Returns whether the probe loops are paused most of the time. In the last step of a shortage, that is also true of a store
     * that clients check, because the store becomes dormant between two checks. Thread-safe.
     */
    public boolean isProbedInRounds() {
        return rounds.isDormantOrWaking() || budget.limits().shortage() == Shortage.ONE_ROUND_FOR_EACH_CHECK;
    }

    /**
     * Returns whether a new store must have readings of all hosts before it answers checks. A dormant store needs none, because
     * its first check waits for a round.
     */
    public boolean needsFirstReadings() {
        return !rounds.isDormant();
    }

    /** Returns the probe interval of an awake store: the configured one, or on a follower perhaps a longer one. */
    public Duration intervalOfRole() {
        Duration configured = config.probe().interval();
        return isLeader || configured.compareTo(standbyInterval) >= 0 ? configured : standbyInterval;
    }

    /** Switches between the intervals of the leader and those of a follower. A dormant store stays dormant. */
    public void leadershipChanged(boolean leads, long nowNanos) {
        isLeader = leads;
        if (leads) {
            rounds.onBecameLeader(standbyInterval, nowNanos);
        } else {
            rounds.onBecameFollower();
            tracker.setStandbyInterval(intervalOfRole());
        }
        if (rounds.isDormant()) {
            return;
        }
        Duration spread = intervalOfRole();
        if (leads) {
            demand.assumeCheckAt(nowNanos);
            spread = spread.compareTo(NEW_LEADER_PROBE_SPREAD) < 0 ? spread : NEW_LEADER_PROBE_SPREAD;
        }
        probes.scheduleAllProbesWithin(spread);
    }

    // The methods below start and end dormancy.

    private boolean mayBecomeDormant() {
        return !budget.settings().isEveryStoreAsked()
                && (budget.requiresDormancy() || IdleStoreSettings.hasDormantInterval(config));
    }

    /** Makes a store that gets no checks dormant, without further rounds. Its connections stay open. Thread-safe. */
    public void suspend() {
        isSuspended = true;
    }

    /** Makes the store dormant if no client has checked it for long enough. */
    public void runTimer(Moment now) {
        demand.runTimer(now.nanos());
        if (isSuspended) {
            var _ = tracker.becomeDormant(now);
            return;
        }
        if (rounds.runningRound() != null && !rounds.isDormant()) {
            demand.assumeCheckAt(now.nanos()); // the client of a waiting check cannot send the next one yet
        }
        if (!mayBecomeDormant() || rounds.isDormant() || !isIdle(now.nanos())) {
            return;
        }
        usuallyAwakeUntilNanos = demand.lastCheckNanos() + budget.usualIdleTimeoutNanos();
        if (tracker.becomeDormant(now)) {
            // The budget's dormancy has no events, because hundreds of stores can enter and leave it each second.
            isDormancyPublished = !budget.requiresDormancy();
            if (isDormancyPublished) {
                events.publish(new Event.StoreBecameIdle(
                        config.spec().key(), config.probe().minRoundPause()));
            }
        }
    }

    /**
     * A store that cannot wake within the wait of a check would refuse each run of a job that checks only now and then. The
     * cause can be a slow inventory, or a replica that is a few seconds behind but within its threshold.
     */
    private boolean isIdle(long nowNanos) {
        boolean staysAwakeLonger = rounds.wasLastWakeLate()
                && budget.limits().shortage() == Shortage.NONE
                && !IdleStoreSettings.hasDormantInterval(config);
        long timeoutNanos = staysAwakeLonger ? SLOW_STORE_IDLE_TIMEOUT.toNanos() : budget.idleTimeoutNanos();
        return demand.level(timeoutNanos, nowNanos) == DemandLevel.WATCHED;
    }

    /** Keeps a store awake that replaces an awake one in a reload. */
    public void inheritStateOnReload(StoreSchedule before, long nowNanos) {
        if (!before.rounds.isDormant()) {
            demand.assumeCheckAt(nowNanos);
            rounds.endDormancy(nowNanos);
        }
    }

    /** Returns whether a dormant store has paused for long enough. Thread-safe. */
    public boolean isRoundDue(long nowNanos) {
        LastRound last = rounds.isPaused() && !isSuspended ? rounds.lastRound() : null;
        long pauseNanos = IdleStoreSettings.hasDormantInterval(config)
                ? config.probe().minRoundPause().toNanos()
                : MIN_PAUSE_NANOS;
        return last != null && (last.end() == null || nowNanos - last.end().nanos() >= pauseNanos);
    }

    /** Brings a dormant store's next round forward, because its last round was about other hosts. */
    public void requestRound() {
        isRoundRequested = rounds.isDormant();
    }

    /** Returns whether a requested round can start now. Thread-safe. */
    boolean isRoundRequested() {
        return isRoundRequested && rounds.isPaused() && !isSuspended;
    }

    /** Thread-safe. */
    ProbeRounds rounds() {
        return rounds;
    }

    /** Returns whether jobs or a waiting check need the store's timers every few milliseconds. Thread-safe. */
    public boolean isBusy() {
        return demand.isBusy();
    }

    /** Returns whether the running round needs new readings of all metrics, and not only a lower lag. */
    public boolean needsAllReadingsAgain() {
        Round round = rounds.runningRound();
        return round != null && round.cause() != ProbeRounds.Cause.LOW_THRESHOLD;
    }

    public boolean isDormantOrWaking() {
        return rounds.isDormantOrWaking();
    }

    public boolean isRoundAfterPauseRunning() {
        return rounds.isRoundAfterPauseRunning();
    }

    /**
     * Returns when a check has woken the store, while that check's round is running. On a node that lacks CPU, a store can be
     * dormant between any two checks. Such a store repeats its logins as an awake one does, and waits for none. Thread-safe.
     */
    public OptionalLong firstCheckNanos() {
        Round round = rounds.runningRound();
        if (round == null || round.cause() != ProbeRounds.Cause.FIRST_CHECK) {
            return OptionalLong.empty();
        }
        return round.sinceNanos() < usuallyAwakeUntilNanos ? OptionalLong.empty() : OptionalLong.of(round.sinceNanos());
    }

    /** Probes a dormant store once, or ends its dormancy if the node can afford continuous probes again. */
    public void startRound(long nowNanos) {
        isRoundRequested = false;
        if (!mayBecomeDormant()) {
            rounds.endDormancy(nowNanos);
            var _ = probeAllNow(nowNanos);
        } else if (rounds.startBudgetRound(nowNanos)) {
            probes.scheduleRound();
            probes.startOverdueLookups(nowNanos);
        }
    }

    /**
     * Probes all servers at once, because a check is waiting for newer readings. Returns whether the store's timers must run
     * now, because they have paused with the probes.
     */
    public boolean probeAllNow(long nowNanos) {
        Round round = rounds.runningRound();
        if (round != null && round.followsPause()) {
            probes.expireCachedReadings();
            probes.startOverdueLookups(nowNanos);
        }
        if (isDormancyPublished && !rounds.isDormant()) {
            isDormancyPublished = false;
            events.publish(new Event.StoreBecameActive(config.spec().key(), intervalOfRole()));
        }
        probes.scheduleAllProbesWithin(Duration.ZERO);
        return rounds.isDormantOrWaking();
    }
}
