package dev.freno.change.plan.check;

import dev.freno.change.catalog.TableId;
import dev.freno.change.plan.Planning;
import dev.freno.change.plan.effects.ChunkedStatement;
import dev.freno.change.plan.effects.ExpressionEffects;
import dev.freno.change.plan.effects.Scopes;
import dev.freno.change.sql.RefusedException;
import dev.freno.change.sql.RefusedException.Reason;
import dev.freno.change.syntax.Expression;
import dev.freno.change.syntax.Node;
import dev.freno.change.syntax.Query;
import dev.freno.change.syntax.QueryBody.Select;
import dev.freno.change.syntax.RowSelection;
import dev.freno.change.syntax.SqlStatement;
import dev.freno.change.syntax.SqlTemplate;
import dev.freno.change.syntax.TableSource.Factor;
import dev.freno.change.syntax.TableSource.Table;
import dev.freno.change.syntax.With;
import dev.freno.change.table.Dialect;
import dev.freno.change.table.TableKey;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Checks that statements with {@code {chunk}} have the same result chunk by chunk as they would have on the whole
 * table. The statements are only explained, never executed. {@link UnchunkableClauseCheck}, {@link ChunkExplainer} and
 * {@link EffectsCheck} do parts of this check.
 */
public final class StatementCheck {
    private static final String[] KEYWORDS_AFTER_WHERE = {"UNION", "ON", "GROUP", "ORDER", "LIMIT", "RETURNING"};

    private final Connection connection;
    private final Dialect dialect;
    private final Planning planning;
    private final TableKey key;

    /** The name of the job's table in messages. */
    private final String table;

    /** Whether the statements are freno's own advice, for which no further advice is built. */
    private final boolean isCheckingRewrite;

    StatementCheck(Planning planning, boolean isCheckingRewrite) {
        this.planning = planning;
        this.connection = planning.connection();
        this.dialect = planning.dialect();
        this.key = planning.key();
        this.table = key.table().replace("`", "");
        this.isCheckingRewrite = isCheckingRewrite;
    }

    /**
     * Returns the table that a statement updates or deletes from.
     *
     * @throws RefusedException if the statement changes no table, or several
     */
    public static String changedTable(SqlTemplate statement) {
        Set<String> changed = statement.tree().changedTables().stream()
                .map(table -> table.name().text())
                .collect(Collectors.toSet());
        if (changed.size() != 1) {
            throw new RefusedException(
                    Reason.MALFORMED_INPUT,
                    "--table is missing: which table should be split into chunks? " + statement);
        }
        return changed.iterator().next();
    }

    /**
     * Refuses a statement that would change rows outside of the chunk, or a row in more than one chunk.
     *
     * @throws RefusedException if the statement is unsafe; the message proposes a corrected statement if possible
     * @throws SQLException if the database rejects the statement
     */
    ChunkedStatement check(SqlTemplate sql) throws SQLException {
        checkLimitedToChunk(sql);
        ChunkedStatement statement = planning.resolve(sql);
        checkTablesOfPlaceholders(statement);
        JoinAnalysis joins = JoinAnalysis.of(connection, dialect, sql, key);
        if (joins == null || !joins.changesSeveralTables()) {
            checkEachRowChangedOnce(statement);
        } else if (!joins.changesEachRowInOneChunk()) {
            throw refusal(
                    Reason.CHANGES_ROW_TWICE,
                    sql,
                    "a row that this statement changes can be joined to several rows of " + table
                            + ", which would be in different chunks");
        }
        return statement;
    }

    private void checkLimitedToChunk(SqlTemplate statement) throws SQLException {
        int chunks = statement.chunkPlaceholderIndexes().size();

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

            try {
                JobChecks.checkAdvice(planning, other);
                return "\nWrite " + other;
            } catch (SQLException | IllegalArgumentException refused) {
                // The rewritten statement is refused too, for example because its outermost query has no table with the
                // job's key. Fall back to the general advice below.
            }
        }
        return "\nWrite AND {chunk} at the end of the outermost condition, for the table that is changed";
    }

    /** Refuses a {@code {chunk}} that applies to another table than the job's, or to the nullable side of an outer join. */
    private void checkTablesOfPlaceholders(ChunkedStatement statement) throws SQLException {
        SqlTemplate sql = statement.scopes.sql;
        for (int chunk : sql.chunkPlaceholderIndexes()) {
            List<Factor> named = statement.findFactorsOfPlaceholder(chunk);
            if (named.stream().noneMatch(statement::isLimited)) {
                String other = !named.isEmpty() && named.get(0) instanceof Table first
                        ? first.name().text()
                        : "a query";
                throw refusal(
                        Reason.NOT_LIMITED_TO_CHUNK,
                        sql + buildRewriteAdvice(sql),
                        "{chunk} refers to " + other + ", but the job splits " + table
                                + " into chunks. Write that table's {chunk}, or add --table");
            }
        }
        for (RowSelection query : statement.scopes.root.descendants(RowSelection.class)) {
            for (Factor factor : query.factors()) {
                if (query.isOnNullableSide(factor)
                        && (statement.isLimited(factor) || statement.scopes.readsChunk(factor))) {
                    throw refusal(
                            Reason.NOT_LIMITED_TO_CHUNK,
                            sql,
                            "write an inner JOIN, since rows without a match in " + table + " would be in no chunk");
                }
            }
        }
    }

    /** Whether a table has rows of the job's table: it is that table, one of its partitions, or a view on it. */
    private boolean hasRowsOfChunkedTable(Scopes scopes, Table other) throws SQLException {
        TableId id = planning.catalog().resolveExisting(other.name().text());
        TableId chunked = planning.table().id();
        return id.sharesRowsWith(chunked)
                || (id.kind() == TableId.Kind.VIEW
                        && ExpressionEffects.behind(planning.catalog(), scopes.sql.syntax, id).reads().stream()
                                .anyMatch(read -> read.table().sharesRowsWith(chunked)));
    }

    /** Refuses a statement that would change or copy a row in two chunks. */
    private void checkEachRowChangedOnce(ChunkedStatement statement) throws SQLException {
        Scopes scopes = statement.scopes;
        SqlTemplate sql = scopes.sql;
        boolean selectsKeysOfChunk = selectsKeysOfChunk(statement);
        for (ChunkedStatement.Target target : statement.targets()) {
            if (statement.isLimited(target.table())) {
                continue;
            }
            if (hasRowsOfChunkedTable(scopes, target.table())) {
                throw refusal(
                        Reason.NOT_LIMITED_TO_CHUNK,
                        sql + buildRewriteAdvice(sql),
                        "the changed rows of " + table + " need their own {chunk}");
            }
            if (!(target.statement() instanceof SqlStatement.Delete) && !selectsKeysOfChunk) {
                String other = target.table().name().text();
                throw refusal(
                        Reason.CHANGES_ROW_TWICE,
                        sql,
                        "rows of " + other + " can be in several chunks of " + table + ": use --table " + other);
            }
        }
        for (SqlStatement.Insert insert : scopes.root.descendants(SqlStatement.Insert.class)) {
            if (hasRowsOfChunkedTable(scopes, insert.target())) {
                throw refusal(
                        Reason.READS_OWN_WRITES,
                        sql,
                        "this would copy the new rows of " + table + " again. Use another table first");
            }
        }
        if (statement.targets().isEmpty()
                && !selectsKeysOfChunk
                && statement.limitedTables().stream().anyMatch(limited -> isInFilter(scopes, limited))) {
            throw refusal(
                    Reason.CHANGES_ROW_TWICE,
                    sql,
                    "a row can be copied once for each chunk of " + table
                            + ". Write a {chunk} for the table that is copied");
        }
    }

    /** Whether a node is in a subquery that may only filter the rows of an outer query, as that of an {@code IN} does. */
    private static boolean isInFilter(Scopes scopes, Node node) {
        return scopes.enclosing(node, Expression.class) != null || scopes.enclosing(node, With.Cte.class) != null;
    }

    /**
     * Whether each {@code {chunk}} is in a subquery like {@code order_id IN (SELECT id FROM orders WHERE {chunk})}, which
     * assigns each outer row to exactly one chunk.
     */
    private boolean selectsKeysOfChunk(ChunkedStatement statement) throws SQLException {
        Scopes scopes = statement.scopes;
        for (Table limited : statement.limitedTables()) {
            Query query = scopes.enclosing(limited, Query.class);
            Select select = query == null ? null : query.select();
            List<Scopes.Output> outputs = select == null ? null : scopes.outputsOf(select);
            if (query == null
                    || outputs == null
                    || !(scopes.parentOf(query) instanceof Expression condition)
                    || !scopes.sql.tokenEquals(query.span().start() - 2, "IN")
                    || isInFilter(scopes, condition)
                    || condition.subqueries().stream()
                                    .filter(scopes::readsChunk)
                                    .count()
                            > 1) {
                return false;
            }
            List<String> selected = outputs.stream()
                    .map(Scopes.Output::source)
                    .filter(source -> source != null && Scopes.isSame(source.factor(), limited))
                    .map(source -> Objects.requireNonNull(source).name())
                    .toList();
            List<String> keyColumns = planning.table().key();
            if (keyColumns.isEmpty() || !selected.containsAll(keyColumns)) {
                return false;
            }
        }
        return true;
    }

    private static RefusedException refusal(Reason reason, Object statement, String explanation) {
        return RefusedException.ofStatement(reason, explanation, statement);
    }
}
