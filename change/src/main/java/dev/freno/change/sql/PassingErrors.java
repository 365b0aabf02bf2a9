package dev.freno.change.sql;

import java.sql.SQLException;
import java.sql.SQLNonTransientConnectionException;
import java.sql.SQLNonTransientException;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * The list of errors that a new connection, a pause or a smaller chunk can cure. Lock conflicts and timeouts are listed
 * in {@link SqlFailure}. An error that is in neither list ends the job.
 */
final class PassingErrors {
    /** Class 08 is a lost or refused connection, 40 a rolled-back transaction, and 57 a shutdown or an ended session. */
    private static final Set<String> CLASSES = Set.of("08", "40", "57");

    private static final Set<String> STATES = Set.of(
            "25006", // read_only_sql_transaction, as during a failover
            "25P02", // in_failed_sql_transaction
            "25P03", // idle_in_transaction_session_timeout
            "25P04", // transaction_timeout
            "26000", // invalid_sql_statement_name: a pooler has changed the server connection
            "53000", // insufficient_resources; not 53100, because the job must not use up the rest of a full disk
            "53200", // out_of_memory, also for too many locks
            "53300", // too_many_connections
            "53400", // configuration_limit_exceeded, such as temp_file_limit
            "54000", // program_limit_exceeded, by a large chunk
            "54001", // statement_too_complex, with the many keys of a large chunk
            "55006", // object_in_use
            "58000", // system_error, with which PgCat reports its own errors, such as an exhausted pool
            "58030", // io_error, as during a failover of network storage
            "72000"); // snapshot_too_old

    /** The codes of MySQL and MariaDB that have a general SQLSTATE, mostly HY000. */
    private static final Set<Integer> CODES_IN_MYSQL = Set.of(
            1028, // ER_FILSORT_ABORT, after KILL QUERY
            1036, // ER_OPEN_AS_READONLY, with innodb_read_only
            1037, // ER_OUTOFMEMORY
            1038, // ER_OUT_OF_SORTMEMORY
            1041, // ER_OUT_OF_RESOURCES
            1105, // ER_UNKNOWN_ERROR, with which Aurora aborts a transaction for a patch or for scaling
            1135, // ER_CANT_CREATE_THREAD
            1180, // ER_ERROR_DURING_COMMIT, such as a Galera conflict or a write set that is too large
            1197, // ER_TRANS_CACHE_FULL: the chunk exceeds max_binlog_cache_size
            1206, // ER_LOCK_TABLE_FULL
            1290, // ER_OPTION_PREVENTS_STATEMENT, with read_only
            1412, // ER_TABLE_DEF_CHANGED
            1615, // ER_NEED_REPREPARE
            1637, // ER_TOO_MANY_CONCURRENT_TRXS
            1689, // ER_LOCK_ABORTED, for a pending ALTER TABLE
            1836, // ER_READ_ONLY_MODE
            2002, // CR_CONNECTION_ERROR; a proxy passes on this client error and the next three
            2003, // CR_CONN_HOST_ERROR
            2006, // CR_SERVER_GONE_ERROR
            2013, // CR_SERVER_LOST
            3032, // ER_SERVER_OFFLINE_MODE
            3058, // ER_USER_LOCK_DEADLOCK
            3100, // ER_RUN_HOOK_ERROR: a member of group replication has lost its group, or the chunk is too large
            3101, // ER_TRANSACTION_ROLLBACK_DURING_COMMIT, a conflict in group replication
            3169, // ER_SESSION_WAS_KILLED
            3572, // ER_LOCK_NOWAIT
            4031, // ER_CLIENT_INTERACTION_TIMEOUT
            9001, // ProxySQL has reached no server of the hostgroup
            9002); // ProxySQL's query has timed out or lost its server

    /**
     * PostgreSQL's {@code protocol_violation}. PgBouncer reports each of its errors with this state, and so does
     * PostgreSQL for a statement with a placeholder such as {@code $1}.
     */
    private static final String PROTOCOL_VIOLATION = "08P01";

    private static final String INTERNAL_ERROR = "XX000";

    /** The internal errors of a race with a migration, which are never translated, and those of a proxy that disconnects. */
    private static final Pattern PASSING_INTERNAL_ERROR =
            Pattern.compile("tuple concurrently|cache lookup failed|could not open relation with OID|^FATAL:");

    /** PostgreSQL's {@code object_not_in_prerequisite_state}, which is mostly permanent, like a missing replica identity. */
    private static final String WRONG_STATE = "55000";

    /** A login to a database with {@code ALLOW_CONNECTIONS false}, or a statement on a standby during a failover. */
    private static final Pattern PASSING_WRONG_STATE = Pattern.compile("\\bFATAL\\b|recovery is in progress");

    private PassingErrors() {}

    static boolean includes(SQLException error) {
        String state = error.getSQLState();
        String message = String.valueOf(error.getMessage());
        // MySQL reports the limit of an account with the SQLSTATE of a syntax error.
        if (SqlFailure.CONNECTION_LIMIT_IN_MYSQL.contains(error.getErrorCode())) {
            return true;
        }
        if (error instanceof SQLNonTransientException && !(error instanceof SQLNonTransientConnectionException)) {
            return false;
        }
        if (state == null || state.length() < 2) {
            // No server has rejected the statement: a pool has no free connection, or the connection is closed.
            return true;
        }
        return switch (state) {
            case PROTOCOL_VIOLATION -> !message.contains("bind message supplies");
            case INTERNAL_ERROR -> PASSING_INTERNAL_ERROR.matcher(message).find();
            case WRONG_STATE -> PASSING_WRONG_STATE.matcher(message).find();
            default ->
                CLASSES.contains(state.substring(0, 2))
                        || STATES.contains(state)
                        || CODES_IN_MYSQL.contains(error.getErrorCode());
        };
    }
}
