package dev.freno.change.session;

import dev.freno.change.sql.MySqlSessionList;
import dev.freno.change.sql.Sql;
import dev.freno.change.sql.SqlCall;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** A job's session on MySQL or MariaDB. Its statements are cancelled with {@code KILL QUERY}. */
final class MySqlSession extends DatabaseSession {
    /**
     * The {@code wait_timeout} on MySQL, which has no timeout for idle transactions. A job that waits longer for its
     * replicas reconnects.
     */
    private static final Duration IDLE_SESSION_TIMEOUT = Duration.ofMinutes(2);

    /** MySQL ends a lock wait up to this long after the lock timeout. The statement timeout must not come first. */
    private static final Duration LOCK_CHECK_INTERVAL = Duration.ofSeconds(1);

    private static final int NOT_OWNER = 1095;
    private static final int MAX_KILL_ATTEMPTS = 2_000;

    private final MySqlSessionKind.Driver driver;
    private final boolean isMariaDb;

    /** Null behind a proxy such as ProxySQL, where {@code KILL QUERY} could cancel another client's statement. */
    private final MySqlSessionKind.@Nullable KillTarget target;

    /** Null behind a proxy, where a named lock would stay on a pooled connection. */
    private final @Nullable WorkSignal workSignal;

    /** Shows {@code freno jobs stop} that a session behind a proxy is not the job's own; empty for a direct connection. */
    private final String marker;

    private volatile String defaultDatabase;

    /** The timeouts that were last sent, which the server keeps across transactions. */
    private volatile Timeouts.@Nullable OfTransaction currentTimeouts;

    MySqlSession(Connection connection, Settings settings, MySqlSessionKind.Driver driver) throws SQLException {
        super(connection, settings);
        this.driver = driver;
        this.isMariaDb = MySqlSessionKind.isMariaDb(connection);
        this.target = driver.identify(connection);
        this.workSignal = target == null ? null : new WorkSignal(connection);
        this.marker = target == null ? newPoolerMarker() : "";
        this.defaultDatabase = Objects.requireNonNullElse(connection.getCatalog(), "");
    }

    @Override
    void sendTimeouts(Timeouts.OfTransaction timeouts) throws SQLException {
        if (!timeouts.equals(currentTimeouts)) {
            long lockSeconds = Objects.requireNonNullElse(timeouts.lock(), Timeouts.SEARCH_TIMEOUT)
                    .toSeconds();
            Sql.execute(
                    this,
                    "SET innodb_lock_wait_timeout = " + lockSeconds + ", lock_wait_timeout = " + lockSeconds + ", "
                            + assignStatementAndIdleTimeouts(timeouts.statement()));
            currentTimeouts = timeouts;
        }
        if (workSignal != null) {
            workSignal.showWorking();
        }
    }

    private String assignStatementAndIdleTimeouts(Duration statementTimeout) {
        if (isMariaDb) {
            // MariaDB before 10.3 lacks idle_transaction_timeout, so a versioned SQL comment sets it.
            return "max_statement_time = " + statementTimeout.toMillis() / 1e3
                    + " /*M!100300 , idle_transaction_timeout = " + Timeouts.IDLE_TRANSACTION_TIMEOUT.toSeconds()
                    + " */";
        }
        return "wait_timeout = " + IDLE_SESSION_TIMEOUT.toSeconds() + ", max_execution_time = "
                + statementTimeout.plus(LOCK_CHECK_INTERVAL).toMillis();
    }

    /** MySQL's {@code max_execution_time} only applies to {@code SELECT}. */
    @Override
    @Nullable Duration unenforcedTimeout() {
        Timeouts.OfTransaction timeouts = currentTimeouts;
        return isMariaDb || target == null || timeouts == null
                ? null
                : timeouts.statement().plus(LOCK_CHECK_INTERVAL);
    }

    @Override
    protected String markStatement(String sql) {
        return marker + super.markStatement(sql);
    }

    @Override
    protected <T> T runStatement(String sql, Statement statement, SqlCall<T> execution) throws SQLException {
        T result = super.runStatement(sql, statement, execution);
        if (sql.regionMatches(true, 0, "USE", 0, "USE".length())) {
            defaultDatabase = Objects.requireNonNullElse(getCatalog(), "");
        }
        return result;
    }

    /** Returns the database to which the names in the session's statements refer. Thread-safe. */
    String defaultDatabase() {
        return defaultDatabase;
    }

    @Override
    void sendCancellation(Connection side) throws SQLException {
        if (target == null || !target.isValidOn().run(side)) {
            return;
        }
        // During each call of a stored function, the session belongs to the function's definer.
        for (int attempt = 1; ; attempt++) {
            try {
                Sql.execute(side, "KILL QUERY " + target.number());
                return;
            } catch (SQLException refused) {
                if (refused.getErrorCode() != NOT_OWNER || attempt == MAX_KILL_ATTEMPTS) {
                    throw refused;
                }
            }
        }
    }

    @Override
    void closeSocket() throws IOException, SQLException {
        driver.closeSocket(this);
    }

    @Override
    public boolean waitsForMigration(Connection side) throws SQLException {
        if (target == null) {
            return false;
        }
        String id = Long.toString(target.number());
        return MySqlSessionList.readSessions(sql -> Sql.queryRows(side, sql)).stream()
                .anyMatch(session -> id.equals(session.id()) && session.state().startsWith("Waiting for"));
    }

    @Override
    public boolean isBehindPooler() {
        return target == null;
    }

    @Override
    public boolean canBeCancelled() {
        return target != null;
    }

    /** Does nothing, because each switch of auto-commit would take a round trip. */
    @Override
    public void prepareSingleQuery() {}

    @Override
    public void showWaiting() {
        if (workSignal != null) {
            workSignal.showWaiting();
        }
    }

    @Override
    public int countOtherWorkers() {
        return workSignal == null ? 0 : workSignal.countOtherWorkers();
    }

    /** MariaDB's process list shows the job's comment only while a statement runs. */
    @Override
    public void appearInProcessList() throws SQLException {
        executeBriefly("DO SLEEP(0.04)");
    }
}
