package dev.freno.server.stores.postgresql;

import dev.freno.server.net.SqlConnection;
import dev.freno.server.topology.ServerStatus;
import dev.freno.server.topology.ServerStatus.Timeline;
import dev.freno.server.topology.WritePosition;
import java.sql.SQLException;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Reads the state of an Aurora PostgreSQL instance. Readers share the writer's storage, and lag only in their cache.
 * They reject most WAL position functions, and so does a writer without logical replication.
 */
final class AuroraStatusReader {
    /** Reads an Aurora instance's lag in seconds, which is 0 on the writer. */
    static final String LAG = "select case when pg_is_in_recovery() then replica_lag_in_msec / 1000.0 else 0 end"
            + " from aurora_replica_status() where server_id = aurora_db_instance_identifier()";

    private static final String IDENTITY = "select aurora_db_instance_identifier(), pg_is_in_recovery()";

    /**
     * The SQL states with which Aurora rejects WAL functions: not supported, undefined function, and wrong object
     * state.
     */
    private static final Set<String> UNSUPPORTED_SQL_STATES = Set.of("0A000", "42883", "55000");

    private AuroraStatusReader() {}

    /** Returns whether an error is one that Aurora raises for WAL functions. */
    static boolean isAuroraError(SQLException refusal) {
        return UNSUPPORTED_SQL_STATES.contains(String.valueOf(refusal.getSQLState()));
    }

    static ServerStatus readStatus(SqlConnection connection, ReadOnlyDetector readOnlyDetector) throws SQLException {
        @Nullable Object[] identity = connection.query(IDENTITY).rows().getFirst();
        boolean isWriter = "f".equals(identity[1]);
        ReadOnlyDetector.ReadOnlyState readOnlyState =
                isWriter ? readOnlyDetector.currentState() : new ReadOnlyDetector.ReadOnlyState(false, null);
        return new ServerStatus(
                String.valueOf(identity[0]),
                List.of(),
                null,
                true,
                readOnlyState.toExplanation(),
                null,
                new Timeline(isWriter, 0, "aurora"),
                isWriter ? new WritePosition(null, readOnlyState.isReadOnly()) : null,
                null);
    }
}
