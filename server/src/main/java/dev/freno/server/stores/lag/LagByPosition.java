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
 * How far replicas are behind, by the positions of their primaries. A primary is asked all the time how far it has
 * come. A replica that has applied such a position is at most as far behind as that question is old: see
 * {@link PositionClock}.
 *
 * <p>Guarded by {@link Servers}.
 */
public final class LagByPosition {
    /** From then on a primary that gives no sign is told of. */
    static final long SILENCE_NANOS = Duration.ofSeconds(1).toNanos();

    private static final double NANOS = 1e9;

    private final Map<InstanceKey, PositionClock> clocks = new HashMap<>();
    private final Map<InstanceKey, Backlog> backlogs = new HashMap<>();
    /** For a server and its primary. */
    private final Map<List<InstanceKey>, BinlogResetCheck> standstills = new HashMap<>();
    /** For a server and its primary. */
    private final Map<List<InstanceKey>, AheadOfSource> leads = new HashMap<>();

    /**
     * A position of a replica that may contain transactions which its primary had not reported yet. That is normal for
     * a moment, because the primary's last sample is older than the replica's position.
     *
     * @param wasEverCovered whether the primary has ever reported all that the replica had from it. Until then, the
     *     replica's position may date from before a reset of the primary's binary log
     */
    private record AheadOfSource(Position applied, long sinceNanos, boolean wasEverCovered) {}

    /**
     * A server that had all that its primary has written since. That is impossible: the primary has begun to count
     * again, because its log was reset or a backup restored, and the numbers of the server are those of another
     * history.
     *
     * @param applied what the server had. Meanwhile it may get more from other servers, or be written to itself
     * @param sinceNanos when it had that
     * @param written what its primary had written at last, without what it got from others: the server may have had
     *     that long before
     * @param moves how often that was seen to change
     */
    private record BinlogResetCheck(Position applied, long sinceNanos, Position written, int moves) {
        /** A semi-synchronous replica can have a transaction a moment before its primary tells it. */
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
            // A new primary that was only catching up with its replica ends at the replica's position.
            return moves > USUAL_MOVES
                    && primary.newestNanos() - sinceNanos > MOMENT_NANOS
                    && !primary.newest().covers(applied);
        }
    }

    /**
     * A replica that is asked.
     *
     * @param state what it has told since {@code askedNanos}
     * @param primaries behind whom it can be
     * @param isToCome whether it is asked how long the server will need for what it lacks, and not how far behind it is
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
     * The instant, and how exact a lag has to be then.
     *
     * @param threshold what is below it need not be known exactly, seconds
     * @param sampleNanos how often primaries are asked at present
     * @param lastProbeAllNanos when all servers were last to be asked at once
     */
    public record Present(long nowNanos, double threshold, long sampleNanos, long lastProbeAllNanos) {}

    /** A primary has told how far it has come. */
    public void wrote(InstanceKey primary, Position position, long askedNanos, long completeNanos) {
        clocks.computeIfAbsent(primary, first -> new PositionClock()).add(position, askedNanos, completeNanos);
    }

    /** How far a primary had come when it was last asked; null if it has not answered. */
    public @Nullable Position newest(InstanceKey primary) {
        PositionClock clock = clocks.get(primary);
        return clock == null ? null : clock.newest();
    }

    /** Whether a primary has not been heard since all servers were to be asked at once. */
    public boolean isAwaited(InstanceKey primary, long lastProbeAllNanos) {
        PositionClock clock = clocks.get(primary);
        return clock == null || clock.newestNanos() < lastProbeAllNanos;
    }

    /** Keeps what was seen before a reload of servers that stand still: their numbers may belong to another history. */
    public void succeed(LagByPosition before) {
        standstills.putAll(before.standstills);
    }

    public void forget(InstanceKey server) {
        clocks.remove(server);
        backlogs.remove(server);
        standstills.keySet().removeIf(pair -> pair.contains(server));
        leads.keySet().removeIf(pair -> pair.contains(server));
    }

    public void forgetPrimaries(Predicate<InstanceKey> which) {
        clocks.keySet().removeIf(which);
    }

    /**
     * The lag behind the primary that the replica is farthest behind, or why nobody can tell; null while that is not
     * known yet.
     *
     * @param unasked why a primary has told no position, or none lately; null while it is being asked
     */
    public @Nullable Reading of(Replica replica, Present present, Function<InstanceKey, @Nullable Failure> unasked) {
        Value worst = null;
        for (InstanceKey primary : replica.primaries()) {
            PositionClock clock = clocks.get(primary);
            if (clock == null) {
                return unasked.apply(primary);
            }
            Position applied = replica.state().applied();
            if (applied != null && isOfAnotherHistory(replica, primary, applied, clock, present.nowNanos())) {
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
            if (isNumberedLikeAnother(primary, clock, replica.primaries())) {
                return replica.failure(FailureKind.PRIMARY_UNKNOWN, "its primaries number their transactions alike");
            }
            if (isAwaited(primary, present.lastProbeAllNanos())
                    && present.nowNanos() - present.lastProbeAllNanos() < SILENCE_NANOS) {
                // The primary is being asked: that it was left in peace before is no lag.
                return null;
            }
            Failure silence = present.nowNanos() - clock.newestNanos() > SILENCE_NANOS + present.sampleNanos()
                    ? silence(primary, replica, unasked)
                    : null;
            Reading lag = replica.isToCome()
                    ? toCome(primary, clock, applied, replica, silence)
                    : behind(clock, applied, replica, present, silence);
            if (!(lag instanceof Value value)) {
                return lag;
            }
            worst = worst == null || value.value() > worst.value() ? value : worst;
        }
        return worst;
    }

    private boolean isOfAnotherHistory(
            Replica replica, InstanceKey primary, Position applied, PositionClock clock, long nowNanos) {
        Roles roles = replica.roles();
        // What a group writes has the number of the group, and not that of the server.
        Position written = Set.copyOf(roles.primaries().values()).size() == 1
                ? clock.newest()
                : clock.newest().writtenBy(roles.primaries().getOrDefault(primary, ""));
        return standstills
                .compute(
                        List.of(replica.server(), primary),
                        (pair, before) -> BinlogResetCheck.after(before, applied, written, nowNanos))
                .isImpossible(clock);
    }

    /** Returns for how long a primary has been known to lack transactions that the replica got from it; 0 for none. */
    private long aheadNanos(
            Replica replica, InstanceKey primary, Position applied, PositionClock clock, long nowNanos) {
        String id = replica.roles().primaries().getOrDefault(primary, "");
        List<InstanceKey> pair = List.of(replica.server(), primary);
        AheadOfSource before = leads.get(pair);
        // The earlier position counts only while the replica is still ahead: its GTIDs may have been reset, too.
        if (!applied.isAheadOf(clock.newest(), id)) {
            leads.put(pair, new AheadOfSource(applied, nowNanos, true));
            return 0;
        }
        AheadOfSource ahead = before != null && before.applied.isAheadOf(clock.newest(), id)
                ? before
                : new AheadOfSource(applied, nowNanos, before != null);
        leads.put(pair, ahead);
        return Math.max(ahead.wasEverCovered ? 0 : 1, clock.newestNanos() - ahead.sinceNanos);
    }

    private boolean isNumberedLikeAnother(InstanceKey primary, PositionClock clock, Set<InstanceKey> primaries) {
        return primaries.size() > 1
                && primaries.stream()
                        .filter(other -> !other.equals(primary))
                        .map(clocks::get)
                        .anyMatch(other -> other != null && clock.newest().isNumberedLike(other.newest()));
    }

    /** Why a primary that has told its position before has not done so lately. */
    private static Failure silence(
            InstanceKey primary, Replica replica, Function<InstanceKey, @Nullable Failure> unasked) {
        Failure known = unasked.apply(primary);
        return known == null
                ? replica.failure(
                        FailureKind.TIMEOUT,
                        "its primary " + primary + " does not answer"
                                + (replica.primaries().size() > 1 ? ", which is one of several" : ""))
                : known;
    }

    private Reading toCome(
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

    private static @Nullable Value behind(
            PositionClock clock, Position applied, Replica replica, Present present, @Nullable Failure silence) {
        long nowNanos = present.nowNanos();
        OptionalLong completeUntil = clock.completeUntilNanos(applied);
        double seconds = (nowNanos - completeUntil.orElse(clock.oldestNanos())) / NANOS;
        if (completeUntil.isEmpty() && seconds <= present.threshold()) {
            // It lacks what the primary had when it was first asked, a moment ago: that proves nothing yet.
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
