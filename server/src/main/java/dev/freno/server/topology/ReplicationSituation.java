package dev.freno.server.topology;

import java.util.Locale;

/**
 * The replication situations that freno supports. {@code docs/mysql.md} has a row for each, with freno's answer and
 * what the operator does, and {@code freno explain} shows the present one.
 */
public enum ReplicationSituation {
    /** Each replica has a chain of replication channels to a primary that accepts writes. */
    STEADY,
    /** The primary has {@code read_only} on, as in the middle of a switchover. */
    PRIMARY_READ_ONLY,
    /** The primary is down, is cut off from freno, or refuses the login. */
    PRIMARY_UNREACHABLE,
    /** A replica has become the primary, and has every transaction that freno saw on the old primary. */
    CLEAN_PROMOTION,
    /** A replica has become the primary, and lacks transactions that freno saw on the old primary. */
    PROMOTION_WITH_LOST_TRANSACTIONS,
    /** The new primary still has a replication channel to the old primary. */
    CHANNEL_NOT_RESET,
    /** A writable server has a channel to a source that is down or read-only, and nothing proves its promotion. */
    UNCONFIRMED_PROMOTION,
    /** After a failover, the old primary is reachable again, but does not replicate from the new primary. */
    OLD_PRIMARY_RETURNS,
    /** After a failover, a replica still replicates from the old primary instead of the new one. */
    STRANDED_REPLICA,
    /** One of the store's hosts is neither a primary nor a replica, for example while it is restored from a dump. */
    DETACHED_REPLICA,
    /** The passive server of a master-master pair is down. */
    PASSIVE_PRIMARY_DOWN,
    /** A replica has transactions that were written on it, such as a heartbeat or {@code ANALYZE TABLE}. */
    ERRANT_TRANSACTION,
    /** A relay accepts writes, and passes its own transactions on with those of the primary. */
    WRITABLE_RELAY,
    /** Two servers have one {@code server_uuid}, or a replica has the {@code server_id} of its source. */
    CLONED_UUID,
    /** Two servers with a common history may each be the primary. */
    SPLIT_BRAIN,
    /** freno cannot determine which server is the primary. */
    CANNOT_TELL;

    /** Returns the name that the manual and {@code freno explain} use, such as "clean promotion". */
    public String displayName() {
        return name().toLowerCase(Locale.ROOT)
                .replace('_', ' ')
                .replace("uuid", "UUID")
                .replace("read only", "read-only");
    }
}
