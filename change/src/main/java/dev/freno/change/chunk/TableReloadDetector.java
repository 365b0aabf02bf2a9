package dev.freno.change.chunk;

import dev.freno.change.catalog.Catalog;
import dev.freno.change.checkpoint.TableSample;
import dev.freno.change.chunk.SampleComparison.RowState;
import dev.freno.change.plan.ChangePlan;
import dev.freno.change.plan.ChangePlan.ChangeWithWhereClause;
import dev.freno.change.plan.planner.ListedKeys;
import dev.freno.change.sql.BoundStatement;
import dev.freno.change.sql.Sql;
import dev.freno.change.sql.Sql.Condition;
import dev.freno.change.table.ChunkRows;
import dev.freno.change.table.Dialect;
import dev.freno.change.table.RowKey;
import dev.freno.change.table.TableKey;
import dev.freno.change.table.TableStorage;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Types;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Detects that a table was truncated and reloaded while its job was stopped. Resuming from the checkpoint would then
 * skip the first rows.
 *
 * <p>The checkpoint holds a sample of changed rows, and a resumed job checks whether those rows still have the job's
 * changes. For an update or a copy, lost changes prove nothing: the application may have cleared the flag that the job
 * had set, or purged the rows. So the {@link TableStorage} decides. The job continues if the storage is the same, and
 * may start again after a confirmed {@code TRUNCATE}. If the storage is otherwise new, or unknown, the job is refused,
 * unless resuming would skip no matching row.
 *
 * <p>Most deletes need no sample of rows to notice a reload, because they also return to the rows before the
 * checkpoint. freno does not notice a reload in these cases, and then treats the new rows as rows that were added
 * meanwhile:
 *
 * <ul>
 *   <li>The job is a delete, and its PostgreSQL table without partitions was emptied with {@code DELETE}.
 *   <li>The table was emptied with {@code DELETE}, and is the source of a copy, or was loaded with other keys.
 *   <li>The sampled rows of an update have neither their old nor their new values, and are otherwise unchanged.
 *       Unless the server shows new storage, freno takes that for the work of your application.
 *   <li>Only some partitions were reloaded, and they hold none of the sampled keys.
 *   <li>The job has not changed a row yet, so there is no sample. A delete or update of one table without triggers then
 *       starts again at the first row, unless it has no key list and has already read more than 100,000 rows. Other
 *       jobs resume at their checkpoint, because a row count of 0 does not prove that they have written nothing.
 *   <li>The table has no primary or unique key.
 *   <li>The key of each changed row is too long for the sample, which has room for 8,000 encoded characters.
 *   <li>The job is a copy, and its source was loaded again with the same values in the sampled rows. freno does not
 *       check whether the destination still has the copied rows.
 * </ul>
 *
 * <p>Immutable.
 */
public final class TableReloadDetector {
    private static final int SAMPLE_SIZE = 16;
    private static final int ROWS_PER_CHUNK = 4;

    /** The number of chunks after which some rows in a full sample of changed rows are replaced by newer rows. */
    private static final int CHUNKS_PER_RENEWAL = 32;

    /**
     * The number of rows to read from a chunk when sampling changed rows, if the job's {@code WHERE} condition is too
     * expensive to evaluate twice. The rows are read without the condition, and some are likely to match.
     */
    private static final int CANDIDATES = 200;

    /** Limits the total length of the sampled keys, so that the sample fits into the checkpoint. */
    private static final int MAX_KEY_CHARACTERS = 8_000;

    /** The placeholder for the hash of a row that does not exist. */
    private static final String DELETED = "";

    private static final int WITNESSES = 2;

    /** The types that each server can hash cheaply, unlike a geometry or a large binary object. */
    private static final Set<Integer> HASHED_TYPES = Set.of(
            Types.TINYINT,
            Types.SMALLINT,
            Types.INTEGER,
            Types.BIGINT,
            Types.DECIMAL,
            Types.NUMERIC,
            Types.CHAR,
            Types.VARCHAR,
            Types.DATE,
            Types.TIMESTAMP);

    private static final ChunkRows ALL_ROWS = new ChunkRows.ByCondition(alias -> Condition.TRUE, 0);

    private final Dialect dialect;
    private final ChangePlan plan;
    private final String hash;

    /** The lower-case names of the columns that change with an update; null if the other columns are not hashed. */
    private final @Nullable Set<String> updatedColumns;

    /** What the sampled rows of a stopped job show. */
    public enum Finding {
        SAME_TABLE,
        /** Changes of an update or a copy are gone, but others remain, or the table still has the same storage. */
        POSSIBLY_RELOADED,
        RELOADED,
        /** The changes are gone from the table or a partition, either by a load or by the application's writes. */
        UNCLEAR
    }

    public TableReloadDetector(Connection connection, Dialect dialect, ChangePlan plan) throws SQLException {
        this.dialect = dialect;
        this.plan = Objects.requireNonNullElse(ListedKeys.planWithoutList(plan), plan);
        List<String> columns = plan.columnsToDetectProcessedRows(
                dialect.writableColumns(connection, plan.key().table()));
        // For a delete, or if the account may not read the updated columns, hash only the key. The sample then shows
        // only whether its rows exist.
        boolean isReadable = !plan.isDelete()
                && !columns.isEmpty()
                && Sql.isStatementAllowed(
                        connection,
                        "SELECT " + String.join(", ", columns) + " FROM "
                                + plan.key().table() + " LIMIT 0");
        this.hash = dialect.hashExpression(isReadable ? columns : plan.key().columnNames());
        boolean hashesRest = !plan.isDelete()
                && !samplesUnchangedRows()
                && Sql.isStatementAllowed(
                        connection, "SELECT * FROM " + plan.key().table() + " LIMIT 0");
        this.updatedColumns = hashesRest ? findUpdatedColumns(connection, columns) : null;
    }

    private Set<String> findUpdatedColumns(Connection connection, List<String> assigned) throws SQLException {
        Set<String> names = new HashSet<>();
        assigned.forEach(column -> names.add(normalize(column)));
        Catalog catalog = Catalog.of(connection, dialect);
        for (Catalog.ColumnDefinition column :
                catalog.columns(catalog.resolveExisting(plan.key().table()))) {
            if (column.isSetOnUpdate() || !column.generation().isEmpty()) {
                names.add(normalize(column.name()));
            }
        }
        return names;
    }

    private static String normalize(String column) {
        return column.replaceAll("[`\"]", "").toLowerCase(Locale.ROOT);
    }

    /**
     * Hashes the columns that an update leaves alone. The columns are listed each time, because a migration can drop one
     * while the job runs.
     */
    private Map<RowKey, String> readHashesOfOtherColumns(Connection connection, List<TableSample.Row> rows)
            throws SQLException {
        Set<String> updated = updatedColumns;
        if (updated == null || rows.isEmpty()) {
            return Map.of();
        }
        List<String> columns = new ArrayList<>(plan.key().columnNames());
        Sql.readColumnTypes(connection, plan.key().table()).forEach((name, type) -> {
            if (HASHED_TYPES.contains(type.sqlType()) && !updated.contains(normalize(name))) {
                columns.add(name);
            }
        });
        List<RowKey> keys = decodeKeys(rows);
        return readHashes(
                connection,
                dialect.hashExpression(columns),
                plan.key().table(),
                "",
                "TRUE",
                new ChunkRows.ByKeys(keys),
                keys.size());
    }

    /**
     * Returns the sample with which a new job starts, including the identity of the table's storage. For a delete with a
     * key list, the sample begins with two witnesses: rows that are not listed, and that a load with other keys removes.
     */
    public TableSample initialSample(Connection connection, List<String> keyListParts) throws SQLException {
        List<TableSample.Row> witnesses = List.of();
        if (plan.isDelete() && !keyListParts.isEmpty()) {
            Map<RowKey, String> rows = readRowHashes(connection, plan.key().table(), "", "TRUE", ALL_ROWS, CANDIDATES);
            RowKey last = plan.key().queryLastKey(connection);
            Map<String, String> unlisted = new LinkedHashMap<>();
            readRowHashes(connection, last == null ? List.of() : List.of(last))
                    .forEach((key, value) -> unlisted.put(key.encode(), value));
            rows.forEach((key, value) -> unlisted.put(key.encode(), value));
            keyListParts.forEach(part -> part.lines().forEach(unlisted::remove));
            witnesses = unlisted.entrySet().stream()
                    .limit(WITNESSES)
                    .map(row -> new TableSample.Row(row.getKey(), row.getValue(), row.getValue()))
                    .toList();
        }
        return new TableSample(
                dialect.tableStorageId(connection, plan.key().table()), readStorage(connection), trimToFit(witnesses));
    }

    /** Returns the sample with which a job resumes, so that a later run does not judge the same change of storage again. */
    public TableSample refreshStorage(Connection connection, TableSample sample) throws SQLException {
        return new TableSample(sample.identity(), readStorage(connection), sample.rows());
    }

    private TableStorage readStorage(Connection connection) throws SQLException {
        return plan.isDelete()
                ? TableStorage.UNKNOWN
                : dialect.readTableStorage(connection, plan.key().table());
    }

    private boolean isWitness(TableSample.Row row) {
        return plan.isDelete() && row.before().equals(row.after());
    }

    /** Returns whether rows of the chunk with this number should be added to the sample of changed rows. */
    public boolean shouldSampleChunk(TableSample sample, long chunk) {
        return sample.rows().size() < SAMPLE_SIZE || chunk % CHUNKS_PER_RENEWAL == 0;
    }

    /** Reads the hashes of a few rows of a chunk, before the chunk is changed. */
    public Map<RowKey, String> readHashesBeforeChange(Connection connection, ChunkRows rows) throws SQLException {
        ChangeWithWhereClause matching = plan.matching();
        boolean isCheap = matching != null
                && matching.analysis().isUnaffectedByOwnWrites()
                && !matching.analysis().readsOtherRows();
        return matching != null && isCheap
                ? readRowHashes(connection, matching.from(), matching.alias(), matching.where(), rows, ROWS_PER_CHUNK)
                : readRowHashes(connection, plan.key().table(), "", "TRUE", rows, CANDIDATES);
    }

    /**
     * Adds rows that the current transaction has changed to the sample. If the sample is full, its oldest rows are
     * dropped, except for the rows of the first chunk.
     */
    public TableSample addChangedRowsToSample(Connection connection, TableSample sample, Map<RowKey, String> before)
            throws SQLException {
        List<TableSample.Row> changed = new ArrayList<>();
        List<TableSample.Row> unchanged = new ArrayList<>();
        Map<RowKey, String> after = readRowHashes(connection, List.copyOf(before.keySet()));
        before.forEach((key, hashBefore) -> {
            TableSample.Row row = new TableSample.Row(key.encode(), hashBefore, after.getOrDefault(key, DELETED));
            if (row.key().length() <= MAX_KEY_CHARACTERS) {
                (row.before().equals(row.after()) ? unchanged : changed).add(row);
            }
        });

        List<TableSample.Row> rows = new ArrayList<>(sample.rows());
        List<TableSample.Row> added = (samplesUnchangedRows() ? unchanged : changed)
                .stream().limit(ROWS_PER_CHUNK).toList();
        Map<RowKey, String> rest = readHashesOfOtherColumns(connection, added);
        for (TableSample.Row row : added) {
            rows.add(new TableSample.Row(
                    row.key(), row.before(), row.after(), rest.getOrDefault(RowKey.decode(row.key()), "")));
        }
        return new TableSample(sample.identity(), sample.storage(), trimToFit(rows));
    }

    private static List<TableSample.Row> trimToFit(List<TableSample.Row> sampled) {
        List<TableSample.Row> rows = new ArrayList<>(sampled);
        while (rows.size() > SAMPLE_SIZE
                || rows.stream().mapToInt(row -> row.key().length()).sum() > MAX_KEY_CHARACTERS) {
            rows.remove(Math.min(ROWS_PER_CHUNK, rows.size() - 1));
        }
        return List.copyOf(rows);
    }

    /**
     * Returns whether the job is an {@code INSERT … SELECT}, which does not change its source rows. If the table is later
     * reloaded with different data, the hashes of those rows differ.
     */
    public boolean samplesUnchangedRows() {
        return !plan.isDelete() && !plan.tables().contains(plan.key().table());
    }

    /** Examines whether the sampled rows have lost the job's changes, which suggests that the table was reloaded. */
    public Finding examineSample(Connection connection, TableSample sample) throws SQLException {
        if (plan.isDelete() && hasSameRelfilenode(connection, sample)) {
            return Finding.SAME_TABLE;
        }
        SampleComparison rows = compareRows(connection, sample.rows());
        if (plan.isDelete()) {
            return rows.isMostlyIntact() ? Finding.SAME_TABLE : judgeEmptiedTable(rows);
        }
        if (rows.areAllChangesKept()) {
            return Finding.SAME_TABLE;
        }
        TableStorage storage = readStorage(connection);
        if (rows.looksLikeNewLoad()
                && storage.isNewWithSameDefinition(sample.storage())
                && !dialect.mayHaveRowsOlderThanStorage(connection, plan.key().table())) {
            return judgeEmptiedTable(rows);
        }
        return switch (dialect.compareStorage(sample.storage(), storage)) {
            case NONE -> judgeSameStorage(rows);
            case PARTIAL -> examineNewPartitions(connection, sample, rows);
            case REPLACED -> judgeNewStorage(rows);
            // Releases before 1.9.0 saved only PostgreSQL's relfilenode.
            case UNKNOWN -> hasSameRelfilenode(connection, sample) ? judgeSameStorage(rows) : judgeUnknownStorage(rows);
        };
    }

    private static Finding judgeEmptiedTable(SampleComparison rows) {
        return rows.count(RowState.REPLACED) > rows.count(RowState.REVERTED) ? Finding.UNCLEAR : Finding.RELOADED;
    }

    /** {@code DELETE} empties a table without replacing its storage. Rows that have not come back were only purged. */
    private static Finding judgeSameStorage(SampleComparison rows) {
        return rows.looksLikeNewLoad() && !rows.areAllRowsMissing() ? Finding.POSSIBLY_RELOADED : Finding.SAME_TABLE;
    }

    private static Finding judgeNewStorage(SampleComparison rows) {
        return rows.areAllChangesGone() ? Finding.UNCLEAR : judgeUnknownStorage(rows);
    }

    private static Finding judgeUnknownStorage(SampleComparison rows) {
        if (rows.isMostlyIntact()) {
            return Finding.SAME_TABLE;
        }
        return rows.looksLikeNewLoad() ? Finding.UNCLEAR : Finding.POSSIBLY_RELOADED;
    }

    /**
     * Judges the sampled rows in new partitions by themselves. A reloaded partition may hold only a few of the sampled
     * rows, and a partition that was added for the next month holds none.
     */
    private Finding examineNewPartitions(Connection connection, TableSample sample, SampleComparison allRows)
            throws SQLException {
        String from = dialect.selectNewPartitions(connection, plan.key().table(), sample.storage());
        List<RowKey> keys = decodeKeys(sample.rows());
        Map<RowKey, String> found = readRowHashes(connection, from, keys);
        if (found.isEmpty()) {
            // If no sampled key is left, their partition may have been loaded with other keys.
            boolean mayHaveOtherKeys = readRowHashes(connection, keys).isEmpty()
                    && !isPurgedUpTo(connection, keys.get(keys.size() - 1), from);
            return mayHaveOtherKeys ? Finding.UNCLEAR : judgeSameStorage(allRows);
        }
        List<TableSample.Row> inNewPartitions = sample.rows().stream()
                .filter(row -> found.containsKey(RowKey.decode(row.key())))
                .toList();
        return judgeNewStorage(compareRows(connection, inNewPartitions));
    }

    /** Returns whether the table now begins after a key, in an old partition, as when its oldest month was dropped. */
    private boolean isPurgedUpTo(Connection connection, RowKey key, String newPartitions) throws SQLException {
        RowKey last = plan.key().supportsKeysetPagination() ? plan.key().queryLastKey(connection) : null;
        RowKey first = last == null ? null : plan.key().queryKeyAtOffset(connection, null, last, 1);
        return first != null
                && plan.key().queryKeyAtOffset(connection, null, key, 1) == null
                && readRowHashes(connection, newPartitions, List.of(first)).isEmpty();
    }

    private SampleComparison compareRows(Connection connection, List<TableSample.Row> sampled) throws SQLException {
        List<TableSample.Row> changed =
                sampled.stream().filter(row -> !isWitness(row)).toList();
        Map<RowKey, String> hashes = readRowHashes(connection, decodeKeys(changed));
        Map<RowKey, String> otherHashes = readHashesOfOtherColumns(connection, changed);
        List<RowState> states = new ArrayList<>();
        for (TableSample.Row row : changed) {
            RowKey key = RowKey.decode(row.key());
            String value = hashes.getOrDefault(key, DELETED);
            if (row.after().equals(value)) {
                states.add(row.rest().equals(otherHashes.getOrDefault(key, "")) ? RowState.UNTOUCHED : RowState.KEPT);
            } else if (row.before().equals(value)) {
                states.add(RowState.REVERTED);
            } else if (value.equals(DELETED) || samplesUnchangedRows()) {
                states.add(RowState.MISSING);
            } else {
                states.add(row.rest().equals(otherHashes.get(key)) ? RowState.OVERWRITTEN : RowState.REPLACED);
            }
        }
        return new SampleComparison(List.copyOf(states));
    }

    private static List<RowKey> decodeKeys(List<TableSample.Row> rows) {
        return rows.stream().map(row -> RowKey.decode(row.key())).toList();
    }

    /**
     * Returns whether most of the next rows of a key list no longer exist, as after a reload with different keys. The
     * sample of a delete cannot reveal such a reload, because the sampled rows are deleted anyway.
     */
    public boolean areUpcomingKeysMissing(Connection connection, TableSample sample, List<RowKey> next)
            throws SQLException {
        ChangeWithWhereClause matching = plan.matching();
        if (matching == null || next.isEmpty() || hasSameRelfilenode(connection, sample)) {
            return false;
        }
        List<RowKey> examined = next.subList(0, Math.min(CANDIDATES, next.size()));
        int present = readRowHashes(connection, examined).size();
        // The application may well have deleted the last few listed rows, so for those the witnesses must be gone, too.
        boolean isMostlyGone = examined.size() >= ROWS_PER_CHUNK
                ? 2 * present < examined.size()
                : present == 0 && hasRowsButNoWitness(connection, sample);
        // The missing rows may have been deleted by cascades or triggers of the job's own deletes.
        return isMostlyGone && !plan.deleteCascadesToSameTable(connection, dialect);
    }

    private boolean hasRowsButNoWitness(Connection connection, TableSample sample) throws SQLException {
        List<RowKey> witnesses = sample.rows().stream()
                .filter(this::isWitness)
                .map(row -> RowKey.decode(row.key()))
                .toList();
        return readRowHashes(connection, witnesses).isEmpty() && plan.key().queryLastKey(connection) != null;
    }

    /**
     * Returns whether the table's OID and relfilenode are unchanged, which rules out a {@code TRUNCATE}. Always false
     * for a partitioned table, whose relfilenode is always 0.
     */
    private boolean hasSameRelfilenode(Connection connection, TableSample sample) throws SQLException {
        String identity = dialect.tableStorageId(connection, plan.key().table());
        return !identity.isEmpty() && !identity.endsWith(".0") && identity.equals(sample.identity());
    }

    private Map<RowKey, String> readRowHashes(Connection connection, List<RowKey> keys) throws SQLException {
        return readRowHashes(connection, plan.key().table(), keys);
    }

    private Map<RowKey, String> readRowHashes(Connection connection, String from, List<RowKey> keys)
            throws SQLException {
        return from.isEmpty() || keys.isEmpty()
                ? Map.of()
                : readRowHashes(connection, from, "", "TRUE", new ChunkRows.ByKeys(keys), keys.size());
    }

    private Map<RowKey, String> readRowHashes(
            Connection connection, String from, String alias, String where, ChunkRows rows, int limit)
            throws SQLException {
        return readHashes(connection, hash, from, alias, where, rows, limit);
    }

    private Map<RowKey, String> readHashes(
            Connection connection,
            String expression,
            String from,
            String alias,
            String where,
            ChunkRows rows,
            int limit)
            throws SQLException {
        TableKey key = plan.key().of(alias);
        Condition condition = key.chunkCondition(rows);
        String select = "SELECT " + key.selectList() + ", " + expression + " FROM " + from + " WHERE (" + where
                + ") AND " + condition.sql() + " LIMIT " + limit;
        Map<RowKey, String> hashes = new LinkedHashMap<>();
        try (BoundStatement statement =
                        Sql.prepare(connection, select, condition.values().toArray());
                ResultSet row = statement.executeQuery()) {
            while (row.next()) {
                hashes.put(key.readKey(row), row.getString(key.columnNames().size() + 1));
            }
        }
        return hashes;
    }
}
