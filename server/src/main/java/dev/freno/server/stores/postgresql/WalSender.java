package dev.freno.server.stores.postgresql;

import dev.freno.core.store.InstanceKey;
import dev.freno.server.net.QueryResult;
import dev.freno.server.sources.PhysicalWalSenders;
import dev.freno.server.sources.StandbyNames;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * One row of {@code pg_stat_replication}, on the primary or on a standby that feeds other standbys.
 *
 * @param id unique among the servers of a cluster
 * @param source the address of the server that has reported the row
 * @param sourcePort the port on which that server listens, which differs from that of {@code source} behind a proxy
 * @param address the client address; null for a Unix socket
 * @param isHidden whether the account may not see the positions
 * @param replayLsn null if the standby has diverged from its source
 * @param hasRepliedSinceNewestStart whether {@code reply_time} is later than the start of all other senders of this
 *     name and address. That compares the clocks of two machines, so it is used only for a row that is new to freno
 * @param isAtSegmentStart whether the write, flush and replay LSN are all the start of one WAL segment
 * @param hasUnconfirmedWal whether the source has sent WAL beyond the write LSN
 * @param ageSeconds for how long the client has been connected; NaN if the row is hidden
 * @param readNanos when the query for the row began
 */
record WalSender(
        String id,
        InstanceKey source,
        int sourcePort,
        String application,
        @Nullable String address,
        String pid,
        boolean isHidden,
        @Nullable Long replayLsn,
        long flushLsn,
        String replyTime,
        boolean hasRepliedSinceNewestStart,
        boolean isAtSegmentStart,
        boolean hasUnconfirmedWal,
        double ageSeconds,
        long readNanos) {
    /**
     * Reads the physical standbys.
     *
     * <p>A former primary that has returned without {@code pg_rewind} reports a {@code replay_lsn} in WAL that this primary
     * never had. So the replay LSN counts only up to {@code sent_lsn}, which stays where the timelines forked. The column is
     * null if the standby has certainly diverged: it is ahead of the primary, or of a stream that has ended. A healthy
     * standby can be ahead of a running stream, which begins at the start of a WAL segment.
     */
    static final String QUERY = """
            select application_name, host(client_addr),
              case when replay_lsn > case when not pg_is_in_recovery() then pg_current_wal_insert_lsn() end
                  or (state = 'startup' and replay_lsn > sent_lsn) then null
                else least(replay_lsn, sent_lsn) - '0/0' end,
              state is null, flush_lsn - '0/0', pid, reply_time,
              greatest(backend_start, reply_time) >= max(backend_start) over (partition by application_name, client_addr),
              write_lsn = replay_lsn and flush_lsn = replay_lsn and backend_xmin is null
                and (replay_lsn - '0/0') % pg_size_bytes(current_setting('wal_segment_size')) = 0,
              sent_lsn > write_lsn, extract(epoch from clock_timestamp() - backend_start), current_setting('port')
            from
            """ + PhysicalWalSenders.TABLE;

    private static final double NANOS_PER_SECOND = 1e9;

    /** @param serverId distinguishes the servers of a cluster, whose processes can have equal ids */
    static List<WalSender> parseAll(QueryResult senders, InstanceKey source, String serverId, long readNanos) {
        return senders.rows().stream()
                .map(row -> new WalSender(
                        serverId + "/" + row[5],
                        source,
                        Integer.parseInt(String.valueOf(row[11])),
                        Objects.toString(row[0], ""),
                        row[1] == null ? null : String.valueOf(row[1]),
                        String.valueOf(row[5]),
                        "t".equals(row[3]),
                        row[2] == null ? null : Long.valueOf(String.valueOf(row[2])),
                        Long.parseLong(Objects.toString(row[4], "0")),
                        String.valueOf(row[6]),
                        "t".equals(row[7]),
                        "t".equals(row[8]),
                        "t".equals(row[9]),
                        Double.parseDouble(Objects.toString(row[10], "NaN")),
                        readNanos))
                .toList();
    }

    /** Returns the standby's name in checks, which other standbys may share. */
    InstanceKey name() {
        return StandbyNames.of(application, address);
    }

    boolean hasNameAndAddressOf(WalSender other) {
        return name().equals(other.name()) && Objects.equals(address, other.address);
    }

    /** Returns whether the client was connected from a second before the given time until a second after it. */
    boolean wasConnectedAround(long nanos) {
        return connectedAtSeconds() < nanos / NANOS_PER_SECOND - 1 && readNanos - nanos > NANOS_PER_SECOND;
    }

    /** Returns when the client connected, in seconds of freno's monotonic clock; NaN if the row is hidden. */
    double connectedAtSeconds() {
        return readNanos / NANOS_PER_SECOND - ageSeconds;
    }
}
