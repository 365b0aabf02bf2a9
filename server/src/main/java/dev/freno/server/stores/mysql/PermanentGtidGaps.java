package dev.freno.server.stores.mysql;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Finds the gaps in a MySQL replica's GTID set that will never be filled. They do not count as lag, because waiting
 * does not help.
 *
 * <p>Parallel appliers create short-lived gaps all the time, and those are lag. So a gap is permanent only if no
 * channel can fill it:
 *
 * <ul>
 *   <li>By file and position: the replica has passed binlog coordinates at which the source had the transaction.
 *   <li>With auto-position: the source itself lacks the transaction permanently.
 *   <li>The source has no source of its own, and lacks the transaction.
 * </ul>
 *
 * <p>One instance per store. Thread-safe.
 */
final class PermanentGtidGaps {
    /** A server's recorded state is ignored if its last probe is older than this. */
    private static final long STALE_NANOS = Duration.ofSeconds(10).toNanos();

    /** The most servers that are remembered. Without a limit, the map would grow forever as servers are replaced. */
    private static final int MAX_REMEMBERED = 10_000;

    private static final long NEVER = Long.MIN_VALUE / 2;

    /** The state of each server, by {@code server_uuid}. */
    private final Map<String, ServerGapState> servers = new HashMap<>();

    /**
     * A replication channel of a MySQL replica.
     *
     * @param name the channel's name
     * @param source the source's {@code server_uuid}
     * @param applied the source's binlog coordinates up to which everything is applied; null with auto-position
     */
    record ChannelPosition(
            String name, String source, @Nullable BinlogCoordinates applied) {}

    /**
     * A server's executed GTID set, with binlog coordinates that were read after it and so include all of its
     * transactions.
     */
    record BinlogEnd(GtidSet executed, BinlogCoordinates log) {}

    /**
     * The progress of a replication channel that uses binlog file and position instead of GTID auto-positioning.
     *
     * @param next the sample of the source's log end that the channel must reach next; null if there is no sample yet
     * @param passed the source's GTID set at the last sample that the channel has reached
     */
    private record ChannelProgress(
            BinlogCoordinates applied, @Nullable BinlogEnd next, GtidSet passed) {
        static ChannelProgress updateChannelProgress(
                @Nullable ChannelProgress before, BinlogCoordinates applied, @Nullable BinlogEnd latest) {
            // Start over if the replica was repositioned to an earlier binlog offset, because it may now receive the
            // transactions that it lacked.
            ChannelProgress previous = before != null && applied.contains(before.applied)
                    ? before
                    : new ChannelProgress(applied, latest, GtidSet.NONE);
            BinlogEnd next = previous.next;
            if (next == null || (latest != null && !latest.log.contains(next.log))) {
                next = latest;
            }
            return next != null && applied.contains(next.log)
                    ? new ChannelProgress(applied, latest, next.executed)
                    : new ChannelProgress(applied, next, previous.passed);
        }
    }

    private static final class ServerGapState {
        /**
         * When this server's binlog coordinates were last needed to find the permanent GTID gaps of one of its
         * replicas.
         */
        long neededNanos = NEVER;

        /** When a probe last updated the end of this server's binary log, or its permanent GTID gaps. */
        long updatedNanos = NEVER;

        @Nullable BinlogEnd end;

        boolean hasNoSource;
        GtidSet permanentGaps = GtidSet.NONE;
        /**
         * The progress of each replication channel that uses binlog file and position, keyed by channel name and
         * source.
         */
        Map<String, ChannelProgress> channels = Map.of();
    }

    /**
     * Records a replica's executed GTID set and channels, and returns the transactions that the replica will never
     * receive.
     */
    synchronized GtidSet findPermanentGaps(
            String replica, GtidSet executed, List<ChannelPosition> channels, long nowNanos) {
        ServerGapState state = stateOfServer(replica);
        if (channels.size() == 1 && channels.getFirst().applied != null) {
            return gapsOfChannelWithoutAutoPosition(
                    state, executed, channels.getFirst(), channels.getFirst().applied, nowNanos);
        }
        Map<String, ChannelProgress> progress = new HashMap<>();
        GtidSet gaps = executed.gaps();
        GtidSet sent = GtidSet.NONE;
        for (ChannelPosition channel : gaps.isEmpty() ? List.<ChannelPosition>of() : channels) {
            ServerGapState source = stateOfServer(channel.source);
            if (channel.applied != null || channels.size() > 1) {
                source.neededNanos = nowNanos;
            }
            boolean isFresh = nowNanos - source.updatedNanos < STALE_NANOS;
            GtidSet neverSent = isFresh ? source.permanentGaps : GtidSet.NONE;
            if (channel.applied != null) {
                String key = channel.name + "/" + channel.source;
                ChannelProgress latest =
                        ChannelProgress.updateChannelProgress(state.channels.get(key), channel.applied, source.end);
                progress.put(key, latest);
                neverSent = neverSent.union(latest.passed);
            }
            sent = sent.union(neverSent);
            GtidSet unfilled = gaps.intersect(neverSent);
            gaps = isFresh && source.hasNoSource && source.end != null
                    ? unfilled.union(gaps.subtract(source.end.executed))
                    : unfilled;
        }
        state.channels = progress;
        state.permanentGaps = gaps.intersect(sent);
        state.updatedNanos = nowNanos;
        return state.permanentGaps;
    }

    /**
     * Returns the permanent gaps of a replica with one channel by file and position: the GTIDs that it lacks although
     * it has passed them in the source's log, as after loading a dump.
     */
    private GtidSet gapsOfChannelWithoutAutoPosition(
            ServerGapState state, GtidSet executed, ChannelPosition channel, BinlogCoordinates applied, long nowNanos) {
        ServerGapState source = stateOfServer(channel.source);
        source.neededNanos = nowNanos;
        String key = channel.name + "/" + channel.source;
        ChannelProgress latest = ChannelProgress.updateChannelProgress(state.channels.get(key), applied, source.end);
        state.channels = Map.of(key, latest);
        state.permanentGaps = latest.passed.subtract(executed);
        state.updatedNanos = nowNanos;
        return state.permanentGaps;
    }

    /**
     * Returns whether a source's binlog coordinates must be probed, because one of its replicas has GTID gaps or
     * replicates by binlog file and position.
     */
    synchronized boolean needsBinlogCoordinates(String server, long nowNanos) {
        ServerGapState previous = servers.get(server);
        return previous != null && nowNanos - previous.neededNanos < STALE_NANOS;
    }

    /** Records a server's executed GTID set and the end of its binary log. */
    synchronized void recordBinlogEnd(String server, BinlogEnd end, boolean hasNoSource, long nowNanos) {
        ServerGapState state = stateOfServer(server);
        state.end = end;
        state.hasNoSource = hasNoSource;
        state.updatedNanos = nowNanos;
    }

    private ServerGapState stateOfServer(String id) {
        if (servers.size() > MAX_REMEMBERED) {
            servers.clear();
        }
        return servers.computeIfAbsent(id, first -> new ServerGapState());
    }
}
