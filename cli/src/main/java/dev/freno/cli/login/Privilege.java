package dev.freno.cli.login;

/** The privileges that freno needs to watch a database. {@link Database#grantStatement} builds the {@code GRANT} for each. */
public enum Privilege {
    /** The privileges to list a primary's replicas with their addresses, and to read their replication positions. */
    LIST_REPLICAS,
    /** The privilege to see the sessions of other accounts: {@code PROCESS} or {@code pg_monitor}. */
    SEE_SESSIONS,
    /** The privilege to read the binlog position and the replication status. */
    READ_POSITION
}
