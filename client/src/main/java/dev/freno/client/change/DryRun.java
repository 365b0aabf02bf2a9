package dev.freno.client.change;

import dev.freno.client.change.chunk.Chunker;
import dev.freno.client.change.chunk.Chunker.Position;
import dev.freno.client.change.chunk.KeysetChunker;
import dev.freno.client.change.plan.ChangePlan;
import dev.freno.client.change.sql.ChunkRows;
import dev.freno.client.change.sql.Dialect;
import dev.freno.client.change.sql.Key;
import dev.freno.client.change.sql.Template;
import java.math.BigInteger;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/** Does a chunk or two of a job within a transaction that is rolled back afterwards. Confined to a thread. */
final class DryRun {
    /** As many as a job begins with. */
    private static final int FIRST = 100;

    /** More of them say more about the time, unless the first ones took long. */
    private static final int MORE = 900;

    private static final long QUICK_NANOS = Duration.ofMillis(100).toNanos();

    /** In a smaller table a scan is as good as an index. */
    private static final long SMALL_TABLE = 10_000;

    private static final int EXAMPLES = 3;
    private static final int LONGEST_EXAMPLE = 300;

    private final Connection connection;
    private final Dialect dialect;
    private final ChangePlan work;
    private final Chunker route;
    private long rows;
    private long changed;
    private long workedNanos;

    DryRun(Connection connection, Dialect dialect, ChangePlan work, Chunker route) {
        this.connection = connection;
        this.dialect = dialect;
        this.work = work;
        this.route = route;
    }

    /**
     * Tries the first rows, and if none of them would change, some from the middle.
     *
     * @throws IllegalArgumentException if something that would be changed cannot roll back
     */
    ChangeJob.Trial run() throws SQLException {
        for (String table : work.tables()) {
            String engine = dialect.engineWithoutRollback(connection, table);
            if (engine != null) {
                throw new IllegalArgumentException(
                        table.replace("`", "") + " cannot be tried: its engine, " + engine + ", does not undo changes");
            }
        }
        Set<String> warnings = new LinkedHashSet<>();
        if (work.isDelete()) {
            dialect.unindexedReferences(connection, work.key().table())
                    .forEach(columns -> warnings.add(
                            columns + " refers to it without an index: each deleted row reads that whole table"));
        }
        List<String> examples = examples();
        Position before = route.begin(connection);
        if (!before.finished()) {
            if (route instanceof KeysetChunker && work.key().estimatedRows(connection) > SMALL_TABLE) {
                explain(before, warnings);
            }
            sample(before);
            if (changed == 0 && route instanceof KeysetChunker && work.key().isWholeNumber()) {
                sample(middle(before));
            }
        }
        return new ChangeJob.Trial(rows, changed, Duration.ofNanos(workedNanos), List.copyOf(warnings), examples);
    }

    private Position middle(Position before) throws SQLException {
        BigInteger end = new BigInteger(before.end());
        Key first = work.key().next(connection, null, Key.decoded(before.end()), 1);
        BigInteger begin = first == null ? end : new BigInteger(first.parts().get(0));
        return new Position(begin.add(end).shiftRight(1).toString(), before.end(), 0, 0, 0, 0, false);
    }

    private void sample(Position before) throws SQLException {
        long worked = workedNanos;
        Position next = chunk(before, FIRST);
        if (workedNanos - worked < QUICK_NANOS && !next.finished()) {
            chunk(next, MORE);
        }
    }

    private Position chunk(Position before, int size) throws SQLException {
        Chunker.Chunk chunk = route.next(connection, before, size);
        rows += chunk.after().seen() - before.seen();
        changed += chunk.changed();
        workedNanos += Math.max(0, chunk.nanos());
        return chunk.after();
    }

    private void explain(Position before, Set<String> warnings) throws SQLException {
        Key end = Key.decoded(before.end());
        Key last = work.key().next(connection, null, end, FIRST);
        for (Template statement : work.statements()) {
            try (PreparedStatement plan = work.key()
                    .prepare(
                            connection,
                            dialect.explain(),
                            statement,
                            new ChunkRows.Range(null, last == null ? end : last))) {
                dialect.warnings(plan.executeQuery())
                        .forEach(step -> warnings.add("for each chunk, the database plans this: " + step));
            }
        }
    }

    /** Some of the rows that would be changed, with the names of their columns. */
    private List<String> examples() throws SQLException {
        List<String> examples = new ArrayList<>();
        ChangePlan.Matching matching = work.matching();
        if (matching == null) {
            return examples;
        }
        try (PreparedStatement statement = connection.prepareStatement(
                        "SELECT * FROM " + matching.from() + " WHERE (" + matching.where() + ") LIMIT " + EXAMPLES);
                ResultSet row = statement.executeQuery()) {
            while (row.next()) {
                StringBuilder text = new StringBuilder();
                for (int i = 1; i <= row.getMetaData().getColumnCount(); i++) {
                    text.append(i == 1 ? "" : ", ")
                            .append(row.getMetaData().getColumnLabel(i))
                            .append(" = ")
                            .append(row.getString(i));
                }
                examples.add(
                        text.length() > LONGEST_EXAMPLE ? text.substring(0, LONGEST_EXAMPLE) + " …" : text.toString());
            }
        }
        return examples;
    }
}
