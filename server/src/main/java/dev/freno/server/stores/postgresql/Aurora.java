package dev.freno.server.stores.postgresql;

import dev.freno.server.net.SqlConnection;
import dev.freno.server.stores.topology.LatestWrite;
import dev.freno.server.stores.topology.ServerState;
import dev.freno.server.stores.topology.ServerState.Term;
import java.sql.SQLException;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * An instance of Amazon Aurora PostgreSQL. Its readers share the storage of the writer, and are behind only in what
 * they have in memory. They refuse most functions that report a place in the log, and so does a writer without logical
 * replication.
 */
final class Aurora {
    /** How many seconds it is behind. */
    static final String LAG = "select case when pg_is_in_recovery() then replica_lag_in_msec / 1000.0 else 0 end"
            + " from aurora_replica_status() where server_id = aurora_db_instance_identifier()";

    private static final String IDENTITY = "select aurora_db_instance_identifier(), pg_is_in_recovery()";

    /** Not supported, no such function, not in this state: servers refuse in several ways what they do not have. */
    private static final Set<String> REFUSALS = Set.of("0A000", "42883", "55000");

    private Aurora() {}

    /** Whether a server may be one, because it refuses a question in this way. */
    static boolean mayBe(SQLException refusal) {
        return REFUSALS.contains(String.valueOf(refusal.getSQLState()));
    }

    static ServerState state(SqlConnection connection, JobWrites writes) throws SQLException {
        @Nullable Object[] identity = connection.query(IDENTITY).rows().getFirst();
        boolean isWriter = "f".equals(identity[1]);
        JobWrites.State jobs = isWriter ? writes.state() : new JobWrites.State(false, null);
        return new ServerState(
                String.valueOf(identity[0]),
                List.of(),
                null,
                true,
                jobs.why(),
                null,
                new Term(isWriter, 0, "aurora"),
                isWriter ? new LatestWrite(null, jobs.isReadOnly()) : null,
                null);
    }
}
