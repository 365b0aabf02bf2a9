package dev.freno.server.stores.positions;

import dev.freno.core.position.CatchUpEstimator;
import dev.freno.core.position.PrimaryPositionHistory;
import dev.freno.core.position.ReplicationPosition;
import dev.freno.core.reading.KnownProblem;
import dev.freno.core.reading.MetricReading;
import dev.freno.core.reading.MetricReading.Failure;
import dev.freno.core.reading.MetricReading.Value;
import dev.freno.core.reading.ProbeFailureKind;
import dev.freno.core.reading.ReadingExplanation;
import dev.freno.core.store.InstanceKey;
import dev.freno.server.events.EventText;
import dev.freno.server.topology.ReplicationRoles;
import dev.freno.server.topology.ServerStatus;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Computes the lag of replicas from timestamped positions of their primaries. If a replica has applied a position that
 * its primary reported, its lag is at most the age of that probe: see {@link PrimaryPositionHistory}.
 *
 * <p>Guarded by the store's lock.
 */
public final class ReplicaLagCalculator {
    /** The note of a lag that is only a lower bound. */
    public static final ReadingExplanation NO_OLDER_POSITION =
            ReadingExplanation.of("the lag may be higher: freno has no older position of the primary");

    /** A primary whose position probe is overdue by this long is reported as not answering. */
    static final long POSITION_OVERDUE_NANOS = Duration.ofSeconds(1).toNanos();

    /** A healthy replica reaches the first recorded position of its primary within this time. */
    private static final double FIRST_POSITION_SECONDS = 1;

    private static final double NANOS_PER_SECOND = 1e9;

    private final Map<InstanceKey, PrimaryPositionHistory> clocks = new HashMap<>();
    /** The positions from before the last reload, for a replica that has reached none of the newer ones. */
    private final Map<InstanceKey, PrimaryPositionHistory> clocksBeforeReload = new HashMap<>();

    private final Map<InstanceKey, CatchUpEstimator> backlogs = new HashMap<>();
    /** The state of the binlog reset detection for each pair of replica and primary. */
    private final Map<List<InstanceKey>, BinlogResetCheck> resetChecks = new HashMap<>();
    /** For each pair of replica and primary, since when the replica has appeared to be ahead of the primary. */
    private final Map<List<InstanceKey>, PositionAheadOfPrimary> aheadOfSource = new HashMap<>();

    /**
     * A position of a replica that may contain transactions which its primary had not reported yet. That is normal for
     * a moment, because the primary's last sample is older than the replica's position.
     *
     * @param wasEverCovered whether the primary has ever reported all that the replica had from it. Until then, the
     *     replica's position may date from before a reset of the primary's binary log
     */
    private record PositionAheadOfPrimary(ReplicationPosition applied, long sinceNanos, boolean wasEverCovered) {}

    /**
     * Detects a primary whose transaction numbers have restarted, after a binlog reset or a restore from backup. The
     * symptom is that the primary keeps writing, but an earlier position of the replica already contains all new
     * transactions.
     *
     * @param applied the replica's position when the observation began
     * @param sinceNanos when the replica had that position
     * @param primaryPosition the primary's latest position
     * @param primaryAdvances how often the primary's position has advanced since
     */
    private record BinlogResetCheck(
            ReplicationPosition applied, long sinceNanos, ReplicationPosition primaryPosition, int primaryAdvances) {
        /**
         * How often the primary's position may advance while the replica is already ahead of it, before a binlog reset
         * is suspected. A semi-synchronous replica can have a transaction before its primary reports that transaction.
         */
        private static final int TOLERATED_ADVANCES = 2;

        private static final long TOLERANCE_NANOS = Duration.ofSeconds(1).toNanos();

        /**
         * @param selectWritten removes the transactions that the primary replicated from other primaries. It is applied
         *     to the previous position, too, so that a change in the number of primaries does not count as an advance
         */
        static BinlogResetCheck update(
                @Nullable BinlogResetCheck before,
                ReplicationPosition applied,
                ReplicationPosition primaryPosition,
                UnaryOperator<ReplicationPosition> selectWritten,
                long nowNanos) {
            ReplicationPosition written = selectWritten.apply(primaryPosition);
            if (before == null || !before.applied.contains(written) || !applied.contains(before.applied)) {
                return new BinlogResetCheck(applied, nowNanos, primaryPosition, 0);
            }
            boolean hasAdvanced =
                    applied.needsTransactionsBetween(selectWritten.apply(before.primaryPosition), written);
            return new BinlogResetCheck(
                    before.applied, before.sinceNanos, primaryPosition, before.primaryAdvances + (hasAdvanced ? 1 : 0));
        }

        boolean showsBinlogReset(PrimaryPositionHistory primary) {
            // A newly promoted primary may only be applying transactions that its replica already has. That is no
            // binlog reset, because the primary then reaches the replica's position.
            return primaryAdvances > TOLERATED_ADVANCES
                    && primary.newestSampleNanos() - sinceNanos > TOLERANCE_NANOS
                    && !primary.newestPosition().contains(applied);
        }
    }

    /**
     * A replica whose lag is to be computed.
     *
     * @param state the replication status from the probe that began at {@code askedNanos}
     * @param primaries the primaries that the replica is compared with
     * @param estimatesReplayTime whether to estimate the time to replay the backlog, instead of the present lag
     */
    public record MeasuredReplica(
            InstanceKey server,
            ServerStatus state,
            ReplicationRoles roles,
            Set<InstanceKey> primaries,
            long askedNanos,
            boolean estimatesReplayTime) {
        Failure failedReading(ProbeFailureKind kind, String detail) {
            return new Failure(kind, detail, askedNanos);
        }

        Failure failedReading(ProbeFailureKind kind, KnownProblem cause, String detail) {
            return new Failure(kind, new ReadingExplanation(detail, cause), askedNanos);
        }
    }

    /**
     * The instant and the probe settings for which a lag is computed.
     *
     * @param threshold the metric's threshold in seconds; a lag below it need not be exact
     * @param sampleNanos the present interval of the primaries' position probes
     * @param lastProbeAllNanos when all servers were last scheduled for an immediate probe
     * @param isProbedInRounds whether the store is dormant or waking, so that a reading stands until the next round
     */
    public record MeasurementContext(
            long nowNanos, double threshold, long sampleNanos, long lastProbeAllNanos, boolean isProbedInRounds) {
        /**
         * Returns whether to wait for a pending position probe. The position that was sampled at the given time is old,
         * and would make a replica look behind.
         */
        public boolean awaitsPositionSampledAt(long sampledNanos) {
            return sampledNanos < lastProbeAllNanos && nowNanos - lastProbeAllNanos < POSITION_OVERDUE_NANOS;
        }

        /** Returns whether a healthy replica may still lack the first position, which was recorded this long ago. */
        public boolean awaitsFirstPositionAfter(double waitedSeconds) {
            return waitedSeconds <= Math.min(threshold, FIRST_POSITION_SECONDS);
        }
    }

    /** Records a primary's write position with the time of the probe. */
    public void recordPrimaryPosition(
            InstanceKey primary, ReplicationPosition position, long askedNanos, long completeNanos) {
        clocks.computeIfAbsent(primary, first -> new PrimaryPositionHistory())
                .recordPosition(position, askedNanos, completeNanos);
    }

    /** Returns the last position that a primary reported; null if it has reported none. */
    public @Nullable ReplicationPosition latestPrimaryPosition(InstanceKey primary) {
        PrimaryPositionHistory clock = clocks.get(primary);
        return clock == null ? null : clock.newestPosition();
    }

    /**
     * Returns whether a primary has yet to report its GTID set or LSN since freno last requested an immediate probe of
     * all servers.
     */
    public boolean isPrimaryPositionPending(InstanceKey primary, long lastProbeAllNanos) {
        PrimaryPositionHistory clock = clocks.get(primary);
        return clock == null || clock.newestSampleNanos() < lastProbeAllNanos;
    }

    /**
     * Copies the state of the binlog reset detection from before a configuration reload, so that a primary's
     * {@code RESET MASTER} is not forgotten. Also copies the positions of writable primaries, so that the lag of a
     * replica that is behind stays known.
     */
    public void inheritStateOnReload(ReplicaLagCalculator before, Predicate<InstanceKey> isWritable) {
        before.clocks.forEach((primary, clock) -> {
            if (isWritable.test(primary)) {
                clocksBeforeReload.put(primary, clock.copy());
            }
        });
        resetChecks.putAll(before.resetChecks);
    }

    public void forgetServer(InstanceKey server) {
        clocks.remove(server);
        clocksBeforeReload.remove(server);
        backlogs.remove(server);
        resetChecks.keySet().removeIf(pair -> pair.contains(server));
        aheadOfSource.keySet().removeIf(pair -> pair.contains(server));
    }

    public void forgetPrimaries(Predicate<InstanceKey> filter) {
        clocks.keySet().removeIf(filter);
    }

    /**
     * Returns a replica's greatest lag behind any of its primaries, or a failure; null if the lag is not known yet.
     *
     * @param explainMissingPosition returns why a primary has no recent position, or null while the primary's probe is pending
     */
    public @Nullable MetricReading measureLag(
            MeasuredReplica replica,
            MeasurementContext context,
            Function<InstanceKey, @Nullable Failure> explainMissingPosition) {
        Value worst = null;
        for (InstanceKey primary : replica.primaries()) {
            PrimaryPositionHistory clock = clocks.get(primary);
            if (clock == null) {
                return explainMissingPosition.apply(primary);
            }
            ReplicationPosition applied = replica.state().applied();
            if (applied != null && detectsBinlogReset(replica, primary, applied, clock, context.nowNanos())) {
                return replica.failedReading(
                        ProbeFailureKind.REPLICATION_BROKEN,
                        KnownProblem.PRIMARY_RESET,
                        "its primary " + primary + " reuses positions that this replica has applied already, so the"
                                + " replica does not get its writes");
            }
            long aheadNanos = applied == null
                    ? 0
                    : replicaAheadOfPrimaryForNanos(replica, primary, applied, clock, context.nowNanos());
            if (aheadNanos > 0) {
                return aheadNanos < BinlogResetCheck.TOLERANCE_NANOS
                        ? null
                        : replica.failedReading(
                                ProbeFailureKind.REPLICATION_BROKEN,
                                KnownProblem.PRIMARY_RESET,
                                "freno reaches a server at " + primary
                                        + " that lacks transactions which this replica has received from there");
            }
            if (applied == null || !applied.isComparableWith(clock.newestPosition())) {
                return replica.failedReading(
                        ProbeFailureKind.PRIMARY_UNKNOWN,
                        "its position cannot be compared with that of its primary " + primary);
            }
            if (sharesGtidDomainWithOtherPrimary(primary, clock, replica.primaries())) {
                return replica.failedReading(
                        ProbeFailureKind.PRIMARY_UNKNOWN, "two of its primaries write in the same GTID domain");
            }
            if (context.awaitsPositionSampledAt(clock.newestSampleNanos())) {
                return null;
            }
            boolean isOverdue =
                    context.nowNanos() - clock.newestSampleNanos() > POSITION_OVERDUE_NANOS + context.sampleNanos();
            Failure primaryFailure = isOverdue ? explainMissingPosition.apply(primary) : null;
            if (isOverdue && primaryFailure == null) {
                if (context.isProbedInRounds()) {
                    return null; // only a failed probe of the primary is worth reporting for that long
                }
                primaryFailure = unresponsivePrimaryFailure(primary, replica);
            }
            MetricReading lag = replica.estimatesReplayTime()
                    ? estimateReplayTime(primary, clock, applied, replica, primaryFailure)
                    : computeLag(primary, clock, applied, replica, context, primaryFailure);
            if (!(lag instanceof Value value)) {
                return lag;
            }
            worst = worst == null ? value : worst.higherOf(value);
        }
        return worst;
    }

    private boolean detectsBinlogReset(
            MeasuredReplica replica,
            InstanceKey primary,
            ReplicationPosition applied,
            PrimaryPositionHistory clock,
            long nowNanos) {
        ReplicationRoles roles = replica.roles();
        // If the store has one primary, use that primary's whole GTID set and not only the GTIDs with its server_uuid:
        // Group Replication writes under the group's UUID.
        UnaryOperator<ReplicationPosition> selectWritten =
                Set.copyOf(roles.primaries().values()).size() == 1
                        ? UnaryOperator.identity()
                        : position ->
                                position.transactionsWrittenBy(roles.primaries().getOrDefault(primary, ""));
        return resetChecks
                .compute(
                        List.of(replica.server(), primary),
                        (pair, before) -> BinlogResetCheck.update(
                                before, applied, clock.newestPosition(), selectWritten, nowNanos))
                .showsBinlogReset(clock);
    }

    /**
     * Returns for how long a replica has had transactions from its primary that the primary itself lacks, as after the
     * primary was restored from a backup; 0 if the replica has none.
     */
    private long replicaAheadOfPrimaryForNanos(
            MeasuredReplica replica,
            InstanceKey primary,
            ReplicationPosition applied,
            PrimaryPositionHistory clock,
            long nowNanos) {
        String id = replica.roles().primaries().getOrDefault(primary, "");
        List<InstanceKey> pair = List.of(replica.server(), primary);
        PositionAheadOfPrimary before = aheadOfSource.get(pair);
        // If the replica is no longer ahead of its primary, discard its earlier position: the replica's GTIDs may have
        // been reset, too.
        if (!applied.isAheadOf(clock.newestPosition(), id)) {
            aheadOfSource.put(pair, new PositionAheadOfPrimary(applied, nowNanos, true));
            return 0;
        }
        PositionAheadOfPrimary ahead = before != null && before.applied.isAheadOf(clock.newestPosition(), id)
                ? before
                : new PositionAheadOfPrimary(applied, nowNanos, before != null);
        aheadOfSource.put(pair, ahead);
        return Math.max(ahead.wasEverCovered ? 0 : 1, clock.newestSampleNanos() - ahead.sinceNanos);
    }

    private boolean sharesGtidDomainWithOtherPrimary(
            InstanceKey primary, PrimaryPositionHistory clock, Set<InstanceKey> primaries) {
        return primaries.size() > 1
                && primaries.stream()
                        .filter(other -> !other.equals(primary))
                        .map(clocks::get)
                        .anyMatch(other ->
                                other != null && clock.newestPosition().sharesGtidDomainWith(other.newestPosition()));
    }

    /** Returns the failure for a primary whose position is overdue, although its probe has not failed yet. */
    private static Failure unresponsivePrimaryFailure(InstanceKey primary, MeasuredReplica replica) {
        return replica.failedReading(
                ProbeFailureKind.TIMEOUT,
                KnownProblem.PRIMARY_DOWN,
                "its primary " + primary + " does not answer"
                        + (replica.primaries().size() > 1 ? ", which is one of several" : ""));
    }

    private MetricReading estimateReplayTime(
            InstanceKey primary,
            PrimaryPositionHistory clock,
            ReplicationPosition applied,
            MeasuredReplica replica,
            @Nullable Failure primaryFailure) {
        if (primaryFailure != null) {
            return primaryFailure;
        }
        double bytes = applied.missingBytes(clock.newestPosition());
        if (Double.isNaN(bytes)) {
            String gap = applied.describeTransactionGap(clock.newestPosition());
            return gap == null
                    ? replica.failedReading(
                            ProbeFailureKind.PRIMARY_UNKNOWN, "its primary " + primary + " does not count bytes")
                    : new Failure(
                            ProbeFailureKind.REPLICATION_BROKEN,
                            new ReadingExplanation(gap, applied.transactionGapCause()),
                            replica.askedNanos());
        }
        double seconds = backlogs.computeIfAbsent(replica.server(), first -> new CatchUpEstimator())
                .estimateCatchUpSeconds(applied, bytes, replica.askedNanos());
        ReadingExplanation note = replica.state().note();
        return new Value(
                seconds,
                replica.askedNanos(),
                false,
                note == null && seconds > 0
                        ? ReadingExplanation.of("it has " + EventText.formatWithUnit(bytes, "B") + " to replay")
                        : note);
    }

    private OptionalLong findCaughtUpTimeBeforeReload(
            InstanceKey primary, ReplicationPosition written, ReplicationPosition applied) {
        PrimaryPositionHistory earlier = clocksBeforeReload.get(primary);
        return earlier != null
                        && written.isComparableWith(earlier.newestPosition())
                        && written.contains(earlier.newestPosition())
                ? earlier.replicaCaughtUpToNanos(applied)
                : OptionalLong.empty();
    }

    private @Nullable Value computeLag(
            InstanceKey primary,
            PrimaryPositionHistory clock,
            ReplicationPosition applied,
            MeasuredReplica replica,
            MeasurementContext context,
            @Nullable Failure primaryFailure) {
        long nowNanos = context.nowNanos();
        OptionalLong completeUntil = clock.replicaCaughtUpToNanos(applied);
        if (completeUntil.isEmpty()) {
            double waitedSeconds = (nowNanos - clock.oldestSampleNanos()) / NANOS_PER_SECOND;
            if (context.awaitsFirstPositionAfter(waitedSeconds)) {
                return null;
            }
            completeUntil = findCaughtUpTimeBeforeReload(primary, clock.newestPosition(), applied);
        }
        double seconds = (nowNanos - completeUntil.orElse(clock.oldestSampleNanos())) / NANOS_PER_SECOND;
        ReadingExplanation note = primaryFailure == null
                ? replica.state().note()
                : primaryFailure.why().withLostPrimary(primary);
        String gap = note == null && seconds > context.threshold() ? clock.describeTransactionGap(applied) : null;
        if (gap != null) {
            note = new ReadingExplanation(gap, applied.transactionGapCause());
        }
        if (completeUntil.isEmpty()) {
            note = ReadingExplanation.join(NO_OLDER_POSITION, note);
        }
        return new Value(Math.max(0, seconds), replica.askedNanos(), false, note, completeUntil.isEmpty());
    }
}
