package dev.freno.cli.change;

import dev.freno.cli.login.Database;
import dev.freno.cli.login.DatabaseUrl;
import dev.freno.client.change.sql.Sessions;
import dev.freno.client.change.sql.Sql;
import dev.freno.client.change.sql.SqlFailure;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The sessions of a job: those of its user, which give way to others. A chunk that takes too long is ended by the
 * server. The next one gets twice the time, since it may have to read past millions of deleted rows; when chunks
 * succeed again, that ends. For the thread of the job, but for the transactions that only read.
 */
final class JobSessions implements Sessions, AutoCloseable {
    private static final int MOST_DOUBLINGS = 7;

    /** After so many chunks, statements may take half as long. */
    private static final int CHUNKS_PER_HALVING = 100;

    /** How long the server may look for the rows of a job. */
    private static final Duration SEARCH = Duration.ofHours(1);

    /** MySQL goes on to count even if the job is gone. */
    private static final Duration COUNT = Duration.ofMinutes(1);

    /** A commit can take long. */
    private static final Duration SILENCE = Duration.ofMinutes(2);

    /**
     * How long a transaction may be left alone by a job that was suspended, or whose machine is gone. Others wait for
     * its rows.
     */
    private static final Duration LEFT_ALONE = Duration.ofSeconds(10);

    /**
     * MySQL has no such limit for transactions, only one for sessions. A job that is held for longer connects again.
     */
    private static final Duration LEFT_ALONE_BY_MYSQL = Duration.ofMinutes(2);

    private final Database database;
    private final Change.Pace pace;
    private @Nullable StatementLimit limit;

    /** The limit of the job's own session, which MySQL and MariaDB remember. */
    private @Nullable Limited limited;

    private int doublings;
    private int chunks;

    private record Limited(Connection connection, Duration statement) {}

    JobSessions(Database database, Change.Pace pace) {
        this.database = database;
        this.pace = pace;
    }

    @Override
    public Connection open() throws SQLException {
        return database.connect();
    }

    /** Gives way to others, and does not wait forever for a server that is gone. */
    @Override
    public void begin(Connection connection, Purpose purpose) throws SQLException {
        Duration statement =
                switch (purpose) {
                    case CHANGE -> pace.statement().multipliedBy(1L << doublings);
                    case SEARCH -> SEARCH;
                    case COUNT -> COUNT;
                };
        Duration longest = statement.plus(pace.lock());
        Limited its = new Limited(connection, statement);
        if (database.url().kind() == DatabaseUrl.Kind.POSTGRESQL) {
            // Only for the transaction: behind a pooler, others get the session next. Keys are read as texts, and a
            // role can have fewer digits.
            Sql.text(
                    connection,
                    "SELECT set_config('lock_timeout', ?, true), set_config('statement_timeout', ?, true),"
                            + " set_config('idle_in_transaction_session_timeout', ?, true),"
                            + " set_config('extra_float_digits', '3', true)",
                    Long.toString(Math.max(1, pace.lock().toMillis())),
                    Long.toString(longest.toMillis()),
                    Long.toString(LEFT_ALONE.toMillis()));
        } else if (!its.equals(limited)) {
            limitMySql(connection, statement);
            if (purpose != Purpose.COUNT) {
                limited = its;
                watch(connection, longest);
            }
        }
        connection.setNetworkTimeout(
                Runnable::run, Math.toIntExact(SILENCE.plus(longest).toMillis()));
    }

    private void limitMySql(Connection connection, Duration statement) throws SQLException {
        long lock = Math.max(1, pace.lock().plusMillis(999).toSeconds()); // MariaDB takes 0 for not at all
        Sql.execute(connection, "SET innodb_lock_wait_timeout = " + lock + ", lock_wait_timeout = " + lock);
        if (!Database.isMariaDb(connection)) {
            Sql.execute(
                    connection,
                    "SET wait_timeout = " + LEFT_ALONE_BY_MYSQL.toSeconds() + ", max_execution_time = "
                            + statement.toMillis());
            return;
        }
        if (!Database.value(connection, "SHOW VARIABLES LIKE 'idle_transaction_timeout'")
                .isEmpty()) { // since 10.3
            Sql.execute(connection, "SET idle_transaction_timeout = " + LEFT_ALONE.toSeconds());
        }
        Sql.execute(connection, "SET max_statement_time = " + (lock + statement.toMillis() / 1e3));
    }

    private void watch(Connection connection, Duration longest) throws SQLException {
        if (!Database.isMariaDb(connection)) {
            limit = limit == null ? new StatementLimit(database) : limit;
            limit.watch(connection, longest);
        }
    }

    /** Why a job may have found no rows in a table, as a sentence. */
    Optional<String> hiddenRows(String table) throws SQLException {
        try (Connection connection = open()) {
            return Optional.of(database.hiddenRows(connection, table)).filter(why -> !why.isEmpty());
        }
    }

    void succeeded() {
        if (doublings > 0 && ++chunks % CHUNKS_PER_HALVING == 0) {
            doublings--;
        }
    }

    void failed(SqlFailure failure) {
        if (failure.kind() == SqlFailure.Kind.SLOW && doublings < MOST_DOUBLINGS) {
            doublings++;
        }
    }

    @Override
    public void close() {
        if (limit != null) {
            limit.close();
        }
    }
}
