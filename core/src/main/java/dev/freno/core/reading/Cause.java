package dev.freno.core.reading;

/** A diagnosed problem of a database server, with the remedy that freno shows wherever it reports the problem. */
public enum Cause {
    UNKNOWN_NAME(
            "Nobody knows the name of the host.",
            "Correct the name in `Primary` or where the store's hosts come from, or add it to the DNS."),
    NO_CONNECTION_LEFT(
            "All connections that the server or the account may have are in use.",
            "End sessions that nobody needs, or raise `max_connections`. freno needs one for each server."),
    TLS_DEMANDED(
            "The server takes only encrypted connections.",
            "Set `\"TLS\": {\"Mode\": \"verify-full\"}`, or `required` if you cannot check certificates."),
    BAD_CERTIFICATE(
            "The certificate of the server has expired, is for another name, or comes from an authority that `TLS.CA` does not have.",
            "Renew it on the server, or correct `TLS.CA` or the name of the host."),
    WRONG_PASSWORD(
            "The account does not exist, has another password, or may not log in from this machine.",
            "Correct `User` and `Password`, then run `sudo freno config reload`. A password in `/etc/default/freno` needs a restart of"
                    + " the node."),
    NOT_LET_IN_PLAIN(
            "`pg_hba.conf` has no line that lets freno in without TLS.",
            "If it has one with `hostssl`, or if you cannot edit it, set `\"TLS\": {\"Mode\": \"verify-full\"}`."
                    + " Otherwise, add one for freno's account, database and address, and run"
                    + " `select pg_reload_conf()`."),
    NOT_LET_IN(
            "`pg_hba.conf` has no line for freno.",
            "Add one for its account, database and address, and run `select pg_reload_conf()`."),
    ACCOUNT_LOCKED(
            "The account is locked, perhaps after too many wrong passwords.",
            "If freno has a wrong password, correct that first. Then run `alter user … account unlock`."),
    PASSWORD_EXPIRED("The password has expired.", "Set it again with `alter user`, or add `password expire never`."),
    RIGHT_MISSING(
            "The account lacks a right, or has it only by a role that is not active.",
            "Grant the right that the text names. For a role, run `set default role all to` the account, or,"
                    + " on MariaDB, `set default role ROLE for` it."),
    UNWATCHABLE_REPLICA(
            "`freno serve --database` cannot list a replica, find its address, or log in there.",
            "Run the `GRANT`, or do what else the reason names. freno tries again within ten seconds. If jobs can do"
                    + " without this replica: `freno skip-host`."),
    NO_SUCH_DATABASE("The server has no such database.", "Correct `Database`, or create it."),
    OFFLINE_MODE(
            "The server is in offline mode, in which only administrators can log in.",
            "When its work is done, run `set global offline_mode = off`."),
    APPLIER_STOPPED(
            "The replica has stopped to receive or to apply changes, so that it falls further behind.",
            "`show replica status` on the replica has the error. After a fix, run `start replica`, unless the server"
                    + " has been promoted. Until then, jobs can go on without it: `freno skip-host`."),
    SAME_ID(
            "The replica has the `server_uuid` or `server_id` of another server, as copied disks have.",
            "Delete `auto.cnf` in its data directory, or give it a `server_id` of its own. Then restart it."),
    LOG_GONE(
            "The primary cannot send the replica the binary log that it needs, mostly because that is deleted.",
            "If `show replica status` confirms that, set the replica up again from a copy. Until then, jobs can go on"
                    + " without it: `freno skip-host`."),
    APPLIER_WAITS(
            "A session on the replica has a lock for which the changes of the primary wait.",
            "Look for a backup or a long transaction in `show processlist` on the replica. Wait for it, or end it with"
                    + " `kill`."),
    DELAYED(
            "The replica stays behind on purpose.",
            "Leave it out: at once with `freno skip-host`, and for good with `IgnoreHosts`."),
    REPLAY_PAUSED(
            "The standby has stopped to replay the log.",
            "If its log says that a setting is too low, raise that and restart it. Otherwise, run `select pg_wal_replay_resume()` there."),
    NOT_RECEIVING(
            "The standby receives nothing from its primary.",
            "Its log has the reason, such as a wrong `primary_conninfo` or a part of the log that is gone."),
    OTHER_CLUSTER(
            "The standby has another system identifier than the primary, as after `pg_upgrade` or `initdb` there.",
            "Set it up again from the primary, with `pg_basebackup`, or remove it from the configuration."),
    REPLAY_WAITS(
            "A query on the standby holds up its replay.",
            "End it with `select pg_terminate_backend(PID)`, or wait for it."),
    OLD_TIMELINE(
            "The standby is on an older timeline than its primary, as after a failover or a point-in-time recovery.",
            "If this lasts longer than some seconds, see the standby's log. A standby that has passed the point"
                    + " at which the timelines forked needs `pg_rewind` or a new `pg_basebackup`. Until then, jobs can go on"
                    + " without it: `freno skip-host`."),
    REPLACED(
            "The server does not replicate from the primary, like an old primary after a failover,"
                    + " or a replica during a restore.",
            "Until it is a replica again, jobs can go on without it: `freno skip-host`. But if your"
                    + " applications write to this server, skip the other one."),
    TWO_POSSIBLE_PRIMARIES(
            "Either of the two servers that the text names may be the primary.",
            "Find out which one your applications write to, and leave the other one out with `freno skip-host`. If"
                    + " checks are still refused, or if this is to stay, set `Primary` to the right one."),
    PRIMARY_CHANGED(
            "The replica has just got another primary, or has just started to replicate.",
            "Wait some seconds, until freno has measured its lag again."),
    ELSEWHERE(
            "The address by which a replica knows its primary leads freno to another server.",
            "Set `Primary` to the address at which freno reaches the primary."),
    SLOT_UNREAD(
            "Nobody reads the changes that a replication slot keeps.",
            "Start its consumer again. If that is gone for good, drop the slot, which frees the disk: `select pg_drop_replication_slot('…')`."),
    ARCHIVE_FAILS(
            "The server cannot archive its log, which fills the disk.",
            "The log of the server has the error of `archive_command`.");

    private final String sentence;
    private final String remedy;

    Cause(String sentence, String remedy) {
        this.sentence = sentence;
        this.remedy = remedy;
    }

    /** Returns a description of the problem. Commands and names are in backticks, as in the {@link #remedy}. */
    public String sentence() {
        return sentence;
    }

    /** Returns the description as a plain-text clause: without the initial capital, the final period and backticks. */
    public String clause() {
        return (Character.toLowerCase(sentence.charAt(0)) + sentence.substring(1, sentence.length() - 1))
                .replace('`', '\'');
    }

    /** Returns instructions with which an operator can fix the problem. */
    public String remedy() {
        return remedy;
    }
}
