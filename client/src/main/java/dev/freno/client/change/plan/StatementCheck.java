package dev.freno.client.change.plan;

import dev.freno.client.change.sql.Dialect;
import dev.freno.client.change.sql.ParsedQuery;
import dev.freno.client.change.sql.RefusedException;
import dev.freno.client.change.sql.RefusedException.Reason;
import dev.freno.client.change.sql.SqlTemplate;
import dev.freno.client.change.sql.SqlTemplate.TableReference;
import dev.freno.client.change.sql.TableKey;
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
 * table. The statements are only explained, never executed. {@link UnchunkableClauseCheck}, {@link ChunkExplainer} and
 * {@link ReadWriteConflictCheck} do parts of this check.
 */
final class StatementCheck {
    /**
     * The tokens, such as {@code IN} and {@code EXISTS}, that introduce a subquery which only filters the outer rows.
     */
    private static final Set<String> TOKENS_BEFORE_FILTER_SUBQUERY =
            Set.of("IN", "EXISTS", "ANY", "SOME", "ALL", "ARRAY", "AS", "MATERIALIZED", "=", "<", ">");

    private static final String[] KEYWORDS_AFTER_WHERE = {"UNION", "ON", "GROUP", "ORDER", "LIMIT", "RETURNING"};

    private static final Set<String> MYSQL_VOLATILE_FUNCTIONS =
            Set.of("RAND", "RANDOM_BYTES", "UUID", "UUID_SHORT", "SYSDATE", "NEXTVAL");

    private final Connection connection;
    private final Dialect dialect;
    private final DependencyAnalyzer dependencies;
    private final TableKey key;

    /** The name of the job's table in messages. */
    private final String table;

    private boolean isCheckingRewrite;

    StatementCheck(Connection connection, Dialect dialect, TableKey key) {
        this.connection = connection;
        this.dialect = dialect;
        this.dependencies = new DependencyAnalyzer(connection, dialect);
        this.key = key;
        this.table = key.table().replace("`", "");
    }

    /**
     * Returns the table that a statement updates or deletes from.
     *
     * @throws RefusedException if the statement changes no table, or several
     */
    static String changedTable(SqlTemplate statement) {
        Set<String> changed = statement.splitStatements().stream()
                .flatMap(part -> part.changedTables().stream())
                .map(TableReference::table)
                .collect(Collectors.toSet());
        if (changed.size() != 1) {
            throw new RefusedException(
                    Reason.MALFORMED_INPUT,
                    "--table is missing: which table should be split into chunks? " + statement);
        }
        return changed.iterator().next();
    }

    /**
     * Refuses statements that would have another result in chunks than on the whole table.
     *
     * @return the statement split at its {@code WHERE}, if the job is a single {@code DELETE} or {@code UPDATE} of the
     *     chunked table; otherwise null
     * @throws RefusedException if the statements are unsafe; the message proposes a corrected statement if
     *     possible
     * @throws SQLException if the database rejects a statement
     */
    @Nullable SingleTableChange check(List<SqlTemplate> statements) throws SQLException {
        List<SqlTemplate> parts = statements.stream()
                .filter(statement -> !statement.tokenEquals(0, "SET"))
                .toList();
        if (parts.isEmpty()) {
            throw new RefusedException(Reason.MALFORMED_INPUT, "a job needs a statement");
        }
        // A move (INSERT … SELECT and DELETE) may have a condition that reads data which the job changes. Such a job is
        // not refused here, because it collects the keys of all matching rows before the first chunk.
        boolean isMove = statements.size() == 2
                && SingleTableChange.isCopyThenDelete(statements.get(0), statements.get(1))
                && new ParsedQuery(statements.get(1), 0).sources.size() == 1
                && !statements.get(1).chunkPlaceholderIndexes().isEmpty()
                && SingleTableChange.of(statements.get(1), key) != null;
        SingleTableChange rows = null;
        int volatileStatements = 0;
        ReadWriteConflictCheck overlap = new ReadWriteConflictCheck(dependencies);
        for (SqlTemplate statement : parts) {
            checkLimitedToChunk(statement);
            Set<TableReference> chunkedReferences = chunkedTableReferences(statement);
            JoinAnalysis joins = JoinAnalysis.of(connection, dialect, statement, key);
            if (joins != null && joins.changesSeveralTables()) {
                checkMultiTableChange(statement, joins);
            } else {
                checkEachRowChangedOnce(statement, chunkedReferences);
            }
            volatileStatements += parts.size() > 1 && callsVolatileFunction(statement) ? 1 : 0;
            rows = statements.size() == 1 && statement.changedTables().equals(chunkedReferences)
                    ? SingleTableChange.of(statement, key)
                    : null;
            if (rows == null) {
                overlap.addWrites(statement);
                int end = isMove ? statement.findKeyword(0, "WHERE") : statement.tokens.size();
                overlap.addFunctionReads(statement.textOfTokenRange(0, end));
                for (TableReference use : tablesReadWithoutChunkFilter(statement, chunkedReferences)) {
                    if (use.at() < end
                            && (parts.size() > 1 || joins == null || !joins.isUnaffectedByEarlierChunks(use))) {
                        overlap.addTableRead(use.table());
                    }
                }
                if (!isMove) {
                    overlap.addConditionReads(statement, chunkedReferences);
                }
            }
        }
        overlap.check();
        if (volatileStatements > 1) {
            throw new RefusedException(
                    Reason.UNKNOWN_EFFECTS,
                    "a volatile function, such as random() or a clock, can select other rows in the"
                            + " next statement. Write now() for the time. Otherwise, first mark the rows in a column");
        }
        return rows;
    }

    /**
     * Returns the tables that a statement reads without restricting them to the current chunk, such as joined tables.
     */
    private List<TableReference> tablesReadWithoutChunkFilter(
            SqlTemplate statement, Set<TableReference> chunkedReferences) {
        Set<TableReference> changed = statement.changedTables();
        return statement.tableReferences().stream()
                .filter(use -> !changed.contains(use)
                        && !chunkedReferences.contains(use)
                        && !statement.tokenEquals(use.at() - 1, "INTO"))
                .filter(use -> statement.chunkPlaceholderIndexes().stream()
                        .noneMatch(i -> isSubqueryOfChunkKeys(statement, i)
                                && statement.enclosingQueryStart(statement.enclosingQueryStart(i))
                                        == use.enclosingQueryStart()))
                .toList();
    }

    private void checkLimitedToChunk(SqlTemplate statement) throws SQLException {
        int chunks = statement.chunkPlaceholderIndexes().size();
        if (chunks == 0) {
            throw refusal(Reason.NOT_LIMITED_TO_CHUNK, statement, "without {chunk} this would change all rows at once");
        }
        UnchunkableClauseCheck.check(connection, dialect, statement, key);
        ChunkExplainer explainer = new ChunkExplainer(connection, dialect, key);
        if (explainer.queryPlanReadsRows(statement, -1)) {
            throw refusal(
                    Reason.NOT_LIMITED_TO_CHUNK,
                    statement + buildRewriteAdvice(statement),
                    "this would change rows outside of the chunk");
        }
        for (int i = 0; chunks > 1 && i < chunks; i++) {
            if (!explainer.queryPlanReadsRows(statement, i)) {
                throw refusal(
                        Reason.NOT_LIMITED_TO_CHUNK,
                        statement,
                        "write {chunk} only once, since related rows can be in different chunks");
            }
        }
    }

    /**
     * Builds the advice to move {@code {chunk}} to the outermost {@code WHERE}. A rewritten statement is included only
     * if it passes all checks.
     */
    private String buildRewriteAdvice(SqlTemplate statement) throws SQLException {
        int where = statement.findKeyword(0, "WHERE");
        int first = statement.chunkPlaceholderIndexes().get(0);
        if (!isCheckingRewrite
                && first > where
                && statement.findKeyword(where, KEYWORDS_AFTER_WHERE) == statement.tokens.size()) {
            String condition = statement
                    .of(statement.textOfTokenRange(where + 1, statement.tokens.size()))
                    .replacePlaceholders(alias -> "\0")
                    .replaceAll("(?i) ?AND +\0|\0 +AND ", "")
                    .replace("\0", "TRUE");
            String chunk = statement.enclosingQueryStart(first) == 0
                    ? statement.tokens.get(first).text()
                    : SqlTemplate.CHUNK;
            SqlTemplate other =
                    statement.of(statement.textOfTokenRange(0, where) + " WHERE (" + condition + ") AND " + chunk);
            isCheckingRewrite = true;
            try {
                check(List.of(other));
                return "\nWrite " + other;
            } catch (SQLException | IllegalArgumentException refused) {
                // The rewritten statement is refused too, for example because its outermost query has no table with the
                // job's key. Fall back to the general advice below.
            } finally {
                isCheckingRewrite = false;
            }
        }
        return "\nWrite AND {chunk} at the end of the outermost condition, for the table that is changed";
    }

    /** Returns the table references to which a {@code {chunk}} applies, and refuses any that is not the job's table. */
    private Set<TableReference> chunkedTableReferences(SqlTemplate statement) throws SQLException {
        Set<TableReference> chunkedReferences = new LinkedHashSet<>();
        for (int chunk : statement.chunkPlaceholderIndexes()) {
            List<String> alias =
                    statement.of(statement.tokens.get(chunk).tableAliasPrefix()).qualifiedNameAt(0);
            List<TableReference> named =
                    statement.resolveTableName(chunk, alias.isEmpty() ? "" : alias.get(alias.size() - 1));
            TableReference own = null;
            for (TableReference use : named) {
                own = own == null && isChunkedTable(use) ? use : own;
            }
            if (own == null) {
                String other = named.isEmpty() ? "a query" : named.get(0).table();
                String where = "{chunk} refers to " + other + ", but the job splits " + table + " into chunks";
                throw refusal(
                        Reason.NOT_LIMITED_TO_CHUNK,
                        statement + buildRewriteAdvice(statement),
                        where + ". Write that table's {chunk}, or add --table");
            }
            chunkedReferences.add(own);
            int place = own.at();
            if (IntStream.range(own.enclosingQueryStart(), statement.tokens.size())
                    .filter(i -> statement.tokenEquals(i + 1, "JOIN") || statement.tokenEquals(i + 1, "OUTER"))
                    .anyMatch(i -> statement.tokenEquals(i, "FULL")
                            || statement.tokenEquals(i, i < place ? "LEFT" : "RIGHT"))) {
                throw refusal(
                        Reason.NOT_LIMITED_TO_CHUNK,
                        statement,
                        "write an inner JOIN, since rows without a match in " + table + " would be in no chunk");
            }
        }
        return chunkedReferences;
    }

    private boolean isChunkedTable(TableReference use) throws SQLException {
        return dependencies.normalizedName(use.table()).equalsIgnoreCase(dependencies.normalizedName(key.table()));
    }

    /** Refuses a statement that would change or copy a row twice: in two chunks, or again after its key has changed. */
    private void checkEachRowChangedOnce(SqlTemplate statement, Set<TableReference> chunkedReferences)
            throws SQLException {
        boolean selectsKeysOfChunk =
                statement.chunkPlaceholderIndexes().stream().allMatch(chunk -> isSubqueryOfChunkKeys(statement, chunk));
        for (TableReference use : statement.changedTables()) {
            if (isChunkedTable(use) && !chunkedReferences.contains(use)) {
                throw refusal(
                        Reason.NOT_LIMITED_TO_CHUNK,
                        statement + buildRewriteAdvice(statement),
                        "the changed rows of " + table + " need their own {chunk}");
            }
            if (isChunkedTable(use) && !statement.tokenEquals(use.enclosingQueryStart(), "DELETE")) {
                refuseKeyUpdate(statement);
            }
            if (!isChunkedTable(use)
                    && !statement.tokenEquals(use.enclosingQueryStart(), "DELETE")
                    && !selectsKeysOfChunk) {
                String other = use.table();
                throw refusal(
                        Reason.CHANGES_ROW_TWICE,
                        statement,
                        "rows of " + other + " can be in several chunks of " + table + ": use --table " + other);
            }
        }
        for (TableReference use : statement.tableReferences()) {
            if (statement.tokenEquals(use.at() - 1, "INTO")
                    && !statement.tokenEquals(use.enclosingQueryStart(), "MERGE")
                    && isChunkedTable(use)) {
                throw refusal(
                        Reason.CHANGES_ROW_TWICE,
                        statement,
                        "this would copy the new rows of " + table + " again. Use another table first");
            }
        }
        if (statement.changedTables().isEmpty()
                && !selectsKeysOfChunk
                && statement.chunkPlaceholderIndexes().stream()
                        .anyMatch(i -> isInsideFilteringSubquery(
                                statement, statement.tokens.get(i).group()))) {
            throw refusal(
                    Reason.CHANGES_ROW_TWICE,
                    statement,
                    "a row can be copied once for each chunk of " + table + ". Write a {chunk} for the"
                            + " table that is copied");
        }
    }

    private void checkMultiTableChange(SqlTemplate statement, JoinAnalysis joins) throws SQLException {
        if (statement.tokenEquals(0, "UPDATE")) {
            refuseKeyUpdate(statement);
        }
        if (!joins.changesEachRowInOneChunk()) {
            throw refusal(
                    Reason.CHANGES_ROW_TWICE,
                    statement,
                    "a row that this statement changes can be joined to several rows of " + table
                            + ", which would be in different chunks");
        }
    }

    /**
     * Refuses an {@code UPDATE} that assigns a key column: the row could move into a later chunk, and be updated again.
     */
    void refuseKeyUpdate(SqlTemplate statement) {
        for (int i : statement.assignedColumnIndexes()) {
            List<String> column = statement.qualifiedNameAt(i);
            String name = column.isEmpty() ? "" : column.get(statement.syntax.isPostgres ? 0 : column.size() - 1);
            if (key.columnNames().stream()
                    .anyMatch(own -> statement.of(own).qualifiedNameAt(0).get(0).equalsIgnoreCase(name))) {
                throw refusal(
                        Reason.CHANGES_ROW_TWICE,
                        statement,
                        "a row could be changed twice, since the job splits " + table + " by " + name
                                + ", and this statement updates that column");
            }
        }
    }

    private static boolean isInsideFilteringSubquery(SqlTemplate statement, int group) {
        return group > 0
                && (TOKENS_BEFORE_FILTER_SUBQUERY.contains(
                                statement.tokens.get(group - 1).text().toUpperCase(Locale.ROOT))
                        || isInsideFilteringSubquery(
                                statement, statement.tokens.get(group).group()));
    }

    /**
     * Whether a {@code {chunk}} is in a subquery like {@code order_id IN (SELECT id FROM orders WHERE {chunk})}, which
     * assigns each outer row to exactly one chunk.
     */
    private boolean isSubqueryOfChunkKeys(SqlTemplate statement, int chunk) {
        int query = statement.enclosingQueryStart(chunk);
        int group = statement.tokens.get(query).group();
        int column = query + 2 * statement.qualifiedNameAt(query + 1).size() - 1;
        return group > 0
                && statement.tokenEquals(group - 1, "IN")
                && key.columnNames().size() == 1
                && statement.tokenEquals(column + 1, "FROM")
                && statement.tableReferences().stream()
                                .filter(use -> use.enclosingQueryStart() == query)
                                .count()
                        == 1
                && statement
                        .qualifiedNameAt(column)
                        .equals(statement.of(key.columnNames().get(0)).qualifiedNameAt(0))
                && !isInsideFilteringSubquery(
                        statement, statement.tokens.get(group).group());
    }

    /**
     * Whether a statement's condition calls a volatile function such as {@code random()}, so that the same condition
     * can match other rows in the next statement.
     */
    private boolean callsVolatileFunction(SqlTemplate statement) throws SQLException {
        int all = statement.tokens.size();
        int from = Math.min(statement.findKeyword(0, "WHERE"), statement.findKeyword(0, "FROM"));
        if (statement.syntax.isPostgres) {
            Stream<String> calls = IntStream.range(from, all)
                    .filter(i -> statement.tokenEquals(i + 1, "("))
                    .mapToObj(i -> statement.tokens.get(i).text());
            return !dependencies
                    .findStoredFunction(calls, "provolatile = 'v' OR proname = 'statement_timestamp'")
                    .isEmpty();
        }
        return IntStream.range(from, all)
                .anyMatch(i -> statement.isKeyword(i, MYSQL_VOLATILE_FUNCTIONS) && statement.tokenEquals(i + 1, "("));
    }

    static RefusedException refusal(Reason reason, Object statement, String explanation) {
        return RefusedException.ofStatement(reason, explanation, statement);
    }
}
