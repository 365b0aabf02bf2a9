package dev.freno.client.change.plan;

import dev.freno.client.change.sql.ChunkRows;
import dev.freno.client.change.sql.Dialect;
import dev.freno.client.change.sql.SqlFailure;
import dev.freno.client.change.sql.TableKey;
import dev.freno.client.change.sql.Template;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLTransientException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A {@link Task} as a database understands it.
 *
 * <p>Immutable.
 *
 * @param key that of the table whose rows are split into chunks
 * @param statements what to do with a chunk
 * @param tables those that rows are written to, or deleted from, one for each statement
 * @param matching which rows are changed; null if only the statements say that
 */
public record ChangePlan(
        TableKey key,
        List<Template> statements,
        List<String> tables,
        @Nullable Matching matching) {

    /** What is something else a moment later. */
    private static final Set<String> CLOCK = Set.of(
            "NOW",
            "CURRENT_TIMESTAMP",
            "CURRENT_TIME",
            "CURRENT_DATE",
            "LOCALTIMESTAMP",
            "LOCALTIME",
            "CURDATE",
            "CURTIME",
            "UTC_TIMESTAMP",
            "UTC_DATE",
            "UNIX_TIMESTAMP",
            "SYSDATE",
            "TRANSACTION_TIMESTAMP",
            "STATEMENT_TIMESTAMP",
            "CLOCK_TIMESTAMP",
            "AGE");

    /** Whether a statement can change each row of the chunk once, and no others. */
    private boolean isOwn(int statement) {
        return !statements.get(statement).is(0, "INSERT")
                && tables.get(statement).equals(key.table());
    }

    /** Why each row has to be judged before the first one is changed; empty if it need not. */
    public String reason() {
        return matching == null ? "" : matching.reason();
    }

    /** Whether the rows of a known condition are gone afterwards, so that nothing can be done to one twice. */
    public boolean isRepeatable() {
        return matching != null && matching.isGone();
    }

    /** Whether rows begin to match because time passes, so that more can be changed than were counted. */
    public boolean ages() {
        return matching != null && matching.ages();
    }

    /** Whether rows are gone afterwards. */
    public boolean isDelete() {
        return statements.get(statements.size() - 1).is(0, "DELETE");
    }

    /**
     * The rows that are changed.
     *
     * @param from the table as the condition names it, such as {@code orders o}
     * @param alias in front of its columns, such as {@code o.}; empty if there is none
     * @param where the condition
     * @param chosen what to do with rows of which it is known that they are meant, as {@link #statements}
     * @param isGone whether they are not there afterwards, so that nothing can be done to a row twice
     * @param reason why each row has to be judged before the first one is changed; empty if it need not
     * @param ages whether rows begin to match because time passes
     */
    public record Matching(
            String from,
            String alias,
            String where,
            List<Template> chosen,
            boolean isGone,
            String reason,
            boolean ages) {}

    /**
     * Asks the database what a task means.
     *
     * @throws IllegalArgumentException if it cannot be done in chunks, with what can
     */
    public static ChangePlan of(Connection connection, Dialect dialect, Task task) throws SQLException {
        if (task instanceof Task.Statements own) {
            return StatementCheck.work(connection, dialect, own);
        }
        if (task instanceof Task.Update update) {
            TableKey key = TableKey.of(connection, dialect, update.table());
            String change = "UPDATE " + key.table() + " SET " + Template.condition(connection, update.set());
            RowChange rows = new RowChange(change, key.table(), "", update.where(), update.set());
            return of(connection, dialect, key, List.of(), List.of(key.table()), rows);
        }
        Task.Delete delete = (Task.Delete) task;
        TableKey key = TableKey.of(connection, dialect, delete.table());
        String table = key.table();
        String archive = delete.archive();
        RowChange rows = new RowChange("DELETE FROM " + table, table, "", delete.where(), null);
        if (archive == null) {
            return of(connection, dialect, key, List.of(), List.of(table), rows);
        }
        String copy = copy(connection, dialect, table, archive);
        checkCopies(connection, dialect, table);
        return of(connection, dialect, key, List.of(copy), List.of(archive, table), rows);
    }

    /**
     * Plans a change of the rows that match one condition.
     *
     * @param copies what is done with the rows before they are changed, without the condition
     */
    public static ChangePlan of(
            Connection connection,
            Dialect dialect,
            TableKey key,
            List<String> copies,
            List<String> tables,
            RowChange rows)
            throws SQLException {
        String where = Template.condition(connection, rows.where());
        List<Template> judging = new ArrayList<>();
        List<Template> chosen = new ArrayList<>();
        for (String change :
                Stream.concat(copies.stream(), Stream.of(rows.change())).toList()) {
            judging.add(
                    Template.of(connection, change + " WHERE (" + where + ") AND " + rows.alias() + Template.CHUNK));
            chosen.add(Template.of(connection, change + " WHERE " + rows.alias() + Template.CHUNK));
        }
        Dependencies dependence = new Dependencies(connection, dialect);
        String set = rows.set();
        if (!copies.isEmpty()) {
            new MoveCheck(connection, dialect).check(key.table(), rows.from(), where);
        }
        if (set == null) {
            dependence.checkClearing(key.table());
        } else {
            new StatementCheck(connection, dialect, key).checkKey(judging.get(0));
            List<String> read = Template.of(connection, set).tables().stream()
                    .map(Template.Use::table)
                    .toList();
            dependence.checkReads(key.table(), read);
        }
        Template judged = Template.of(connection, where);
        String reason = dependence.reason(key.table(), judged, set == null);
        boolean ages = judged.has(CLOCK);
        return new ChangePlan(
                key,
                judging,
                tables,
                new Matching(rows.from(), rows.alias(), where, chosen, set == null, reason, ages));
    }

    /** The plain statements copy all rows before the first one is deleted. */
    public static void checkCopies(Connection connection, Dialect dialect, String table) throws SQLException {
        List<String> causes = dialect.followUps(connection, table);
        if (!causes.isEmpty()) {
            throw new IllegalArgumentException(causes.get(0) + " can change or delete other rows of " + table
                    + " when some are deleted, and these would not be copied as they are now. First copy all rows"
                    + " in a job of its own, INSERT … SELECT … WHERE … AND {chunk}, and then delete them");
        }
    }

    /** Copies rows by the names of their columns. */
    private static String copy(Connection connection, Dialect dialect, String table, String archive)
            throws SQLException {
        List<String> columns = dialect.columns(connection, table);
        List<String> present = dialect.columns(connection, archive);
        if (present.isEmpty()) {
            throw new IllegalArgumentException("there is no table " + archive + ". Create it like " + table + " first");
        }
        List<String> missing =
                columns.stream().filter(column -> !present.contains(column)).toList();
        if (!missing.isEmpty()) {
            throw new IllegalArgumentException(
                    archive + " has no column " + String.join(", ", missing).replace("`", "") + ", which " + table
                            + " has. Add it first: nothing was changed");
        }
        String names = columns.stream().collect(Collectors.joining(", "));
        return "INSERT INTO " + dialect.quoted(connection, archive) + " (" + names + ")" + dialect.overriding()
                + " SELECT " + names + " FROM " + table;
    }

    /** Reads the key of each row that matches, and what else is asked for. */
    public String select(List<String> more, String condition) {
        Matching rows = matching;
        if (rows == null) {
            throw new IllegalStateException("only the statements say which rows they change");
        }
        TableKey named = key.of(rows.alias());
        return "SELECT " + named.read() + more.stream().map(part -> ", " + part).collect(Collectors.joining())
                + " FROM " + rows.from() + " WHERE " + condition;
    }

    /** A chunk has more rows than were expected. It was rolled back, and has to be done again. */
    public static final class MoreRowsException extends SQLTransientException {
        private static final long serialVersionUID = 1;

        public final long rows;

        MoreRowsException(long rows) {
            super("there are more rows in the chunk than before", SqlFailure.CHANGED);
            this.rows = rows;
        }
    }

    /**
     * Does the work for a chunk, and returns how many rows the first statement has changed.
     *
     * @param its {@link #statements}, or those for rows that are chosen
     * @param most how many rows there can be
     * @throws IllegalStateException if more rows were changed than there are, or more of them deleted than copied
     */
    public int execute(Connection connection, List<Template> its, ChunkRows rows, long most) throws SQLException {
        int first = 0;
        for (int i = 0; i < its.size(); i++) {
            Template statement = its.get(i);
            int changed = execute(connection, statement, rows);
            first = i == 0 || its.get(i - 1).is(0, "SET") ? changed : first;
            if (changed > most && isOwn(i)) {
                refuse(connection, statement, rows, changed);
            }
            if (first < changed && RowChange.isMove(its.get(0), statement)) {
                throw new IllegalStateException("rolled back: of " + changed + " rows that would be deleted, only "
                        + first + " were copied. The others are in the new table already, or it does not accept them");
            }
        }
        return first;
    }

    private int execute(Connection connection, Template statement, ChunkRows rows) throws SQLException {
        try (PreparedStatement prepared = key.prepare(connection, "", statement, rows)) {
            if (!prepared.execute()) {
                return prepared.getUpdateCount();
            }
            int returned = 0;
            try (ResultSet row = prepared.getResultSet()) {
                while (row.next()) {
                    returned++;
                }
            }
            return returned;
        }
    }

    /**
     * Rolls back what has changed more rows than were in its chunk.
     *
     * @throws IllegalStateException if they are not there now
     * @throws MoreRowsException if they are: others have just added them, or several rows have the same key
     */
    private void refuse(Connection connection, Template statement, ChunkRows rows, int changed) throws SQLException {
        connection.rollback();
        long there = key.count(connection, rows);
        if (changed > there) {
            throw new IllegalStateException(
                    "rolled back, since this changed " + changed + " rows in a chunk of " + there + ": " + statement);
        }
        throw new MoreRowsException(there);
    }
}
