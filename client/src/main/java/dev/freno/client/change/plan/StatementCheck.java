package dev.freno.client.change.plan;

import dev.freno.client.change.sql.Dialect;
import dev.freno.client.change.sql.Query;
import dev.freno.client.change.sql.TableKey;
import dev.freno.client.change.sql.Template;
import dev.freno.client.change.sql.Template.Use;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Checks that statements with {@code {chunk}} have the same result chunk by chunk as they would have on the whole
 * table. The statements are only explained, never executed. {@link WholeTableClauses}, {@link ChunkExplainer} and
 * {@link ReadWriteOverlap} do parts of this check.
 */
final class StatementCheck {
    /** The tokens before a subquery that only filters the rows of its outer query. */
    private static final Set<String> FILTERS =
            Set.of("IN", "EXISTS", "ANY", "SOME", "ALL", "ARRAY", "AS", "MATERIALIZED", "=", "<", ">");

    private static final String[] AFTER_WHERE = {"UNION", "ON", "GROUP", "ORDER", "LIMIT", "RETURNING"};

    private static final Set<String> CHANCE =
            Set.of("RAND", "RANDOM_BYTES", "UUID", "UUID_SHORT", "SYSDATE", "NEXTVAL");

    private final Connection connection;
    private final Dialect dialect;
    private final Dependencies tables;
    private final TableKey key;

    /** The name of the job's table in messages. */
    private final String table;

    private boolean isCheckingProposal;

    StatementCheck(Connection connection, Dialect dialect, TableKey key) {
        this.connection = connection;
        this.dialect = dialect;
        this.tables = new Dependencies(connection, dialect);
        this.key = key;
        this.table = key.table().replace("`", "");
    }

    /**
     * Returns the table that a statement updates or deletes from.
     *
     * @throws IllegalArgumentException if the statement changes no table, or several
     */
    static String changed(Template statement) {
        Set<String> changed = statement.parts().stream()
                .flatMap(part -> part.changed().stream())
                .map(Use::table)
                .collect(Collectors.toSet());
        if (changed.size() != 1) {
            throw new IllegalArgumentException("--table is missing: along which table does this go? " + statement);
        }
        return changed.iterator().next();
    }

    /**
     * Refuses statements that would have another result in chunks than on the whole table.
     *
     * @return the statement split at its {@code WHERE}, if the job is a single {@code DELETE} or {@code UPDATE} of the
     *     chunked table; otherwise null
     * @throws IllegalArgumentException if the statements are unsafe; the message proposes a corrected statement if
     *     possible
     * @throws SQLException if the database rejects a statement
     */
    @Nullable RowChange check(List<Template> statements) throws SQLException {
        List<Template> parts =
                statements.stream().filter(statement -> !statement.is(0, "SET")).toList();
        if (parts.isEmpty()) {
            throw new IllegalArgumentException("a job needs a statement");
        }
        // The condition of a move is not compared with the job's writes here: if they overlap, the move gets a key
        // list.
        boolean isMove = statements.size() == 2
                && RowChange.isMove(statements.get(0), statements.get(1))
                && new Query(statements.get(1), 0).sources.size() == 1
                && !statements.get(1).chunks().isEmpty()
                && RowChange.of(statements.get(1), key) != null;
        RowChange rows = null;
        int volatileStatements = 0;
        ReadWriteOverlap overlap = new ReadWriteOverlap(tables);
        for (Template statement : parts) {
            checkLimit(statement);
            Set<Use> limited = limited(statement);
            Joins joins = Joins.of(connection, dialect, statement, key);
            if (joins != null && joins.changesSeveralTables()) {
                checkSeveralTargets(statement, joins);
            } else {
                checkOnce(statement, limited);
            }
            volatileStatements += parts.size() > 1 && isVolatile(statement) ? 1 : 0;
            rows = statements.size() == 1 && statement.changed().equals(limited) ? RowChange.of(statement, key) : null;
            if (rows == null) {
                overlap.addWrites(statement);
                int end = isMove ? statement.find(0, "WHERE") : statement.tokens.size();
                overlap.addFunctionReads(statement.text(0, end));
                for (Use use : tablesOutsideOfChunk(statement, limited)) {
                    if (use.at() < end
                            && (parts.size() > 1 || joins == null || !joins.isUnaffectedByEarlierChunks(use))) {
                        overlap.addTableRead(use.table());
                    }
                }
                if (!isMove) {
                    overlap.addConditionReads(statement, limited);
                }
            }
        }
        overlap.check();
        if (volatileStatements > 1) {
            throw new IllegalArgumentException(
                    "chance or the clock can select other rows in the next statement. Write now()"
                            + " for the time. For others, first note in a column which rows are meant");
        }
        return rows;
    }

    /** The tables of which a statement can read rows that belong to other chunks. */
    private List<Use> tablesOutsideOfChunk(Template statement, Set<Use> limited) {
        Set<Use> changed = statement.changed();
        return statement.tables().stream()
                .filter(use -> !changed.contains(use) && !limited.contains(use) && !statement.is(use.at() - 1, "INTO"))
                .filter(use -> statement.chunks().stream()
                        .noneMatch(i ->
                                selectsKeysOfChunk(statement, i) && statement.query(statement.query(i)) == use.query()))
                .toList();
    }

    private void checkLimit(Template statement) throws SQLException {
        int chunks = statement.chunks().size();
        if (chunks == 0) {
            throw refusal(statement, "without {chunk} this would change all rows at once");
        }
        WholeTableClauses.check(statement, key);
        ChunkExplainer explainer = new ChunkExplainer(connection, dialect, key);
        if (explainer.readsRows(statement, -1)) {
            throw refusal(statement + proposal(statement), "this would change rows outside of the chunk");
        }
        // A branch that reads no table, such as SELECT 0, 'unknown', leaves no trace in the query plan.
        long unions = IntStream.range(0, statement.tokens.size())
                .filter(i -> statement.isKeyword(i, Set.of("UNION"))
                        && enclosesChunk(statement, statement.tokens.get(i).group()))
                .count();
        if (unions >= chunks) {
            throw refusal(
                    statement, "a branch of the UNION would be repeated in each chunk. Make it a statement of its own");
        }
        for (int i = 0; chunks > 1 && i < chunks; i++) {
            if (!explainer.readsRows(statement, i)) {
                throw refusal(statement, "write {chunk} only once, since related rows can be in different chunks");
            }
        }
    }

    /** Whether a {@code {chunk}} is within a pair of parentheses; -1 stands for the whole statement. */
    private static boolean enclosesChunk(Template statement, int open) {
        return open < 0
                || statement.chunks().stream().anyMatch(chunk -> chunk > open && chunk < statement.closing(open));
    }

    /**
     * Builds the advice to move {@code {chunk}} to the outermost {@code WHERE}. A rewritten statement is included only
     * if it passes all checks.
     */
    private String proposal(Template statement) throws SQLException {
        int where = statement.find(0, "WHERE");
        int first = statement.chunks().get(0);
        if (!isCheckingProposal && first > where && statement.find(where, AFTER_WHERE) == statement.tokens.size()) {
            String condition = statement
                    .of(statement.text(where + 1, statement.tokens.size()))
                    .with(alias -> "\0")
                    .replaceAll("(?i) ?AND +\0|\0 +AND ", "")
                    .replace("\0", "TRUE");
            String chunk =
                    statement.query(first) == 0 ? statement.tokens.get(first).text() : Template.CHUNK;
            Template other = statement.of(statement.text(0, where) + " WHERE (" + condition + ") AND " + chunk);
            isCheckingProposal = true;
            try {
                check(List.of(other));
                return "\nWrite " + other;
            } catch (SQLException | IllegalArgumentException refused) {
                // For example, the outermost query has no table with the job's key.
            } finally {
                isCheckingProposal = false;
            }
        }
        return "\nWrite AND {chunk} at the end of the outermost condition, for the table that is changed";
    }

    /** Returns the table references to which a {@code {chunk}} applies, and refuses any that is not the job's table. */
    private Set<Use> limited(Template statement) throws SQLException {
        Set<Use> limited = new LinkedHashSet<>();
        for (int chunk : statement.chunks()) {
            List<String> alias =
                    statement.of(statement.tokens.get(chunk).alias()).name(0);
            List<Use> named = statement.named(chunk, alias.isEmpty() ? "" : alias.get(alias.size() - 1));
            Use own = null;
            for (Use use : named) {
                own = own == null && isOwn(use) ? use : own;
            }
            if (own == null) {
                String other = named.isEmpty() ? "a query" : named.get(0).table();
                String where = "{chunk} is of " + other + ", but the job goes along " + table;
                throw refusal(statement + proposal(statement), where + ". Write that table's {chunk}, or add --table");
            }
            limited.add(own);
            int place = own.at();
            if (IntStream.range(own.query(), statement.tokens.size())
                    .filter(i -> statement.is(i + 1, "JOIN") || statement.is(i + 1, "OUTER"))
                    .anyMatch(i -> statement.is(i, "FULL") || statement.is(i, i < place ? "LEFT" : "RIGHT"))) {
                throw refusal(statement, "write JOIN, since rows that have none in " + table + " would be in no chunk");
            }
        }
        return limited;
    }

    private boolean isOwn(Use use) throws SQLException {
        return tables.fullName(use.table()).equalsIgnoreCase(tables.fullName(key.table()));
    }

    /** Refuses a statement that would change or copy a row twice: in two chunks, or again after its key has changed. */
    private void checkOnce(Template statement, Set<Use> limited) throws SQLException {
        boolean selectsKeysOfChunk =
                statement.chunks().stream().allMatch(chunk -> selectsKeysOfChunk(statement, chunk));
        for (Use use : statement.changed()) {
            if (isOwn(use) && !limited.contains(use)) {
                throw refusal(
                        statement + proposal(statement), "the changed rows of " + table + " need their own {chunk}");
            }
            if (isOwn(use) && !statement.is(use.query(), "DELETE")) {
                checkKey(statement);
            }
            if (!isOwn(use) && !statement.is(use.query(), "DELETE") && !selectsKeysOfChunk) {
                String other = use.table();
                throw refusal(
                        statement,
                        "rows of " + other + " can be in several chunks of " + table + ": use --table " + other);
            }
        }
        for (Use use : statement.tables()) {
            if (statement.is(use.at() - 1, "INTO") && !statement.is(use.query(), "MERGE") && isOwn(use)) {
                throw refusal(
                        statement, "this would copy the new rows of " + table + " again. Use another table first");
            }
        }
        if (statement.changed().isEmpty()
                && !selectsKeysOfChunk
                && statement.chunks().stream()
                        .anyMatch(i ->
                                isInFilter(statement, statement.tokens.get(i).group()))) {
            throw refusal(statement, "a row can be copied once for each chunk of " + table + ". Write its own {chunk}");
        }
    }

    private void checkSeveralTargets(Template statement, Joins joins) throws SQLException {
        if (statement.is(0, "UPDATE")) {
            checkKey(statement);
        }
        if (!joins.hasEachTargetInOneChunk()) {
            throw refusal(
                    statement,
                    "a row that this statement changes can be joined to several rows of " + table
                            + ", which would be in different chunks");
        }
    }

    /**
     * Refuses an {@code UPDATE} that assigns a key column: the row could move into a later chunk, and be updated again.
     */
    void checkKey(Template statement) {
        for (int i : statement.assigned()) {
            List<String> column = statement.name(i);
            String name = column.isEmpty() ? "" : column.get(statement.syntax.isPostgres ? 0 : column.size() - 1);
            if (key.names().stream()
                    .anyMatch(own -> statement.of(own).name(0).get(0).equalsIgnoreCase(name))) {
                throw refusal(
                        statement, "a row could be changed twice, since the job goes along " + table + " by " + name);
            }
        }
    }

    private static boolean isInFilter(Template statement, int group) {
        return group > 0
                && (FILTERS.contains(statement.tokens.get(group - 1).text().toUpperCase(Locale.ROOT))
                        || isInFilter(statement, statement.tokens.get(group).group()));
    }

    /**
     * Whether a {@code {chunk}} is in a subquery like {@code order_id IN (SELECT id FROM orders WHERE {chunk})}, which
     * assigns each outer row to exactly one chunk.
     */
    private boolean selectsKeysOfChunk(Template statement, int chunk) {
        int query = statement.query(chunk);
        int group = statement.tokens.get(query).group();
        int column = query + 2 * statement.name(query + 1).size() - 1;
        return group > 0
                && statement.is(group - 1, "IN")
                && key.names().size() == 1
                && statement.is(column + 1, "FROM")
                && statement.tables().stream()
                                .filter(use -> use.query() == query)
                                .count()
                        == 1
                && statement
                        .name(column)
                        .equals(statement.of(key.names().get(0)).name(0))
                && !isInFilter(statement, statement.tokens.get(group).group());
    }

    /**
     * Whether a statement's condition calls a volatile function such as {@code random()}, so that the same condition
     * can match other rows in the next statement.
     */
    private boolean isVolatile(Template statement) throws SQLException {
        int all = statement.tokens.size();
        int from = Math.min(statement.find(0, "WHERE"), statement.find(0, "FROM"));
        if (statement.syntax.isPostgres) {
            Stream<String> calls = IntStream.range(from, all)
                    .filter(i -> statement.is(i + 1, "("))
                    .mapToObj(i -> statement.tokens.get(i).text());
            return !tables.function(calls, "provolatile = 'v' OR proname = 'statement_timestamp'")
                    .isEmpty();
        }
        return IntStream.range(from, all).anyMatch(i -> statement.isKeyword(i, CHANCE) && statement.is(i + 1, "("));
    }

    static IllegalArgumentException refusal(Object statement, String reason) {
        return new IllegalArgumentException(reason + ": " + statement);
    }
}
