package dev.freno.client.change.chunk;

import dev.freno.client.change.checkpoint.TableSample;
import dev.freno.client.change.plan.ChangePlan;
import dev.freno.client.change.plan.ChangePlan.Matching;
import dev.freno.client.change.sql.ChunkRows;
import dev.freno.client.change.sql.Dialect;
import dev.freno.client.change.sql.Key;
import dev.freno.client.change.sql.Sql;
import dev.freno.client.change.sql.Sql.Condition;
import dev.freno.client.change.sql.TableKey;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Notices that a table was emptied and loaded again while its job was stopped. Resuming would then skip the first rows.
 *
 * <p>The catalog cannot tell: {@code TRUNCATE} leaves no trace in that of MySQL, and in that of PostgreSQL it looks like
 * {@code VACUUM FULL}. So the checkpoint has a sample of changed rows, and a resumed job looks whether its changes are
 * still in them.
 *
 * <p>Immutable.
 */
public final class ReloadDetector {
    private static final int SAMPLE_SIZE = 16;
    private static final int ROWS_PER_CHUNK = 4;

    /** Once the sample is full, only one in so many chunks renews a part of it. */
    private static final int CHUNKS_PER_RENEWAL = 32;

    /** If the condition is too expensive to evaluate twice, so many candidates are read in the hope that some match. */
    private static final int CANDIDATES = 200;

    /** The sample has to fit into the checkpoint. */
    private static final int LONGEST_KEY = 500;

    /** Instead of the hash of a row that is not there. */
    private static final String DELETED = "";

    private final Dialect dialect;
    private final ChangePlan plan;
    private final String hash;

    public ReloadDetector(Connection connection, Dialect dialect, ChangePlan plan) throws SQLException {
        this.dialect = dialect;
        this.plan = plan;
        List<String> columns =
                plan.tellingColumns(dialect.columns(connection, plan.key().table()));
        // For a delete, or without the right to read an assigned column, the sample shows whether its rows exist.
        boolean isReadable = !plan.isDelete()
                && !columns.isEmpty()
                && Sql.isAllowed(
                        connection,
                        "SELECT " + String.join(", ", columns) + " FROM "
                                + plan.key().table() + " LIMIT 0");
        this.hash = dialect.hash(isReadable ? columns : plan.key().names());
    }

    /** The sample of a job that has changed no row yet. */
    public TableSample begin(Connection connection) throws SQLException {
        return new TableSample(dialect.identity(connection, plan.key().table()), List.of());
    }

    /** Whether the chunk with this number adds rows to the sample. */
    public boolean wantsRows(TableSample sample, long chunk) {
        return sample.rows().size() < SAMPLE_SIZE || chunk % CHUNKS_PER_RENEWAL == 0;
    }

    /** The hashes of some rows of a chunk, before it is changed. */
    public Map<Key, String> readBefore(Connection connection, ChunkRows rows) throws SQLException {
        Matching matching = plan.matching();
        boolean isCheap = matching != null
                && matching.analysis().isStable()
                && !matching.analysis().readsOtherRows();
        return matching != null && isCheap
                ? read(connection, matching.from(), matching.alias(), matching.where(), rows, ROWS_PER_CHUNK)
                : read(connection, plan.key().table(), "", "TRUE", rows, CANDIDATES);
    }

    /** Adds rows that the open transaction has changed, and drops the oldest but for those of the first chunk. */
    public TableSample extend(Connection connection, TableSample sample, Map<Key, String> before) throws SQLException {
        List<TableSample.Row> changed = new ArrayList<>();
        List<TableSample.Row> unchanged = new ArrayList<>();
        Map<Key, String> after = read(connection, List.copyOf(before.keySet()));
        before.forEach((key, hashBefore) -> {
            TableSample.Row row = new TableSample.Row(key.encoded(), hashBefore, after.getOrDefault(key, DELETED));
            if (row.key().length() <= LONGEST_KEY) {
                (row.before().equals(row.after()) ? unchanged : changed).add(row);
            }
        });
        // A copy leaves its rows unchanged. They still show whether the table has been loaded with other rows.
        boolean isCopy = !plan.isDelete() && !plan.tables().contains(plan.key().table());
        List<TableSample.Row> rows = new ArrayList<>(sample.rows());
        (isCopy ? unchanged : changed).stream().limit(ROWS_PER_CHUNK).forEach(rows::add);
        while (rows.size() > SAMPLE_SIZE) {
            rows.remove(ROWS_PER_CHUNK);
        }
        return new TableSample(sample.identity(), List.copyOf(rows));
    }

    /** Whether the table seems to have lost the changes that the job has made. */
    public boolean isReloaded(Connection connection, TableSample sample) throws SQLException {
        if (hasSameStorage(connection, sample)) {
            return false;
        }
        Map<Key, String> now = read(
                connection,
                sample.rows().stream().map(row -> Key.decoded(row.key())).toList());
        int intact = 0;
        int reverted = 0;
        for (TableSample.Row row : sample.rows()) {
            String value = now.getOrDefault(Key.decoded(row.key()), DELETED);
            intact += row.after().equals(value) ? 1 : 0;
            reverted += row.before().equals(value) && !row.after().equals(value) ? 1 : 0;
        }
        // A row with a third value, or a missing row, can be the work of the application.
        return !sample.rows().isEmpty() && (intact == 0 || reverted > intact);
    }

    /**
     * Whether most of the next rows of a key list are gone, as after a new load with other keys. The sample of a delete
     * cannot show that, because its rows are gone in either case.
     */
    public boolean hasLostListedRows(Connection connection, TableSample sample, List<Key> next) throws SQLException {
        Matching matching = plan.matching();
        if (matching == null || next.size() < ROWS_PER_CHUNK || hasSameStorage(connection, sample)) {
            return false;
        }
        List<Key> examined = next.subList(0, Math.min(CANDIDATES, next.size()));
        boolean isMostlyGone = 2 * read(connection, examined).size() < examined.size();
        // The job's own cascades and triggers can have deleted them.
        return isMostlyGone && !plan.deletesOtherRowsOfItsTable(connection, dialect);
    }

    /** A partitioned table has no storage of its own, so the second half of its identity is always 0. */
    private boolean hasSameStorage(Connection connection, TableSample sample) throws SQLException {
        String identity = dialect.identity(connection, plan.key().table());
        return !identity.isEmpty() && !identity.endsWith(".0") && identity.equals(sample.identity());
    }

    private Map<Key, String> read(Connection connection, List<Key> keys) throws SQLException {
        return keys.isEmpty()
                ? Map.of()
                : read(connection, plan.key().table(), "", "TRUE", new ChunkRows.Listed(keys), keys.size());
    }

    private Map<Key, String> read(
            Connection connection, String from, String alias, String where, ChunkRows rows, int limit)
            throws SQLException {
        TableKey key = plan.key().of(alias);
        Condition condition = key.condition(rows);
        String select = "SELECT " + key.read() + ", " + hash + " FROM " + from + " WHERE (" + where + ") AND "
                + condition.sql() + " LIMIT " + limit;
        Map<Key, String> hashes = new LinkedHashMap<>();
        try (PreparedStatement statement =
                        Sql.prepare(connection, select, condition.values().toArray());
                ResultSet row = statement.executeQuery()) {
            while (row.next()) {
                hashes.put(key.key(row), row.getString(key.names().size() + 1));
            }
        }
        return hashes;
    }
}
