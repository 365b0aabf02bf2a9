package dev.freno.change.script;

import dev.freno.change.checkpoint.UserVariableStore;
import dev.freno.change.session.JobConnectionFactory;
import dev.freno.change.session.JobConnectionFactory.TransactionPurpose;
import dev.freno.change.session.TransactionRunner;
import dev.freno.change.sql.JobStoppedException;
import dev.freno.change.syntax.TableSource;
import dev.freno.change.table.Dialect;
import dev.freno.change.task.ParsedJob;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The rows of {@code freno_jobs} in which one run of a script keeps its time and its user variables. The time is saved under
 * the name of the first job, so it stays valid if the user corrects a later statement. Not thread-safe.
 */
final class SavedValues {
    private static final String TIME_SUFFIX = " time";

    /** A row, with the database that a {@code USE} may have selected for its job. */
    private record Row(String database, String name) {}

    /** The row of the time, with the settings of the first job, which decide which {@code freno_jobs} has that row. */
    private record TimeRow(String name, SessionSettings settings, JobConnectionFactory sessions) {}

    private final boolean isWritable;
    private final Consumer<String> notices;
    private final List<Row> variables = new ArrayList<>();
    private @Nullable TimeRow time;

    SavedValues(boolean isWritable, Consumer<String> notices) {
        this.isWritable = isWritable;
        this.notices = notices;
    }

    /** Returns the time of a stopped run; null if there is none. */
    @Nullable FixedTime readTime(String firstJob, JobConnectionFactory withSettings) throws SQLException {
        try (Connection connection = open(withSettings)) {
            List<String> values = Dialect.of(connection).hasTable(connection, "freno_jobs")
                    ? UserVariableStore.read(connection, firstJob + TIME_SUFFIX)
                    : null;
            return values == null ? null : FixedTime.parse(values.get(0));
        }
    }

    /**
     * Saves the time, unless a concurrent run has saved its own. Two runs that share the chunks of a script must use one time.
     * The row's second value is the moment of saving, because a run can save its time long after it has read the clock.
     *
     * @param commandStartNanos a time that was saved since then is that of a concurrent run
     * @return the time to use
     */
    FixedTime writeTime(
            String firstJob,
            ParsedJob task,
            FixedTime value,
            long commandStartNanos,
            SessionSettings settings,
            JobConnectionFactory sessions)
            throws SQLException {
        if (!isWritable) {
            return value;
        }
        String name = firstJob + TIME_SUFFIX;
        try (Connection connection = open(settings.applyTo(sessions))) {
            // Measured before the query, so that latency cannot make a stopped run look like a concurrent one.
            long commandAgeMicros = TimeUnit.NANOSECONDS.toMicros(System.nanoTime() - commandStartNanos);
            long nowMicros = Dialect.of(connection).readNowMicros(connection);
            List<String> values = List.of(String.valueOf(value.micros()), String.valueOf(nowMicros));
            String table = findTable(connection, task);
            List<String> stored = UserVariableStore.write(connection, name, table, values, false, notices);
            if (stored != null
                    && !stored.get(0).equals(values.get(0))
                    && !wasSavedSince(connection, stored, nowMicros - commandAgeMicros)) {
                UserVariableStore.discardIfUnchanged(connection, name, stored);
                stored = UserVariableStore.write(connection, name, table, values, false, notices);
            }
            if (stored == null) {
                return value;
            }
            time = new TimeRow(name, settings, sessions);
            return FixedTime.parse(stored.get(0));
        }
    }

    /** A moment in the future is that of a stopped run, from before the server's clock was set back. */
    private static boolean wasSavedSince(Connection connection, List<String> stored, long micros) throws SQLException {
        return stored.size() == 2
                && stored.stream().allMatch(number -> number.matches("\\d{1,17}"))
                && Long.parseLong(stored.get(1)) >= micros
                && Long.parseLong(stored.get(1)) <= Dialect.of(connection).readNowMicros(connection);
    }

    /**
     * Stops a run whose time a later run has replaced, as it does if this run was suspended or cut off and looked stopped.
     *
     * @param settings the settings of the job that owns the transactions
     */
    void requireTime(FixedTime own, SessionSettings settings, TransactionRunner transactions) throws SQLException {
        TimeRow row = time;
        if (row == null) {
            return;
        }
        List<String> stored = settings.findsSameTablesAs(row.settings())
                ? transactions.runReadOnly(
                        TransactionPurpose.CHANGE, connection -> UserVariableStore.read(connection, row.name()))
                : readOnOwnConnection(row);
        if (stored != null && !stored.get(0).equals(String.valueOf(own.micros()))) {
            throw new JobStoppedException(
                    "another run has started this script again with its own time, so this run stops. If that run does"
                            + " not finish, run the same command again");
        }
    }

    /** Returns null if the login fails, because a job continues on its open connection after its password has expired. */
    private static @Nullable List<String> readOnOwnConnection(TimeRow row) {
        try (Connection own = open(row.settings().applyTo(row.sessions()))) {
            return UserVariableStore.read(own, row.name());
        } catch (SQLException unavailable) {
            return null;
        }
    }

    private static String findTable(Connection connection, ParsedJob task) throws SQLException {
        TableSource.Table table = task.changes()
                .get(0)
                .tree()
                .descendants(TableSource.Table.class)
                .get(0);
        return Dialect.of(connection).quotedTableName(connection, table.name().text());
    }

    /**
     * Saves the variables of a job, and returns the values to use.
     *
     * @param replaces false to use the values that a concurrent run of the same script may have saved
     * @param ofStoppedRun values that are replaced in any case; null if there are none
     */
    List<String> writeVariables(
            String job,
            List<String> values,
            boolean replaces,
            @Nullable List<String> ofStoppedRun,
            JobConnectionFactory withSettings)
            throws SQLException {
        if (!isWritable) {
            return values;
        }
        try (Connection connection = open(withSettings)) {
            if (ofStoppedRun != null) {
                UserVariableStore.discardIfUnchanged(connection, job, ofStoppedRun);
            }
            List<String> stored = UserVariableStore.write(connection, job, "", values, replaces, notices);
            String database = connection.getCatalog();
            if (database != null) {
                variables.add(new Row(database, job));
            }
            return stored == null ? values : stored;
        }
    }

    boolean hasVariables() {
        return !variables.isEmpty();
    }

    /**
     * Deletes the rows. Avoids a login if it can, because a password or a token can have expired during the run.
     *
     * @param connection the connection of the last job
     * @param settings the settings of that connection
     */
    void removeAll(Connection connection, SessionSettings settings) throws SQLException {
        TimeRow row = time;
        if (row != null && settings.findsSameTablesAs(row.settings())) {
            UserVariableStore.remove(connection, row.name());
        } else if (row != null) {
            try (Connection own = open(row.settings().applyTo(row.sessions()))) {
                UserVariableStore.remove(own, row.name());
            }
        }
        time = null;
        for (Row values : variables) {
            connection.setCatalog(values.database());
            UserVariableStore.remove(connection, values.name());
        }
    }

    private static Connection open(JobConnectionFactory sessions) throws SQLException {
        Connection connection = sessions.open();
        try {
            connection.setAutoCommit(true);
            sessions.prepareTransaction(connection, TransactionPurpose.SEARCH);
            return connection;
        } catch (SQLException failed) {
            connection.close();
            throw failed;
        }
    }
}
