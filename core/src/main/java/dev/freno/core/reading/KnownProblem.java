package dev.freno.core.reading;

/**
 * A diagnosed problem of a database server, with the remedy that freno shows wherever it reports the problem.
 *
 * <p>Advise a skip in a sentence of its own, with the words "jobs can continue without" and {@code `freno skip-host`}. The
 * node replaces that sentence for a store that has no other healthy server.
 */
public enum KnownProblem {
    UNKNOWN_NAME(
            "The host name cannot be resolved.",
            "Correct the name in `Primary` or in the store's list of hosts, or add the name to the DNS."),
    NO_CONNECTION_LEFT(
            "The server or freno's account has reached its connection limit.",
            "End sessions that are no longer needed, or raise `max_connections` or the account's limit."
                    + " Allow 5 connections per freno node and store."),
    TLS_DEMANDED(
            "The server accepts only encrypted connections.",
            "Set `\"TLS\": {\"Mode\": \"verify-full\"}`, or `required` if you cannot check certificates."),
    BAD_CERTIFICATE(
            "The server's certificate has expired, is for another host name, or is signed by a CA that"
                    + " is not in `TLS.CA`.",
            "Renew the server's certificate, or correct `TLS.CA` or the host name."),
    WRONG_PASSWORD(
            "The account does not exist, has a different password, or may not log in from this machine.",
            "Correct `User` and `Password`, then run `sudo freno config reload`. A password in `/etc/default/freno` needs a restart of"
                    + " the node."),
    NOT_LET_IN_PLAIN(
            "`pg_hba.conf` has no entry that allows freno to connect without TLS.",
            "If `pg_hba.conf` has a `hostssl` entry for freno, or if you cannot edit the file, set"
                    + " `\"TLS\": {\"Mode\": \"verify-full\"}`. Otherwise, add an entry for freno's account, database"
                    + " and address, and run `select pg_reload_conf()`."),
    NOT_LET_IN(
            "`pg_hba.conf` has no entry for freno.",
            "Add an entry to `pg_hba.conf` for freno's account, database and address, and run `select"
                    + " pg_reload_conf()`."),
    ACCOUNT_LOCKED(
            "The account is locked, perhaps after too many wrong passwords.",
            "If freno has a wrong password, correct that first. Then run `alter user … account unlock`."),
    PASSWORD_EXPIRED(
            "The password has expired.",
            "Set the password again with `alter user`. Add `password expire never` so that it does not expire again."),
    RIGHT_MISSING(
            "The account lacks a privilege, or has the privilege only through a role that is not" + " active.",
            "Grant the privilege that the error names. To activate a role, run `set default role all to"
                    + " ACCOUNT`, or on MariaDB `set default role ROLE for ACCOUNT`."),
    UNWATCHABLE_REPLICA(
            "freno cannot list a replica, find the replica's address, or log in to the replica.",
            "Follow the instructions in the error. freno tries again within ten seconds."),
    NO_SUCH_DATABASE("The server has no such database.", "Correct `Database`, or create the database."),
    OFFLINE_MODE(
            "The server is in offline mode, in which only administrators can log in.",
            "When the maintenance of the server is finished, run `set global offline_mode = off`."),
    APPLIER_STOPPED(
            "The replica has stopped receiving or applying changes, so it falls further behind.",
            "`show replica status` on the replica has the error. After a fix, run `start replica`,"
                    + " unless the server has been promoted. Until then, jobs can continue without this replica:"
                    + " `freno skip-host`."),
    SAME_ID(
            "The replica has the same `server_uuid` or `server_id` as another server, for example"
                    + " because its disk was cloned.",
            "Delete `auto.cnf` in the replica's data directory, or give the replica a unique"
                    + " `server_id`. Then restart the replica."),
    LOG_GONE(
            "The primary cannot send the binary log that the replica needs, usually because that log"
                    + " has been purged.",
            "If `show replica status` confirms that the binary log is purged, rebuild the replica from"
                    + " a copy. Until then, jobs can continue without this replica: `freno skip-host`."),
    APPLIER_WAITS(
            "A session on the replica holds a lock that blocks the replication applier.",
            "Look for a backup or a long transaction in `show processlist` on the replica. Wait for"
                    + " that session, or end it with `kill`."),
    DELAYED(
            "The replica is configured for delayed replication.",
            "Leave the delayed replica out permanently with `--ignore`, or with `IgnoreHosts` in a configuration file."
                    + " Until then, jobs can continue without this replica: `freno skip-host`."),
    REPLAY_PAUSED(
            "The standby has paused WAL replay.",
            "If the standby's log reports that a setting is too low, raise that setting and restart the"
                    + " standby. Otherwise, run `select pg_wal_replay_resume()` on the standby."),
    NOT_RECEIVING(
            "The standby receives no WAL from its primary.",
            "The standby's log has the reason, such as a wrong `primary_conninfo` or a WAL segment that"
                    + " has been removed."),
    OTHER_CLUSTER(
            "The standby's system identifier differs from the primary's, for example after `pg_upgrade`"
                    + " or `initdb` on the primary.",
            "Rebuild the standby from the primary with `pg_basebackup`, or remove the standby from the"
                    + " configuration."),
    REPLAY_WAITS(
            "A query on the standby blocks WAL replay.",
            "End the query's session with `select pg_terminate_backend(PID)`, or wait for the query to" + " finish."),
    OLD_TIMELINE(
            "The standby is on an older timeline than its primary, as after a failover or a point-in-time recovery.",
            "If this lasts longer than a few seconds, see the standby's log. A standby that has passed"
                    + " the point at which the timelines forked needs `pg_rewind` or a new `pg_basebackup`. Until"
                    + " then, jobs can continue without this standby: `freno skip-host`."),
    REPLACED(
            "The server does not replicate from the primary, like an old primary after a failover,"
                    + " or a replica during a restore.",
            "Until this server is a replica again, jobs can continue without it: `freno skip-host`. But"
                    + " if your applications write to this server, skip the server that freno treats as the"
                    + " primary instead."),
    TWO_POSSIBLE_PRIMARIES(
            "Either of the two servers named in the message may be the primary.",
            "Find out which server your applications write to, and leave the other one out with `freno"
                    + " skip-host`. If checks are still refused after a promotion, run `reset replica all` on the new"
                    + " primary. If this topology is permanent, set `Primary` in a configuration file."),
    FORMER_PRIMARY_DOWN(
            "The server is down, and another server accepts writes and may have replaced it as the primary.",
            "If your applications now write to the other server, leave this one out with `freno skip-host`, and run"
                    + " `reset replica all` on the new primary. Start the former primary only with `read_only` on,"
                    + " or both will accept writes."),
    PRIMARY_CHANGED(
            "The replica has just switched to another primary, or has just started to replicate.",
            "Wait a few seconds, until freno has measured the replica's lag again."),
    ELSEWHERE(
            "freno and the replica use the same address for the replica's replication source, but they reach"
                    + " different servers at that address.",
            "Set `Primary` to the address at which freno reaches the primary."),
    PRIMARY_DOWN(
            "The replica's primary does not answer, so freno cannot tell whether the replica has all"
                    + " transactions.",
            "Check that the primary is running and not overloaded, and that freno can reach it. If the"
                    + " primary has failed, start it again or promote a replica. On MySQL and MariaDB, a promotion"
                    + " includes `reset replica all`."),
    COMMITS_HANG(
            "No commit can finish on the primary. The disk of its binary log is full, a huge transaction is being written"
                    + " to that log, or semi-synchronous replication waits for a replica.",
            "Checks are allowed again with the next commit. `SHOW PROCESSLIST` and the primary's error log have the"
                    + " cause. If the disk is full, enlarge it, or delete files other than the binary logs."),
    HOP_UNMEASURABLE(
            "The replica's GTIDs cannot be compared with its primary's, so freno needs the binlog coordinates of each"
                    + " server in between.",
            "Let freno log in to the replica's source and read the replication status there, and switch"
                    + " `log_replica_updates` on at that source. Until then, jobs can continue without this replica:"
                    + " `freno skip-host`."),
    PRIMARY_RESET(
            "The primary no longer has some transactions that it has sent to the replica, as after"
                    + " `RESET BINARY LOGS AND GTIDS` or a restore on the primary.",
            "If the primary's binary log was reset on purpose, finish the reset on the replicas. If the"
                    + " primary was restored from a backup, rebuild the replicas. If freno reaches the wrong"
                    + " server at the primary's address, set `Primary`."),
    STARTING_OR_STOPPING(
            "The server is starting or shutting down.",
            "Wait until the server is running again. If jobs can do without it, leave it out with"
                    + " `freno skip-host`."),
    STANDBY_MISSING(
            "A standby that was connected to the primary is no longer connected.",
            "Start the standby, or look for the reason in its log. Until it is back, jobs can continue without it:"
                    + " `freno skip-host`. If it has been retired, renamed or promoted, run `freno forget-host`."),
    STANDBY_OF_SLOT_MISSING(
            "The primary has a physical replication slot that freno has never seen in use, so a standby may be cut"
                    + " off.",
            "Start the slot's standby, or look for the reason in its log. Until it is back, jobs can continue"
                    + " without it: `freno skip-host`. If the standby is gone for good, run `freno forget-host`. Unless"
                    + " Patroni manages the slot, also drop it, which frees the disk space:"
                    + " `select pg_drop_replication_slot('…')`."),
    SUBSCRIBER_DOWN(
            "A logical subscriber is not connected to its replication slot.",
            "Start the subscriber, enable its subscription, or look for a conflict in its log. Until it is back, jobs"
                    + " can continue without it, at the risk of losing the slot: `freno skip-host`. If the subscriber is gone"
                    + " for good, drop its slot on the primary: `select pg_drop_replication_slot('…')`."),
    SUBSCRIBER_SLOT_MISSING(
            "The replication slot of a logical subscriber does not exist, for example after a failover.",
            "Create the subscription again, or correct or remove the slot's name in `--subscriber` or"
                    + " `SubscriberSlots`. Until then, jobs can continue without it: `freno skip-host`. If freno has found"
                    + " the subscription by itself, and it is gone for good, run `freno forget-host`."),
    SUBSCRIBER_SLOT_LOST(
            "The primary has invalidated the replication slot of a logical subscriber.",
            "Create the subscription again, with a new copy of its tables. Until then, jobs can continue without it:"
                    + " `freno skip-host`."),
    AURORA_READER(
            "The address leads to an Aurora reader, through which freno cannot measure the other readers.",
            "Give freno the cluster endpoint, which always leads to the writer. During a failover, wait until that"
                    + " endpoint has moved."),
    AURORA_READER_STALE(
            "An Aurora reader does not report its lag. It may be restarting, or may have been renamed or deleted.",
            "Wait until the reader has restarted. Until then, jobs can continue without it: `freno skip-host`. If it has"
                    + " been renamed or deleted, run `freno forget-host`."),
    SLOT_UNREAD(
            "A replication slot retains WAL that no consumer reads.",
            "Restart the slot's consumer. If the consumer is gone for good, drop the slot, which frees"
                    + " the disk space: `select pg_drop_replication_slot('…')`."),
    ARCHIVE_FAILS(
            "The server cannot archive its WAL, so WAL files fill the disk.",
            "The server's log has the error of `archive_command`."),
    NODE_LACKS_CPU(
            "The freno node lacks CPU, so its probes are too late to prove that the store is healthy.",
            "Give the freno node more CPU: raise its CPU limit, or move other processes off its machine. The database"
                    + " servers may be healthy.");

    private final String description;
    private final String remedy;

    KnownProblem(String description, String remedy) {
        this.description = description;
        this.remedy = remedy;
    }

    /** Returns a description of the problem. Commands and names are in backticks, as in the {@link #remedy}. */
    public String description() {
        return description;
    }

    /** Returns the description as a plain-text clause: without the initial capital, the final period and backticks. */
    public String descriptionAsClause() {
        return (Character.toLowerCase(description.charAt(0)) + description.substring(1, description.length() - 1))
                .replace('`', '\'');
    }

    /** Returns instructions with which an operator can fix the problem. */
    public String remedy() {
        return remedy;
    }
}
