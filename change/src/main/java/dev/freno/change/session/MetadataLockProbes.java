package dev.freno.change.session;

import dev.freno.change.sql.RefusedException;
import dev.freno.change.sql.Sql;
import dev.freno.change.sql.SqlFailure;
import dev.freno.change.syntax.SqlTemplate;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Finds out whether a session waits for an exclusive metadata lock on MySQL or MariaDB. An ordinary account cannot see
 * that session, but it can see the effect: {@code SELECT 1 FROM orders LIMIT 0} queues behind it, as the application's
 * reads do. Such a probe of a view or a stored function also opens the tables that its definition uses.
 *
 * <p>Not thread-safe.
 */
final class MetadataLockProbes {
    /** A read of a table with one of these engines also waits for ordinary writers, so a probe would prove nothing. */
    private static final String TABLE_LOCKING_ENGINES = "'MyISAM', 'Aria', 'MEMORY', 'MRG_MyISAM', 'CSV'";

    private final Connection connection;

    private final WorkSignal workSignal;

    /** The probes for each statement of the transactions that were watched last. */
    private Map<String, Set<String>> probesByStatement = Map.of();

    /** @param connection the watcher's connection, in auto-commit mode */
    MetadataLockProbes(Connection connection) {
        this.connection = connection;
        this.workSignal = new WorkSignal(connection);
    }

    boolean runOn(Connection other) {
        return connection.equals(other);
    }

    /** Returns the transactions that use a table for which a migration waits. Runs each probe at most once. */
    List<OpenTransaction> findBlockers(List<OpenTransaction> transactions) throws SQLException {
        workSignal.showWorking();
        Sql.execute(connection, "SET lock_wait_timeout = " + (MySqlSessionKind.isMariaDb(connection) ? 0 : 1));
        Set<OpenTransaction> blocking = new LinkedHashSet<>();
        for (Map.Entry<String, Set<OpenTransaction>> probe :
                groupByProbe(transactions).entrySet()) {
            if (!blocking.containsAll(probe.getValue()) && isBlocked(probe.getKey())) {
                blocking.addAll(probe.getValue());
            }
        }
        workSignal.showWaiting();
        return List.copyOf(blocking);
    }

    private Map<String, Set<OpenTransaction>> groupByProbe(List<OpenTransaction> transactions) throws SQLException {
        Map<String, Set<String>> current = new HashMap<>();
        Map<String, Set<OpenTransaction>> byProbe = new LinkedHashMap<>();
        for (OpenTransaction transaction : transactions) {
            String database = ((MySqlSession) transaction.session()).defaultDatabase();
            for (String statement : transaction.statements()) {
                Set<String> earlier = probesByStatement.get(statement);
                Set<String> probes = earlier != null ? earlier : buildProbes(database, statement);
                current.put(statement, probes);
                for (String probe : probes) {
                    byProbe.computeIfAbsent(probe, unused -> new LinkedHashSet<>())
                            .add(transaction);
                }
            }
        }
        probesByStatement = current;
        return byProbe;
    }

    /** Returns a probe for each table, view and stored function that has the name of a word in the statement. */
    private Set<String> buildProbes(String defaultSchema, String statement) throws SQLException {
        Set<String> probes = new LinkedHashSet<>();
        for (Map.Entry<String, Set<String>> schema :
                findNamesBySchema(defaultSchema, statement).entrySet()) {
            List<String> values = new ArrayList<>(List.of(schema.getKey()));
            values.addAll(schema.getValue());
            String names = "(" + String.join(", ", Collections.nCopies(values.size() - 1, "?")) + ")";
            String prefix = quote(schema.getKey()) + ".";
            for (String table : Sql.queryColumn(
                    connection,
                    "SELECT table_name FROM information_schema.tables WHERE table_schema = ? AND table_name IN " + names
                            + " AND COALESCE(engine, '') NOT IN (" + TABLE_LOCKING_ENGINES + ")",
                    values.toArray())) {
                probes.add("SELECT 1 FROM " + prefix + quote(table) + " LIMIT 0");
            }
            for (Map<String, String> function : Sql.queryRows(
                    connection,
                    "SELECT specific_name AS name, MAX(ordinal_position) AS arity FROM information_schema.parameters"
                            + " WHERE routine_type = 'FUNCTION' AND specific_schema = ? AND specific_name IN " + names
                            + " GROUP BY specific_name",
                    values.toArray())) {
                List<String> arguments =
                        Collections.nCopies(Integer.parseInt(function.getOrDefault("arity", "")), "NULL");
                probes.add("SELECT " + prefix + quote(function.getOrDefault("name", "")) + "("
                        + String.join(", ", arguments) + ") FROM DUAL WHERE FALSE");
            }
        }
        return probes;
    }

    private Map<String, Set<String>> findNamesBySchema(String defaultSchema, String statement) throws SQLException {
        Map<String, Set<String>> names = new HashMap<>();
        SqlTemplate sql;
        try {
            sql = SqlTemplate.of(connection, statement);
        } catch (RefusedException versionedComment) {
            // The parser refuses versioned comments (/*! … */). A job's SQL has passed that parser, so this is one of
            // freno's own SET statements, which lock no table.
            return names;
        }
        for (int i = 0; i < sql.tokens.size(); i++) {
            List<String> name = sql.isQualified(i) ? List.of() : sql.qualifiedNameAt(i);
            if (!name.isEmpty()) {
                names.computeIfAbsent(name.size() == 1 ? defaultSchema : name.get(0), unused -> new HashSet<>())
                        .add(name.get(name.size() == 1 ? 0 : 1));
            }
        }
        return names;
    }

    private static String quote(String name) {
        return "`" + name.replace("`", "``") + "`";
    }

    /** Runs a probe, which takes a second on MySQL if it is blocked. A table that the account may not read counts as free. */
    private boolean isBlocked(String probe) throws SQLException {
        try {
            Sql.execute(connection, probe);
            return false;
        } catch (SQLException failed) {
            if (connection.isClosed()) {
                throw failed;
            }
            return SqlFailure.of(failed).kind() == SqlFailure.Kind.BUSY;
        }
    }
}
