package dev.freno.change.chunk.find;

import dev.freno.change.checkpoint.JobPosition;
import dev.freno.change.cost.ChunkSql;
import dev.freno.change.plan.ChangePlan;
import dev.freno.change.plan.ChangePlan.ChangeWithWhereClause;
import dev.freno.change.plan.JobKind;
import dev.freno.change.session.JobConnectionFactory.TransactionPurpose;
import dev.freno.change.session.TransactionRunner;
import dev.freno.change.sql.Sql;
import dev.freno.change.sql.Sql.Condition;
import dev.freno.change.table.ChunkRows;
import dev.freno.change.table.PostgreSqlDialect;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Limits the bytes of a chunk in a table with columns such as {@code LONGBLOB}. The time of the last chunk predicts
 * nothing when 2,000 attachments follow 60,000 empty rows, so the values of each chunk are measured before it is changed.
 * Only the values that the job writes are measured, which on MySQL and MariaDB includes the row images of the binary log.
 *
 * <p>Immutable.
 */
public final class LargeValues {
    static final long MAX_CHUNK_BYTES = 16L << 20;

    private static final Set<String> LARGE_TYPES = Set.of("mediumblob", "longblob", "mediumtext", "longtext", "json");

    /** These types hold up to 64 kB, but usually short texts. They count only if the table's rows are long on average. */
    private static final Set<String> MEDIUM_TYPES = Set.of("blob", "text");

    private static final String LOGS_WHOLE_ROWS =
            "SELECT @@log_bin AND @@sql_log_bin AND @@binlog_format <> 'STATEMENT' AND @@binlog_row_image = 'FULL'";

    private static final int LONG_ROW_BYTES = 256;

    /** Lists the columns that PostgreSQL can store out of line, if it has stored much there. */
    private static final String TOASTED_COLUMNS = """
            WITH RECURSIVE part (id) AS (
              SELECT to_regclass(?)::oid UNION SELECT inhrelid FROM pg_inherits JOIN part ON inhparent = id)
            SELECT quote_ident(attname) FROM pg_attribute
            WHERE attrelid = to_regclass(?) AND attnum > 0 AND NOT attisdropped AND attstorage IN ('x', 'e')
              AND (SELECT sum(pg_relation_size(reltoastrelid)) FROM part JOIN pg_class ON oid = id
                WHERE reltoastrelid <> 0) > ?""";

    private final TransactionRunner transactions;
    private final ChangePlan plan;
    private final ChunkSql sql;

    /** The SQL expression for the bytes that the job writes for one row; empty if chunks need not be measured. */
    private final String rowBytes;

    public LargeValues(TransactionRunner transactions, ChangePlan plan, ChunkSql sql) throws SQLException {
        this.transactions = transactions;
        this.plan = plan;
        this.sql = sql;
        this.rowBytes =
                plan.key().isUnique() ? transactions.runReadOnly(TransactionPurpose.CHANGE, this::buildRowBytes) : "";
    }

    private String buildRowBytes(Connection connection) throws SQLException {
        boolean isPostgres = transactions.dialect() instanceof PostgreSqlDialect;
        Map<String, String> sizeFunctions = isPostgres ? findPostgresColumns(connection) : findMySqlColumns(connection);
        if (sizeFunctions.isEmpty()) {
            return "";
        }
        boolean writesWholeRows = plan.kind() instanceof JobKind.Move
                || (!isPostgres
                        && plan.tables().contains(plan.key().table())
                        && Sql.queryString(connection, LOGS_WHOLE_ROWS).equals("1"));
        List<String> columns = List.copyOf(sizeFunctions.keySet());
        String expression = (writesWholeRows ? columns : plan.columnsToDetectProcessedRows(columns))
                .stream()
                        .map(column -> "COALESCE(" + sizeFunctions.get(column) + "(" + column + "), 0)")
                        .collect(Collectors.joining(" + "));
        boolean isReadable = !expression.isEmpty()
                && Sql.isStatementAllowed(
                        connection,
                        "SELECT " + expression + " FROM " + plan.key().table() + " LIMIT 0");
        return isReadable ? expression : "";
    }

    /** Returns the function that measures each large column, by quoted column name. */
    private Map<String, String> findPostgresColumns(Connection connection) throws SQLException {
        String table = plan.key().table();
        Map<String, String> functions = new LinkedHashMap<>();
        Sql.queryColumn(connection, TOASTED_COLUMNS, table, table, MAX_CHUNK_BYTES)
                .forEach(column -> functions.put(column, "pg_column_size"));
        return functions;
    }

    private Map<String, String> findMySqlColumns(Connection connection) throws SQLException {
        String table = plan.key().table();
        Map<String, String> types = new TreeMap<>();
        transactions
                .dialect()
                .declaredColumnTypes(connection, table)
                .forEach((column, type) -> types.put(column, type.name()));
        boolean hasLongRows = types.values().stream().anyMatch(MEDIUM_TYPES::contains)
                && transactions.dialect().averageRowBytes(connection, table) >= LONG_ROW_BYTES;
        Map<String, String> functions = new LinkedHashMap<>();
        types.forEach((column, type) -> {
            if (LARGE_TYPES.contains(type) || (hasLongRows && MEDIUM_TYPES.contains(type))) {
                functions.put(column, type.equals("json") ? "JSON_STORAGE_SIZE" : "LENGTH");
            }
        });
        return functions;
    }

    /** Returns the chunker's next chunk, with fewer than the wanted rows if those hold too many bytes. */
    public Chunker.Chunk nextChunk(Chunker chunker, JobPosition before, int wantedRows) throws SQLException {
        return nextChunk(rows -> chunker.nextChunk(before, rows), wantedRows);
    }

    /** Builds a chunk of a given size. */
    @FunctionalInterface
    public interface ChunkSource {
        Chunker.Chunk chunkOf(int rows) throws SQLException;
    }

    /** Returns a chunk of the source, with fewer than the wanted rows if those hold too many bytes. */
    public Chunker.Chunk nextChunk(ChunkSource source, int wantedRows) throws SQLException {
        int rows = wantedRows;
        while (true) {
            Chunker.Chunk chunk = source.chunkOf(rows);
            ChunkRows candidates = chunk.rows();
            long bytes = rowBytes.isEmpty() || candidates == null || rows == 1 ? 0 : measure(candidates);
            if (bytes <= MAX_CHUNK_BYTES) {
                return chunk;
            }
            rows = (int) Math.max(1, Math.min(rows, chunk.maxRows()) * MAX_CHUNK_BYTES * 3 / 4 / bytes);
        }
    }

    private long measure(ChunkRows candidates) throws SQLException {
        ChangeWithWhereClause matching = plan.matching();
        boolean isConditionCheap = matching != null
                && matching.analysis().isUnaffectedByOwnWrites()
                && !matching.analysis().readsOtherRows();
        Condition rows = matching != null && isConditionCheap
                ? sql.matchingRowsOfChunk(matching.where(), candidates)
                : plan.key().chunkCondition(candidates);
        String from = matching != null && isConditionCheap
                ? matching.from()
                : plan.key().table();
        String select = "SELECT COALESCE(SUM(" + rowBytes + "), 0) FROM " + from + " WHERE " + rows.sql();
        return transactions.runReadOnly(
                TransactionPurpose.CHANGE,
                connection -> Long.parseLong(
                        Sql.queryString(connection, select, rows.values().toArray())));
    }
}
