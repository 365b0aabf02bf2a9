package dev.freno.server.stores.lag;

import dev.freno.core.position.Backlog;
import dev.freno.core.position.Position;
import dev.freno.core.position.PositionClock;
import dev.freno.core.reading.FailureKind;
import dev.freno.core.reading.Note;
import dev.freno.core.reading.Reading;
import dev.freno.core.reading.Reading.Failure;
import dev.freno.core.reading.Reading.Value;
import dev.freno.core.store.InstanceKey;
import dev.freno.server.events.EventText;
import dev.freno.server.stores.topology.Roles;
import dev.freno.server.stores.topology.ServerState;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Computes the lag of replicas from timestamped positions of their primaries. If a replica has applied a position that
 * its primary reported, its lag is at most the age of that probe: see {@link PositionClock}.
 *
 * <p>Guarded by the store's lock.
 */
public final class LagByPosition {
    /** A primary whose position probe is overdue by this long is reported as not answering. */
    static final long SILENCE_NANOS = Duration.ofSeconds(1).toNanos();

    private static final double NANOS = 1e9;

    private final Map<InstanceKey, PositionClock> clocks = new HashMap<>();
    private final Map<InstanceKey, Backlog> backlogs = new HashMap<>();
    /** The state of the binlog reset detection for each pair of replica and primary. */
    private final Map<List<InstanceKey>, BinlogResetCheck> resetChecks = new HashMap<>();
    /** For each pair of replica and primary, since when the replica has appeared to be ahead of the primary. */
    private final Map<List<InstanceKey>, AheadOfSource> aheadOfSource = new HashMap<>();

    /**
     * A position of a replica that may contain transactions which its primary had not reported yet. That is normal for
     * a moment, because the primary's last sample is older than the replica's position.
     *
     * @param wasEverCovered whether the primary has ever reported all that the replica had from it. Until then, the
     *     replica's position may date from before a reset of the primary's binary log
     */
    private record AheadOfSource(Position applied, long sinceNanos, boolean wasEverCovered) {}

    /**
     * Detects a primary whose transaction numbers have restarted, after a binlog reset or a restore from backup. The
     * symptom is that the primary keeps writing, but an earlier position of the replica already contains all new
     * transactions.
     *
     * @param applied the replica's position when the observation began
     * @param sinceNanos when the replica had that position
     * @param written the primary's latest position, without transactions that it replicated from other primaries
     * @param moves how often the primary's position has advanced since
     */
    private record BinlogResetCheck(Position applied, long sinceNanos, Position written, int moves) {
        /**
         * How often the primary's position may advance while the replica is already ahead of it, before a binlog reset
         * is suspected. A semi-synchronous replica can have a transaction before its primary reports that transaction.
         */
        private static final int USUAL_MOVES = 2;

        private static final long MOMENT_NANOS = Duration.ofSeconds(1).toNanos();

        static BinlogResetCheck after(
                @Nullable BinlogResetCheck before, Position applied, Position written, long nowNanos) {
            if (before == null || !before.applied.covers(written) || !applied.covers(before.applied)) {
                return new BinlogResetCheck(applied, nowNanos, written, 0);
            }
            return new BinlogResetCheck(
                    before.applied,
                    before.sinceNanos,
                    written,
                    before.moves + (applied.needs(before.written, written) ? 1 : 0));
        }

        boolean isImpossible(PositionClock primary) {
            // A newly promoted primary may only be applying transactions that its replica already has. That is no
            // binlog reset, because the primary then reaches the replica's position.
            return moves > USUAL_MOVES
                    && primary.newestNanos() - sinceNanos > MOMENT_NANOS
                    && !primary.newest().covers(applied);
        }
    }

    /**
     * A replica whose lag is to be computed.
     *
     * @param state the replication status from the probe that began at {@code askedNanos}
     * @param primaries the primaries that the replica is compared with
     * @param isToCome whether to estimate the time to replay the backlog, instead of the present lag
     */
    public record Replica(
            InstanceKey server,
            ServerState state,
            Roles roles,
            Set<InstanceKey> primaries,
            long askedNanos,
            boolean isToCome) {
        Failure failure(FailureKind kind, String detail) {
            return new Failure(kind, detail, askedNanos);
        }
    }

    /**
     * The instant and the probe settings for which a lag is computed.
     *
     * @param threshold the metric's threshold in seconds; a lag below it need not be exact
     * @param sampleNanos the present interval of the primaries' position probes
     * @param lastProbeAllNanos when all servers were last scheduled for an immediate probe
     */
    public record Present(long nowNanos, double threshold, long sampleNanos, long lastProbeAllNanos) {}

    /** Records a primary's write position with the time of the probe. */
    public void wrote(InstanceKey primary, Position position, long askedNanos, long completeNanos) {
        clocks.computeIfAbsent(primary, first -> new PositionClock()).add(position, askedNanos, completeNanos);
    }

    /** Returns the last position that a primary reported; null if it has reported none. */
    public @Nullable Position newest(InstanceKey primary) {
        PositionClock clock = clocks.get(primary);
        return clock == null ? null : clock.newest();
    }

    /**
     * Returns whether freno is still waiting for a primary's position, after it requested an immediate probe of all
     * servers.
     */
    public boolean isAwaited(InstanceKey primary, long lastProbeAllNanos) {
        PositionClock clock = clocks.get(primary);
        return clock == null || clock.newestNanos() < lastProbeAllNanos;
    }

    /** Inherits the state of the binlog reset detection from before a reload, so that a reset stays detected. */
    public void inheritFrom(LagByPosition before) {
        resetChecks.putAll(before.resetChecks);
    }

    public void forget(InstanceKey server) {
        clocks.remove(server);
        backlogs.remove(server);
        resetChecks.keySet().removeIf(pair -> pair.contains(server));
        aheadOfSource.keySet().removeIf(pair -> pair.contains(server));
    }

    public void forgetPrimaries(Predicate<InstanceKey> which) {
        clocks.keySet().removeIf(which);
    }

    /**
     * Returns a replica's greatest lag behind any of its primaries, or a failure; null if the lag is not known yet.
     *
     * @param unasked returns why a primary has no recent position, or null while the primary's probe is pending
     */
    public @Nullable Reading of(Replica replica, Present present, Function<InstanceKey, @Nullable Failure> unasked) {
        Value worst = null;
        for (InstanceKey primary : replica.primaries()) {
            PositionClock clock = clocks.get(primary);
            if (clock == null) {
                return unasked.apply(primary);
            }
            Position applied = replica.state().applied();
            if (applied != null && detectsBinlogReset(replica, primary, applied, clock, present.nowNanos())) {
                return replica.failure(
                        FailureKind.REPLICATION_BROKEN,
                        "its primary " + primary + " counts anew, and the server does not get what it writes:"
                                + " was that one reset, or restored from a backup?");
            }
            long aheadNanos = applied == null ? 0 : aheadNanos(replica, primary, applied, clock, present.nowNanos());
            if (aheadNanos > 0) {
                return aheadNanos < BinlogResetCheck.MOMENT_NANOS
                        ? null
                        : replica.failure(
                                FailureKind.REPLICATION_BROKEN,
                                "freno reaches a server at " + primary
                                        + " that lacks what its replica has got from there:"
                                        + " another one, or one that was restored from a backup");
            }
            if (applied == null || !applied.isComparableWith(clock.newest())) {
                return replica.failure(
                        FailureKind.PRIMARY_UNKNOWN,
                        "its position cannot be compared with that of its primary " + primary);
            }
            if (sharesDomainWithAnotherPrimary(primary, clock, replica.primaries())) {
                return replica.failure(FailureKind.PRIMARY_UNKNOWN, "its primaries number their transactions alike");
            }
            if (isAwaited(primary, present.lastProbeAllNanos())
                    && present.nowNanos() - present.lastProbeAllNanos() < SILENCE_NANOS) {
                // Return no lag until the primary's pending position probe has finished. The primary's previous
                // position is old, and would make the replica look behind.
                return null;
            }
            Failure silence = present.nowNanos() - clock.newestNanos() > SILENCE_NANOS + present.sampleNanos()
                    ? silentPrimaryFailure(primary, replica, unasked)
                    : null;
            Reading lag = replica.isToCome()
                    ? estimateReplayTime(primary, clock, applied, replica, silence)
                    : computeLag(clock, applied, replica, present, silence);
            if (!(lag instanceof Value value)) {
                return lag;
            }
            worst = worst == null || value.value() > worst.value() ? value : worst;
        }
        return worst;
    }

    private boolean detectsBinlogReset(
            Replica replica, InstanceKey primary, Position applied, PositionClock clock, long nowNanos) {
        Roles roles = replica.roles();
        // If the store has one primary, use that primary's whole GTID set and not only the GTIDs with its server_uuid:
        // Group Replication writes under the group's UUID.
        Position written = Set.copyOf(roles.primaries().values()).size() == 1
                ? clock.newest()
                : clock.newest().writtenBy(roles.primaries().getOrDefault(primary, ""));
        return resetChecks
                .compute(
                        List.of(replica.server(), primary),
                        (pair, before) -> BinlogResetCheck.after(before, applied, written, nowNanos))
                .isImpossible(clock);
    }

    /**
     * Returns for how long a replica has had transactions from its primary that the primary itself lacks, as after the
     * primary was restored from a backup; 0 if the replica has none.
     */
    private long aheadNanos(
            Replica replica, InstanceKey primary, Position applied, PositionClock clock, long nowNanos) {
        String id = replica.roles().primaries().getOrDefault(primary, "");
        List<InstanceKey> pair = List.of(replica.server(), primary);
        AheadOfSource before = aheadOfSource.get(pair);
        // If the replica is no longer ahead of its primary, discard its earlier position: the replica's GTIDs may have
        // been reset, too.
        if (!applied.isAheadOf(clock.newest(), id)) {
            aheadOfSource.put(pair, new AheadOfSource(applied, nowNanos, true));
            return 0;
        }
        AheadOfSource ahead = before != null && before.applied.isAheadOf(clock.newest(), id)
                ? before
                : new AheadOfSource(applied, nowNanos, before != null);
        aheadOfSource.put(pair, ahead);
        return Math.max(ahead.wasEverCovered ? 0 : 1, clock.newestNanos() - ahead.sinceNanos);
    }

    private boolean sharesDomainWithAnotherPrimary(
            InstanceKey primary, PositionClock clock, Set<InstanceKey> primaries) {
        return primaries.size() > 1
                && primaries.stream()
                        .filter(other -> !other.equals(primary))
                        .map(clocks::get)
                        .anyMatch(other -> other != null && clock.newest().isNumberedLike(other.newest()));
    }

    /** Returns the failure for a primary that has reported positions before, but not recently. */
    private static Failure silentPrimaryFailure(
            InstanceKey primary, Replica replica, Function<InstanceKey, @Nullable Failure> unasked) {
        Failure reported = unasked.apply(primary);
        return reported == null
                ? replica.failure(
                        FailureKind.TIMEOUT,
                        "its primary " + primary + " does not answer"
                                + (replica.primaries().size() > 1 ? ", which is one of several" : ""))
                : reported;
    }

    private Reading estimateReplayTime(
            InstanceKey primary, PositionClock clock, Position applied, Replica replica, @Nullable Failure silence) {
        if (silence != null) {
            return silence;
        }
        double bytes = applied.missingBytes(clock.newest());
        if (Double.isNaN(bytes)) {
            String gap = applied.gap(clock.newest());
            return gap == null
                    ? replica.failure(FailureKind.PRIMARY_UNKNOWN, "its primary " + primary + " does not count bytes")
                    : new Failure(
                            FailureKind.REPLICATION_BROKEN, new Note(gap, applied.gapCause()), replica.askedNanos());
        }
        double seconds = backlogs.computeIfAbsent(replica.server(), first -> new Backlog())
                .seconds(applied, bytes, replica.askedNanos());
        Note note = replica.state().note();
        return new Value(
                seconds,
                replica.askedNanos(),
                false,
                note == null && seconds > 0 ? Note.of("it has " + EventText.amount(bytes, "B") + " to replay") : note);
    }

    private static @Nullable Value computeLag(
            PositionClock clock, Position applied, Replica replica, Present present, @Nullable Failure silence) {
        long nowNanos = present.nowNanos();
        OptionalLong completeUntil = clock.completeUntilNanos(applied);
        double seconds = (nowNanos - completeUntil.orElse(clock.oldestNanos())) / NANOS;
        if (completeUntil.isEmpty() && seconds <= present.threshold()) {
            // The replica has not reached the oldest position that freno has of its primary, and that position is
            // younger than the threshold. The lag could be above or below the threshold, so return no reading yet.
            return null;
        }
        Note note = silence == null ? replica.state().note() : silence.why();
        String gap = note == null && seconds > present.threshold() ? clock.gap(applied) : null;
        if (gap != null) {
            note = new Note(gap, applied.gapCause());
        }
        if (completeUntil.isEmpty()) {
            note = Note.all(Note.of("at least; freno has not known its primary for longer"), note);
        }
        return new Value(Math.max(0, seconds), replica.askedNanos(), false, note);
    }
}
