package dev.freno.server.stores.mysql;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Transactions that a MySQL replica lacks for good although it has later ones of the same server. They are no lag,
 * since waiting does not help.
 *
 * <p>Replicas that apply in parallel have such gaps all the time, for a moment, and those are lag. So a gap counts as
 * one for good only if no channel can fill it any more:
 *
 * <ul>
 * <li>By file and position, a replica gets what comes in its source's log from that place on. Once it has applied
 * everything up to where the log ended when the source had a transaction, it has that one, or does not get it.
 * <li>With auto-position, the source sends all that is missing. So only what the source itself lacks for good does not
 * come.
 *   <li>A source that follows nobody and does not have a transaction never gets it.
 * </ul>
 *
 * <p>Of one store. Thread-safe.
 */
final class PermanentGtidGaps {
    /** What a server said longer ago may have changed since. */
    private static final long OLD_NANOS = Duration.ofSeconds(10).toNanos();

    /** Servers come and go. */
    private static final int MAX_REMEMBERED = 10_000;

    private static final long NEVER = Long.MIN_VALUE / 2;

    /** By their {@code server_uuid}. */
    private final Map<String, Server> servers = new HashMap<>();

    /**
     * From whom a replica gets its changes.
     *
     * @param name of the channel
     * @param source the {@code server_uuid}
     * @param applied up to where in the source's log everything is applied; null with auto-position
     */
    record Channel(String name, String source, @Nullable BinlogCoordinates applied) {}

    /** What a server had executed when its binary log ended there, or before. */
    record LogEnd(GtidSet executed, BinlogCoordinates log) {}

    /**
     * How far a channel by file and position has come.
     *
     * @param next what it is to reach; null while the source has told nothing
     * @param passed what the source had at a place that the channel has reached
     */
    private record Progress(
            BinlogCoordinates applied, @Nullable LogEnd next, GtidSet passed) {
        static Progress after(@Nullable Progress before, BinlogCoordinates applied, @Nullable LogEnd latest) {
            // A replica that is sent back in the log may get what it lacked.
            Progress known = before != null && applied.covers(before.applied)
                    ? before
                    : new Progress(applied, latest, GtidSet.NONE);
            LogEnd next = known.next;
            if (next == null || (latest != null && !latest.log.covers(next.log))) {
                next = latest;
            }
            return next != null && applied.covers(next.log)
                    ? new Progress(applied, latest, next.executed)
                    : new Progress(applied, next, known.passed);
        }
    }

    private static final class Server {
        /** When its log was last of interest. */
        long neededNanos = NEVER;

        /** When it last told any of what follows. */
        long toldNanos = NEVER;

        @Nullable LogEnd end;

        boolean followsNobody;
        GtidSet lacking = GtidSet.NONE;
        /** By the name of the channel and its source. */
        Map<String, Progress> channels = Map.of();
    }

    /** A replica has told how far it has come. Returns what it lacks for good. */
    synchronized GtidSet of(String replica, GtidSet executed, List<Channel> channels, long nowNanos) {
        Server its = server(replica);
        if (channels.size() == 1 && channels.getFirst().applied != null) {
            return ofOneByFile(its, executed, channels.getFirst(), channels.getFirst().applied, nowNanos);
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
                Progress latest = Progress.after(its.channels.get(key), channel.applied, source.end);
                progress.put(key, latest);
                never = never.union(latest.passed);
            }
            sent = sent.union(never);
            GtidSet unfilled = gaps.intersect(never);
            gaps = isPresent && source.followsNobody && source.end != null
                    ? unfilled.union(gaps.subtract(source.end.executed))
                    : unfilled;
        }
        its.channels = progress;
        its.lacking = gaps.intersect(sent);
        its.toldNanos = nowNanos;
        return its.lacking;
    }

    /**
     * What its source had at a place that the replica has reached, it can only have got in another way, such as a dump.
     */
    private GtidSet ofOneByFile(
            Server its, GtidSet executed, Channel channel, BinlogCoordinates applied, long nowNanos) {
        Server source = server(channel.source);
        source.neededNanos = nowNanos;
        String key = channel.name + "/" + channel.source;
        Progress latest = Progress.after(its.channels.get(key), applied, source.end);
        its.channels = Map.of(key, latest);
        its.lacking = latest.passed.subtract(executed);
        its.toldNanos = nowNanos;
        return its.lacking;
    }

    /** Whether a server has to be asked where its log ends, because a replica of it has gaps. */
    synchronized boolean needsLogOf(String server, long nowNanos) {
        Server known = servers.get(server);
        return known != null && nowNanos - known.neededNanos < OLD_NANOS;
    }

    /** A server has told where its log ends. */
    synchronized void logEnds(String server, LogEnd end, boolean followsNobody, long nowNanos) {
        Server its = server(server);
        its.end = end;
        its.followsNobody = followsNobody;
        its.toldNanos = nowNanos;
    }

    private Server server(String id) {
        if (servers.size() > MAX_REMEMBERED) {
            servers.clear();
        }
        return servers.computeIfAbsent(id, first -> new Server());
    }
}
