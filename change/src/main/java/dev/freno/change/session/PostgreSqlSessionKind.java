package dev.freno.change.session;

import dev.freno.change.session.TransactionRunner.TransactionBody;
import dev.freno.change.sql.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;

/** PostgreSQL, directly or behind a pooler. Immutable. */
public final class PostgreSqlSessionKind extends SessionKind {
    /** The SQLSTATE after {@code pg_terminate_backend}, but also after a shutdown. */
    private static final String ADMIN_SHUTDOWN = "57P01";

    private final String applicationName;
    private final TransactionBody<String> directCondition;

    /** @param directCondition asks the driver for an SQL condition that is false if a connection leads through a pooler */
    public PostgreSqlSessionKind(String applicationName, TransactionBody<String> directCondition) {
        this.applicationName = applicationName;
        this.directCondition = directCondition;
    }

    @Override
    DatabaseSession createSession(Connection connection, DatabaseSession.Settings settings) throws SQLException {
        return new PostgreSqlSession(connection, settings, applicationName, directCondition.run(connection));
    }

    @Override
    Duration roundLockTimeout(Duration wanted) {
        return Duration.ofMillis(Math.max(1, wanted.toMillis()));
    }

    @Override
    boolean mayBeKill(SQLException error) {
        return ADMIN_SHUTDOWN.equals(error.getSQLState());
    }

    @Override
    boolean needsCountOfKills() {
        return false;
    }

    @Override
    KilledSessionDetector.ServerState readServerState(Connection connection, LongSupplier clock) throws SQLException {
        Map<String, String> row = Sql.queryRows(
                        connection,
                        "SELECT extract(epoch FROM pg_postmaster_start_time()) AS started,"
                                + " current_setting('transaction_read_only') AS read_only")
                .get(0);
        return new KilledSessionDetector.ServerState(
                row.getOrDefault("started", ""), "on".equals(row.get("read_only")), 0, 0);
    }

    @Override
    public boolean hasRowLevelSecurity() {
        return true;
    }

    @Override
    public boolean namesJobSessions() {
        return true;
    }

    @Override
    public String readCurrentSchema(Connection connection) throws SQLException {
        return Sql.queryString(connection, "SELECT current_schema()");
    }

    /** Begins a transaction without a snapshot, to which a pooler assigns a backend. */
    @Override
    public void reserveBackend(Connection side) throws SQLException {
        side.setAutoCommit(false);
        // Only the role that has logged in may see and cancel its other sessions.
        Sql.execute(side, "SET LOCAL ROLE NONE");
    }

    @Override
    public List<OpenTransaction> findBlockersOfMigrations(Connection side, List<OpenTransaction> transactions)
            throws SQLException {
        // Otherwise pg_stat_activity would stay the same for as long as the backend is reserved.
        Sql.queryString(side, "SELECT pg_stat_clear_snapshot()");
        List<OpenTransaction> blocking = new ArrayList<>();
        for (OpenTransaction transaction : transactions) {
            if (((PostgreSqlSession) transaction.session()).blocksMigration(side)) {
                blocking.add(transaction);
            }
        }
        return blocking;
    }

    @Override
    public String describeWaitingCommit(Connection side) throws SQLException {
        String standbys = Sql.queryString(
                side,
                "SELECT current_setting('synchronous_standby_names') FROM pg_stat_activity WHERE wait_event = 'SyncRep'"
                        + " AND usename = session_user AND datname = current_database() LIMIT 1");
        return standbys.isEmpty()
                ? ""
                : "the commit waits for a synchronous standby: synchronous_standby_names is '" + standbys + "'";
    }
}
