package dev.freno.client.change.chunk;

import dev.freno.client.change.checkpoint.CheckpointStore;
import dev.freno.client.change.chunk.Chunker.Position;
import dev.freno.client.change.plan.ChangePlan;
import dev.freno.client.change.plan.Dependencies;
import dev.freno.client.change.sql.ChunkRows;
import dev.freno.client.change.sql.Dialect;
import dev.freno.client.change.sql.Key;
import dev.freno.client.change.sql.Sessions;
import dev.freno.client.change.sql.Sql;
import dev.freno.client.change.sql.Sql.Condition;
import dev.freno.client.change.sql.Template;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * From key to key of the rows that matched at the beginning. They are noted first, by one query. Reads only these rows,
 * so it is the way if an index finds them; and the only way if a row that is changed can have others match.
 *
 * <p>A place is the number of a part of the list, and that of a key in it.
 */
public final class KeyListChunker implements Chunker {
    /** Marks the end of a list among the ends of jobs, and no key begins with it. */
    private static final String MARK = "=";

    /** Between two keys of a part, and between a key and its versions. Keys are encoded. */
    private static final String LINE = "\n";

    private static final String CELL = " ";

    /** A part has to fit into a text of MySQL. */
    private static final int LONGEST_PART = 60_000;

    private static final List<String> START = List.of("0", "0");
    private static final int FETCHED = 5_000;

    /** They are in memory until the last one is read. */
    private static final int MOST_ROWS = 10_000_000;

    private final ChangePlan work;
    private final ChangePlan.Matching matching;
    private final Dialect dialect;
    private final Sessions sessions;

    /** Keeps the list; null if it is only in memory, in {@link #parts}. */
    private final @Nullable CheckpointStore saved;

    private List<String> parts = List.of();

    /** What the versions of a row are read with; empty if each row is judged when its turn comes. */
    private final List<String> versions;

    /** Those of rows that this run has changed: a trigger or a foreign key may have changed others of the list, too. */
    private final Set<String> own = new HashSet<>();

    private int openPart = -1;
    private String[] open = {};

    public KeyListChunker(
            Connection connection,
            ChangePlan work,
            ChangePlan.Matching matching,
            Dialect dialect,
            Sessions sessions,
            @Nullable CheckpointStore saved)
            throws SQLException {
        this.work = work;
        this.matching = matching;
        this.dialect = dialect;
        this.sessions = sessions;
        this.saved = saved;
        // A cart is unchanged when somebody orders it. Only the condition shows that the cart has to stay.
        boolean testsEachRow = matching.reason().isEmpty()
                || new Dependencies(connection, dialect)
                        .readsOnlyOtherTables(work.key().table(), Template.of(connection, matching.where()));
        this.versions = testsEachRow
                ? List.of()
                : dialect.versions(connection, work.key().table());
    }

    public static boolean isEnd(String end) {
        return end.startsWith(MARK);
    }

    @Override
    public Position begin(Connection connection) throws SQLException {
        long rows = 0;
        List<String> found = new ArrayList<>();
        StringBuilder part = new StringBuilder();
        sessions.begin(connection, Sessions.Purpose.SEARCH);
        try (PreparedStatement select =
                connection.prepareStatement(work.select(versions, "(" + matching.where() + ")") + order(connection))) {
            select.setFetchSize(FETCHED);
            try (ResultSet row = select.executeQuery()) {
                while (row.next()) {
                    String line = line(row, versions.size());
                    if (part.length() + line.length() > LONGEST_PART) {
                        found.add(part.toString());
                        part.setLength(0);
                    }
                    part.append(part.length() == 0 ? "" : LINE).append(line);
                    if (++rows > MOST_ROWS) {
                        throw new IllegalStateException(
                                "more than " + MOST_ROWS
                                        + " rows match, which are too many to note their keys. Do them in parts, such as year by year");
                    }
                }
            }
        }
        sessions.begin(connection, Sessions.Purpose.CHANGE);
        if (rows == 0) {
            return Position.nothing();
        }
        found.add(part.toString());
        openPart = -1;
        if (saved == null) {
            parts = found;
        } else {
            saved.writeKeys(connection, found);
        }
        return Position.before(MARK + found.size(), rows);
    }

    /** Rows that refer to others usually have higher keys, and have to go first. */
    private String order(Connection connection) throws SQLException {
        return work.isDelete() && dialect.refersToItself(connection, work.key().table())
                ? " ORDER BY "
                        + String.join(" DESC, ", work.key().of(matching.alias()).names()) + " DESC"
                : "";
    }

    /**
     * The key of a row, and its versions.
     *
     * @param more how many columns follow the key
     */
    private String line(ResultSet row, int more) throws SQLException {
        StringBuilder line = new StringBuilder(work.key().key(row).encoded());
        for (int i = 1; i <= more; i++) {
            line.append(CELL).append(row.getString(work.key().names().size() + i));
        }
        return line.toString();
    }

    @Override
    public Chunk next(Connection connection, Position before, int rows) throws SQLException {
        List<String> at = before.at() == null ? START : Key.decoded(before.at()).parts();
        int part = Integer.parseInt(at.get(0));
        int first = Integer.parseInt(at.get(1));
        if (part != openPart) {
            open = (saved == null ? parts.get(part) : saved.readKeys(connection, part)).split(LINE, -1);
            openPart = part;
        }
        int end = Math.min(open.length, first + rows);
        List<String> lines = Arrays.asList(open).subList(first, end);
        long began = System.nanoTime();
        int changed = change(connection, lines);
        long nanos = System.nanoTime() - began;
        boolean isLast = end == open.length && before.end().equals(MARK + (part + 1));
        String place = isLast ? before.end() : end == open.length ? (part + 1) + ",0" : part + "," + end;
        if (isLast && saved != null) {
            saved.forgetKeys(connection);
        }
        return new Chunk(before.after(place, lines.size(), changed), changed, nanos);
    }

    private int change(Connection connection, List<String> lines) throws SQLException {
        if (versions.isEmpty()) {
            return work.execute(
                    connection, work.statements(), new ChunkRows.Listed(keys(lines.stream())), lines.size());
        }
        List<Key> chosen = chosen(connection, lines);
        if (chosen.isEmpty()) {
            return 0;
        }
        int changed = work.execute(connection, matching.chosen(), new ChunkRows.Listed(chosen), chosen.size());
        String version = dialect.ownVersion(connection);
        if (version != null) {
            own.add(version);
        }
        return changed;
    }

    private static List<Key> keys(Stream<String> lines) {
        return lines.map(line -> Key.decoded(line.split(CELL, 2)[0])).collect(Collectors.toList());
    }

    /**
     * Those that are as they were when they were noted, and those that others have changed since, and that match now.
     */
    private List<Key> chosen(Connection connection, List<String> lines) throws SQLException {
        Set<String> noted = new HashSet<>(); // a key with each of its versions
        for (String line : lines) {
            String[] cells = line.split(CELL, -1);
            Arrays.stream(cells, 1, cells.length).forEach(version -> noted.add(cells[0] + CELL + version));
        }
        List<Key> chosen = new ArrayList<>();
        List<Key> others = new ArrayList<>();
        for (String line : select(connection, versions.subList(0, 1), "TRUE", keys(lines.stream()))) {
            String version = line.substring(line.indexOf(CELL) + 1);
            (noted.contains(line) || own.contains(version) ? chosen : others).addAll(keys(Stream.of(line)));
        }
        if (!others.isEmpty()) {
            chosen.addAll(keys(select(connection, List.of(), "(" + matching.where() + ")", others).stream()));
        }
        return chosen;
    }

    /**
     * Reads those of some rows for which a condition is true, and keeps others from changing them until the end of the
     * transaction.
     */
    private List<String> select(Connection connection, List<String> more, String condition, List<Key> keys)
            throws SQLException {
        Condition listed = work.key().of(matching.alias()).condition(new ChunkRows.Listed(keys));
        List<String> lines = new ArrayList<>();
        try (PreparedStatement statement = Sql.prepare(
                        connection,
                        work.select(more, condition + " AND " + listed.sql()) + dialect.lock(),
                        listed.values().toArray());
                ResultSet row = statement.executeQuery()) {
            while (row.next()) {
                lines.add(line(row, more.size()));
            }
        }
        return lines;
    }

    @Override
    public String toText(String place) {
        return "";
    }
}
