package dev.freno.change.cost;

import dev.freno.change.plan.ChangePlan;
import dev.freno.change.plan.ChangePlan.ChangeWithWhereClause;
import dev.freno.change.plan.JobKind;
import dev.freno.change.sql.BoundStatement;
import dev.freno.change.sql.Sql;
import dev.freno.change.sql.Sql.Condition;
import dev.freno.change.syntax.Expression;
import dev.freno.change.syntax.QueryBody.Select;
import dev.freno.change.syntax.RowSelection;
import dev.freno.change.syntax.SqlStatement;
import dev.freno.change.syntax.SqlTemplate;
import dev.freno.change.syntax.TableSource;
import dev.freno.change.syntax.TableSource.Table;
import dev.freno.change.table.ChunkRows;
import dev.freno.change.table.Dialect;
import dev.freno.change.table.RowKey;
import dev.freno.change.table.TableKey;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Measures the cost of a job before it starts: runs the query of a few small chunks as a {@code SELECT}, and reads the
 * server's counters of the rows that were read. A query plan would not show a scan that is repeated for each row.
 */
public final class ChunkCostProbe {
    /** A probe that reads no more rows than this takes only about as long as a normal chunk. */
    private static final long FEW_READS = 10_000;

    /** A job is costly if chunks like the probe would read its tables more often than this in total. */
    private static final int MAX_PASSES = 10;

    /** The probes grow, so that a scan for each row is found before it is repeated a hundred times. */
    private static final List<Integer> PROBE_ROWS = List.of(1, 10, 100);

    private static final Duration TIMEOUT = Duration.ofSeconds(3);

    /** Counts index entries, too, because an index-only scan fetches no row. System catalogs have the lower OIDs. */
    private static final String POSTGRESQL_READS = "SELECT COALESCE(SUM(pg_stat_get_xact_tuples_returned(oid)), 0)"
            + " FROM pg_class WHERE oid >= 16384 AND relkind IN ('r', 'm', 'i')";

    private final Connection connection;
    private final Dialect dialect;
    private final ChangePlan plan;
    private final TableDefinitions tables;

    private ChunkCostProbe(Connection connection, Dialect dialect, ChangePlan plan) {
        this.connection = connection;
        this.dialect = dialect;
        this.plan = plan;
        this.tables = new TableDefinitions(connection, dialect);
    }

    /**
     * Returns a warning for each statement whose chunks would read far more rows than the plain statement.
     *
     * @param connection a connection in auto-commit mode
     */
    public static List<String> findWarnings(Connection connection, ChangePlan plan) throws SQLException {
        if (!plan.key().isUnique()
                || !plan.key().supportsKeysetPagination()
                || plan.job().changes().stream().noneMatch(ChunkSql::readsSeveralTables)) {
            return List.of();
        }
        connection.setAutoCommit(false);
        try {
            return new ChunkCostProbe(connection, Dialect.of(connection), plan).probeStatements();
        } finally {
            connection.rollback();
            connection.setAutoCommit(true);
        }
    }

    private List<String> probeStatements() throws SQLException {
        ChunkSql chunks = new ChunkSql(connection, dialect, plan);
        connection.rollback();
        // The condition can call functions that write.
        Sql.execute(connection, "SET TRANSACTION READ ONLY");
        chunks.prepareTransaction(connection);
        ChangeWithWhereClause matching = plan.matching();
        Set<String> warnings = new LinkedHashSet<>();
        // The statements of a move have the same condition.
        for (int i = matching == null ? 0 : plan.statements().size() - 1;
                i < plan.statements().size();
                i++) {
            SqlTemplate planned = plan.statements().get(i);
            String evidence = ChunkSql.readsSeveralTables(planned)
                    ? probe(chunks, chunks.statements().get(i))
                    : "";
            if (evidence.isEmpty()) {
                continue;
            }
            ChunkedQuery query = ChunkedQuery.find(tables, plan.key(), planned);
            String advice = query == null ? "" : IndexAdvice.find(query);
            warnings.add("each chunk reads many rows: " + evidence + ". "
                    + (advice.isEmpty()
                            ? "freno knows no faster form. A longer --chunk-time makes fewer chunks"
                            : advice));
        }
        return List.copyOf(warnings);
    }

    /** Describes the first probe that has read too many rows; empty if there is none. */
    private String probe(ChunkSql chunks, SqlTemplate statement) throws SQLException {
        TableKey key = plan.key();
        SqlStatement parsed = statement.tree();
        long rowsOfAllTables = 0;
        for (String table : parsed.descendants(Table.class).stream()
                .map(table -> table.name().text())
                .collect(Collectors.toSet())) {
            rowsOfAllTables += dialect.estimatedRows(connection, table);
        }
        RowKey last = key.queryLastKey(connection);
        RowSelection query = parsed.descendants(RowSelection.class).stream()
                .filter(selection -> selection.span().containsChunkPlaceholder())
                .findFirst()
                .orElse(null);
        if (last == null || query == null) {
            return "";
        }
        long tableRows = key.estimatedRows(connection);
        List<Probe> probes = new ArrayList<>();
        // A key list is sorted by its groups, so a range of keys would touch more groups than a real chunk.
        boolean isSortedByGroups = !chunks.groupColumns().isEmpty()
                && !plan.reasonToCollectKeysFirst().isEmpty();
        // Probe both ends of the table, because a scan that stops at the first match is short at one of them.
        probes.add(new Probe(new ChunkRows.ByKeys(List.of(last)), 1));
        for (int rows : isSortedByGroups ? List.of(1) : PROBE_ROWS) {
            RowKey end = key.queryKeyAtOffset(connection, null, last, rows);
            if (end != null) {
                probes.add(new Probe(new ChunkRows.Range(null, end), rows));
            }
        }
        for (Probe probe : probes) {
            long reads = countReads(chunks, query, probe.rows());
            if (reads > FEW_READS
                    && (double) reads * tableRows / probe.size() > (double) MAX_PASSES * rowsOfAllTables) {
                return String.format(
                        Locale.ROOT,
                        "a test with %d row%s of %s read %,d",
                        probe.size(),
                        probe.size() == 1 ? "" : "s",
                        key.table().replace("`", ""),
                        reads);
            }
        }
        return "";
    }

    private record Probe(ChunkRows rows, int size) {}

    private long countReads(ChunkSql chunks, RowSelection query, ChunkRows rows) throws SQLException {
        long before = countRowsRead();
        Savepoint start = connection.setSavepoint();
        try (BoundStatement select = prepareSelect(chunks, query, rows)) {
            select.execute();
        } catch (SQLException failed) {
            // After a timeout, the counters show how much was read until then. The job itself reports any other error.
        }
        // On PostgreSQL, this also ends the short timeout.
        connection.rollback(start);
        return countRowsRead() - before;
    }

    /** Prepares a {@code SELECT} that reads what a query would read for a chunk, with a limit on its time and result. */
    private BoundStatement prepareSelect(ChunkSql chunks, RowSelection query, ChunkRows rows) throws SQLException {
        SqlTemplate statement = query.span().source();
        String select = "SELECT ";
        if (tables.isPostgres) {
            Sql.execute(connection, "SET LOCAL statement_timeout = " + TIMEOUT.toMillis());
        } else if (connection.getMetaData().getDatabaseProductName().equals("MariaDB")) {
            select = "SET STATEMENT max_statement_time = " + TIMEOUT.toSeconds()
                    + (testsInSingleTableChange(query)
                            ? ", optimizer_switch = '" + switchesOfSingleTableChange() + "'"
                            : "")
                    + " FOR SELECT ";
        } else {
            select = "SELECT /*+ MAX_EXECUTION_TIME(" + TIMEOUT.toMillis() + ") */ ";
        }
        String limit = " LIMIT " + FEW_READS;
        if (query instanceof Select) {
            String rest = statement.textOfTokenRange(
                    query.span().start() + 1, query.span().end());
            return plan.key().prepareChunkStatement(connection, select, statement.of(rest + limit), rows);
        }
        List<String> values = new ArrayList<>(List.of("1"));
        if (query instanceof SqlStatement.Update update) {
            update.assignments().stream()
                    .filter(assignment -> assignment.columns().size() == 1
                            && !assignment.value().text().equalsIgnoreCase("DEFAULT"))
                    .forEach(assignment -> values.add(assignment.value().text()));
        }
        String source = String.join(", ", values) + " FROM "
                + query.from().stream().map(TableSource::text).collect(Collectors.joining(", ")) + " WHERE ";
        ChangeWithWhereClause matching = plan.matching();
        if (matching != null) {
            Condition condition = chunks.matchingRowsOfChunk(matching.where(), rows);
            String head = select + statement.of(source).replacePlaceholders(alias -> "");
            return Sql.prepare(
                    connection,
                    head + condition.sql() + limit,
                    condition.values().toArray());
        }
        Expression where = query.where();
        return plan.key()
                .prepareChunkStatement(
                        connection,
                        select,
                        statement.of(source + (where == null ? "TRUE" : where.text()) + limit),
                        rows);
    }

    /**
     * Returns the switches with which MariaDB plans a {@code SELECT} like a single-table {@code DELETE} or
     * {@code UPDATE}. Those run each subquery once for each row. Version 11.1 and later turn {@code IN} into a join, but
     * still not {@code EXISTS}.
     */
    private String switchesOfSingleTableChange() throws SQLException {
        DatabaseMetaData server = connection.getMetaData();
        return server.getDatabaseMajorVersion() * 100 + server.getDatabaseMinorVersion() < 1101
                ? "semijoin=off,materialization=off"
                : "exists_to_in=off";
    }

    /**
     * Returns whether a single-table {@code DELETE} or {@code UPDATE} tests the condition. A job that reads its own table,
     * has a key list or moves rows tests its condition with a {@code SELECT}. A statement with {@code {chunk}} in a
     * subquery is sent as {@code DELETE t FROM t}, which becomes a join.
     */
    private boolean testsInSingleTableChange(RowSelection query) {
        ChangeWithWhereClause matching = plan.matching();
        boolean testsWithSelect = query instanceof Select
                || !plan.reasonToCollectKeysFirst().isEmpty()
                || plan.kind() instanceof JobKind.Move
                || (matching != null && matching.analysis().readsOwnTable());
        boolean isSentAsJoin = matching == null
                && query instanceof SqlStatement.Delete
                && !query.span().source().tokenEquals(query.span().start() + 1, "FROM");
        return !testsWithSelect && !isSentAsJoin && query.factors().size() == 1;
    }

    private long countRowsRead() throws SQLException {
        return tables.isPostgres
                ? Long.parseLong(Sql.queryString(connection, POSTGRESQL_READS))
                : dialect.rowsReadBySession(connection);
    }
}
