package dev.freno.cli.login;

/** What an account must be allowed so that freno can watch a database. {@link Database#grant} writes the statement. */
public enum Right {
    /** To list the replicas of a primary with their addresses, and to read how far each one is. */
    LIST_REPLICAS,
    /** To count the sessions of other accounts. */
    SEE_SESSIONS,
    /** To read the binlog position and the replication status. */
    READ_POSITION
}
