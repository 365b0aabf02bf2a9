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
    private static final long OLD_NANOS = Duration.ofSeconds(10).toNanos();

    /** The most servers that are remembered. Without a limit, the map would grow forever as servers are replaced. */
    private static final int MAX_REMEMBERED = 10_000;

    private static final long NEVER = Long.MIN_VALUE / 2;

    /** The state of each server, by {@code server_uuid}. */
    private final Map<String, Server> servers = new HashMap<>();

    /**
     * A replication channel of a MySQL replica.
     *
     * @param name the channel's name
     * @param source the source's {@code server_uuid}
     * @param applied the source's binlog coordinates up to which everything is applied; null with auto-position
     */
    record Channel(String name, String source, @Nullable BinlogCoordinates applied) {}

    /**
     * A server's executed GTID set, with binlog coordinates that were read after it and so include all of its
     * transactions.
     */
    record LogEnd(GtidSet executed, BinlogCoordinates log) {}

    /**
     * The progress of a replication channel that uses binlog file and position instead of GTID auto-positioning.
     *
     * @param next the sample of the source's log end that the channel must reach next; null if there is no sample yet
     * @param passed the source's GTID set at the last sample that the channel has reached
     */
    private record Progress(
            BinlogCoordinates applied, @Nullable LogEnd next, GtidSet passed) {
        static Progress after(@Nullable Progress before, BinlogCoordinates applied, @Nullable LogEnd latest) {
            // Start over if the replica was repositioned to an earlier binlog offset, because it may now receive the
            // transactions that it lacked.
            Progress previous = before != null && applied.covers(before.applied)
                    ? before
                    : new Progress(applied, latest, GtidSet.NONE);
            LogEnd next = previous.next;
            if (next == null || (latest != null && !latest.log.covers(next.log))) {
                next = latest;
            }
            return next != null && applied.covers(next.log)
                    ? new Progress(applied, latest, next.executed)
                    : new Progress(applied, next, previous.passed);
        }
    }

    private static final class Server {
        /**
         * When this server's binlog coordinates were last needed to find the permanent GTID gaps of one of its
         * replicas.
         */
        long neededNanos = NEVER;

        /** When a probe last updated the end of this server's binary log, or its permanent GTID gaps. */
        long toldNanos = NEVER;

        @Nullable LogEnd end;

        boolean followsNobody;
        GtidSet lacking = GtidSet.NONE;
        /**
         * The progress of each replication channel that uses binlog file and position, keyed by channel name and
         * source.
         */
        Map<String, Progress> channels = Map.of();
    }

    /**
     * Records a replica's executed GTID set and channels, and returns the transactions that the replica will never
     * receive.
     */
    synchronized GtidSet of(String replica, GtidSet executed, List<Channel> channels, long nowNanos) {
        Server state = server(replica);
        if (channels.size() == 1 && channels.getFirst().applied != null) {
            return gapsOfSingleFileChannel(state, executed, channels.getFirst(), channels.getFirst().applied, nowNanos);
        }
        Map<String, Progress> progress = new HashMap<>();
        GtidSet gaps = executed.gaps();
        GtidSet sent = GtidSet.NONE;
        for (Channel channel : gaps.isEmpty() ? List.<Channel>of() : channels) {
            Server source = server(channel.source);
            if (channel.applied != null || channels.size() > 1) {
                source.neededNanos = nowNanos;
            }
            boolean isPresent = nowNanos - source.toldNanos < OLD_NANOS;
            GtidSet never = isPresent ? source.lacking : GtidSet.NONE;
            if (channel.applied != null) {
                String key = channel.name + "/" + channel.source;
                Progress latest = Progress.after(state.channels.get(key), channel.applied, source.end);
                progress.put(key, latest);
                never = never.union(latest.passed);
            }
            sent = sent.union(never);
            GtidSet unfilled = gaps.intersect(never);
            gaps = isPresent && source.followsNobody && source.end != null
                    ? unfilled.union(gaps.subtract(source.end.executed))
                    : unfilled;
        }
        state.channels = progress;
        state.lacking = gaps.intersect(sent);
        state.toldNanos = nowNanos;
        return state.lacking;
    }

    /**
     * Returns the permanent gaps of a replica with one channel by file and position: the GTIDs that it lacks although
     * it has passed them in the source's log, as after loading a dump.
     */
    private GtidSet gapsOfSingleFileChannel(
            Server state, GtidSet executed, Channel channel, BinlogCoordinates applied, long nowNanos) {
        Server source = server(channel.source);
        source.neededNanos = nowNanos;
        String key = channel.name + "/" + channel.source;
        Progress latest = Progress.after(state.channels.get(key), applied, source.end);
        state.channels = Map.of(key, latest);
        state.lacking = latest.passed.subtract(executed);
        state.toldNanos = nowNanos;
        return state.lacking;
    }

    /**
     * Returns whether a source's binlog coordinates must be probed, because one of its replicas has GTID gaps or
     * replicates by binlog file and position.
     */
    synchronized boolean needsBinlogCoordinates(String server, long nowNanos) {
        Server previous = servers.get(server);
        return previous != null && nowNanos - previous.neededNanos < OLD_NANOS;
    }

    /** Records a server's executed GTID set and the end of its binary log. */
    synchronized void recordLogEnd(String server, LogEnd end, boolean followsNobody, long nowNanos) {
        Server state = server(server);
        state.end = end;
        state.followsNobody = followsNobody;
        state.toldNanos = nowNanos;
    }

    private Server server(String id) {
        if (servers.size() > MAX_REMEMBERED) {
            servers.clear();
        }
        return servers.computeIfAbsent(id, first -> new Server());
    }
}
