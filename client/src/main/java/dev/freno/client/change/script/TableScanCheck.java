package dev.freno.client.change.script;

import dev.freno.client.change.plan.ChangePlan;
import dev.freno.client.change.sql.ChunkRows;
import dev.freno.client.change.sql.Dialect;
import dev.freno.client.change.sql.ParsedQuery;
import dev.freno.client.change.sql.ParsedQuery.FromItem;
import dev.freno.client.change.sql.RowKey;
import dev.freno.client.change.sql.Sql;
import dev.freno.client.change.sql.SqlTemplate;
import dev.freno.client.change.sql.TableKey;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/** Runs {@code EXPLAIN} for one chunk of a job, and warns if every chunk would scan a large table completely. */
final class TableScanCheck {
    /** Scans of tables up to this many rows cause no warning, since they take only about as long as a normal chunk. */
    private static final long LARGE_TABLE = 10_000;

    private static final int CHUNK_ROWS = 100;

    private static final Pattern POSTGRESQL_SCAN = Pattern.compile(
            "(?<type>Seq|Index|Index Only) Scan .*?\\bon (?<table>\\S+)( (?<alias>\\S+))? +\\(.* rows=(?<rows>\\d+)");

    private static final Pattern POSTGRESQL_COST = Pattern.compile("cost=[\\d.]+?\\.\\.(?<total>[\\d.]+)");

    private static final String INDEXED = "SELECT 1 FROM pg_index JOIN pg_attribute ON attrelid = indrelid"
            + " AND attnum = indkey[0] WHERE indrelid = to_regclass(?) AND lower(attname) = lower(?)";

    private final Connection connection;
    private final Dialect dialect;

    TableScanCheck(Connection connection) throws SQLException {
        this.connection = connection;
        this.dialect = Dialect.of(connection);
    }

    /**
     * Returns a warning for each large table that every chunk of the job would scan.
     */
    List<String> warnings(ChangePlan plan) throws SQLException {
        TableKey key = plan.key();
        List<SqlTemplate> joins = plan.statements().stream()
                .filter(statement -> statement.tableReferences().size() > (statement.tokenEquals(0, "INSERT") ? 2 : 1))
                .toList();
        if (joins.isEmpty() || !key.supportsKeysetPagination()) {
            return List.of();
        }
        Set<String> warnings = new LinkedHashSet<>();
        try {
            RowKey last = key.queryLastKey(connection);
            RowKey end = last == null ? null : key.queryKeyAtOffset(connection, null, last, CHUNK_ROWS);
            for (SqlTemplate statement : end == null ? List.<SqlTemplate>of() : joins) {
                SqlTemplate select = rewriteAsSelect(statement);
                try (PreparedStatement explain = key.prepareChunkStatement(
                                connection,
                                dialect.explainPrefix(),
                                select,
                                new ChunkRows.Range(null, Objects.requireNonNull(end)));
                        ResultSet steps = explain.executeQuery()) {
                    for (String name : scannedTables(steps, statement.isPostgres())) {
                        addWarning(select, name, warnings);
                    }
                }
            }
        } catch (SQLException noPlan) {
            if (noPlan.getErrorCode() != ChunkedStatementRewriter.HIDDEN_VIEW_IN_MYSQL) {
                // Ignore a permanent error here, because the job itself will report what is wrong with the statement.
                ChunkedStatementRewriter.rethrowIfRetryable(noPlan);
            }
        }
        return List.copyOf(warnings);
    }

    /**
     * Converts a MySQL {@code DELETE} or {@code UPDATE} with a subquery on its own table into a {@code SELECT}. MySQL
     * cannot explain the original statement, and the job also selects the rows first.
     */
    private static SqlTemplate rewriteAsSelect(SqlTemplate statement) {
        if (statement.isPostgres() || !(statement.tokenEquals(0, "DELETE") || statement.tokenEquals(0, "UPDATE"))) {
            return statement;
        }
        ParsedQuery query = new ParsedQuery(statement, 0);
        boolean readsOwnTable = statement.tableReferences().stream()
                .anyMatch(use -> use.at() > query.where && query.isTableNameOrAlias(use.name(), query.sources.get(0)));
        return readsOwnTable
                ? statement.of("SELECT 1 FROM " + query.fromClause() + " WHERE " + query.whereCondition())
                : statement;
    }

    /** Returns the names or aliases of the tables that an {@code EXPLAIN} result scans completely. */
    private List<String> scannedTables(ResultSet steps, boolean isPostgres) throws SQLException {
        List<String> names = new ArrayList<>();
        double planCost = -1;
        while (steps.next()) {
            if (isPostgres) {
                Matcher cost = POSTGRESQL_COST.matcher(steps.getString(1));
                double stepCost = cost.find() ? Double.parseDouble(cost.group("total")) : 0;
                planCost = planCost < 0 ? stepCost : planCost;
                Matcher scan = POSTGRESQL_SCAN.matcher(steps.getString(1));
                // Ignore a scan whose cost exceeds the cost of the whole plan: such a scan stops early, as in an EXISTS
                // subquery.
                if (scan.find()
                        && stepCost <= planCost
                        && (scan.group("type").equals("Seq") || Long.parseLong(scan.group("rows")) > LARGE_TABLE)) {
                    String name = scan.group("alias") == null ? scan.group("table") : scan.group("alias");
                    names.add(name.replace("\"", ""));
                }
            } else if (Set.of("ALL", "index").contains(String.valueOf(steps.getString("type")))) {
                names.add(String.valueOf(steps.getString("table")));
            }
        }
        return names;
    }

    private void addWarning(SqlTemplate statement, String name, Set<String> warnings) throws SQLException {
        List<ParsedQuery> queries = ParsedQuery.findAllQueries(statement);
        // PostgreSQL appends a suffix such as _1 to partitions and to repeated uses of a table without an alias.
        String unnumbered = name.replaceFirst("_\\d+$", "");
        for (int i = queries.size() - 1; i >= 0; i--) {
            ParsedQuery query = queries.get(i);
            for (FromItem source : query.sources) {
                boolean isScanned = !source.table().isEmpty()
                        && (query.isTableNameOrAlias(name, source) || query.isTableNameOrAlias(unnumbered, source));
                long rows = isScanned ? dialect.estimatedRows(connection, source.table()) : 0;
                if (rows > LARGE_TABLE) {
                    warnings.add(String.format(
                            Locale.ROOT,
                            "each chunk reads all of %s, about %,d rows. %s",
                            source.table().replace("`", ""),
                            rows,
                            speedUpAdvice(query, source)));
                    return;
                }
            }
        }
    }

    private String speedUpAdvice(ParsedQuery query, FromItem source) throws SQLException {
        String column = findLookupColumn(query, source);
        if (!column.isEmpty() && !isIndexed(query.sql, source.table(), column)) {
            String table = source.table().replace("`", "");
            return "An index avoids that: "
                    + (query.sql.isPostgres()
                            ? "CREATE INDEX CONCURRENTLY ON " + source.table() + " (" + column + ")"
                            : "ALTER TABLE " + table + " ADD INDEX (" + column + ")");
        }
        return "freno knows no faster form. A longer --chunk-time reads the table less often";
    }

    /**
     * Returns the column by which a query looks up rows of a table, spelled as in the query; empty if there is none.
     */
    private static String findLookupColumn(ParsedQuery query, FromItem source) {
        SqlTemplate sql = query.sql;
        for (ParsedQuery.ColumnEquality equality : query.columnEqualities(source)) {
            List<String> left = equality.left();
            boolean isOwn = left.size() > 1
                    ? query.isTableNameOrAlias(left.get(left.size() - 2), source)
                    : query.sources.size() == 1;
            if (isOwn
                    && !left.get(left.size() - 1).matches("(?i)\\d.*|true|false|null")
                    && !equality.right().get(0).matches("(?i)\\d.*|true|false|null")) {
                return columnNameAsWritten(sql, left.get(left.size() - 1));
            }
        }
        int first = sql.tokenEquals(query.verb + 1, "DISTINCT") ? query.verb + 2 : query.verb + 1;
        List<String> selected = sql.qualifiedNameAt(first);
        int after = first + 2 * selected.size() - 1;
        boolean isLookedUp = query.startsWithKeyword("SELECT")
                && query.sources.size() == 1
                && !selected.isEmpty()
                && !sql.tokens.get(first).isLiteral()
                && (sql.tokenEquals(after, "FROM")
                        || (sql.tokenEquals(after, ",") && sql.tokenEquals(query.tail, "GROUP")));
        return isLookedUp && sql.findKeyword(0, "LIMIT") == sql.tokens.size() && !sql.tokenEquals(query.tail, "ORDER")
                ? sql.textOfTokenRange(after - 1, after)
                : "";
    }

    private static String columnNameAsWritten(SqlTemplate sql, String column) {
        return IntStream.range(0, sql.tokens.size())
                .filter(i ->
                        !sql.tokenEquals(i + 1, ".") && sql.qualifiedNameAt(i).equals(List.of(column)))
                .mapToObj(i -> sql.textOfTokenRange(i, i + 1))
                .findFirst()
                .orElse(column);
    }

    private boolean isIndexed(SqlTemplate sql, String table, String column) throws SQLException {
        String name = sql.unquoteIdentifier(column);
        return sql.isPostgres()
                ? !Sql.queryString(connection, INDEXED, table, name).isEmpty()
                : Sql.queryRows(connection, "SHOW INDEX FROM " + table).stream()
                        .anyMatch(index -> "1".equals(index.get("seq_in_index"))
                                && name.equalsIgnoreCase(index.get("column_name")));
    }
}
