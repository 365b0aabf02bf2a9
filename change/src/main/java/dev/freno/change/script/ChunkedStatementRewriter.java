package dev.freno.change.script;

import dev.freno.change.catalog.Catalog;
import dev.freno.change.catalog.TableId;
import dev.freno.change.cost.ChunkCostProbe;
import dev.freno.change.cost.ReversedJoin;
import dev.freno.change.plan.ChangePlan;
import dev.freno.change.plan.planner.JobPlanner;
import dev.freno.change.sql.BoundStatement;
import dev.freno.change.sql.RefusedException;
import dev.freno.change.sql.RefusedException.Reason;
import dev.freno.change.sql.Sql;
import dev.freno.change.sql.SqlFailure;
import dev.freno.change.syntax.FromItem;
import dev.freno.change.syntax.QueryBody.Select;
import dev.freno.change.syntax.RowChange;
import dev.freno.change.syntax.RowSelection;
import dev.freno.change.syntax.Span;
import dev.freno.change.syntax.SqlStatement;
import dev.freno.change.syntax.SqlStatement.Assignment;
import dev.freno.change.syntax.SqlTemplate;
import dev.freno.change.syntax.TableSource;
import dev.freno.change.table.Dialect;
import dev.freno.change.table.UniqueKeyFinder;
import dev.freno.change.task.JobFlags;
import dev.freno.change.task.ParsedJob;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.ResultSetMetaData;
import java.sql.SQLException;
import java.sql.Types;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Finds a way to run a user's plain statement, which has no {@code {chunk}} placeholder, in chunks.
 *
 * <p>A statement often has several equivalent forms. {@code DELETE o FROM orders o JOIN users u ON …} can run as a
 * single-table delete with a subquery on {@code users}, or as the join itself, restricted to a range of keys of
 * {@code orders}. {@link #findChunkingCandidates} lists such forms, best first. {@link #planFirstUsableCandidate} then
 * takes the first form that the planner accepts for the real tables.
 */
final class ChunkedStatementRewriter {
    private final Connection connection;
    private final Dialect dialect;
    private final JobFlags flags;
    private final ParsedJob.UserText userText;

    /** The plan of a job that can run in chunks, and the warnings about its cost. */
    record PlannedTask(ChangePlan plan, List<String> warnings) {}

    /** Prepares the rewrite of one job, given its statements as the user has written them. */
    ChunkedStatementRewriter(Connection connection, List<SqlTemplate> written, JobFlags flags) throws SQLException {
        this.userText = ParsedJob.UserText.ofPlainStatements(written);
        this.flags = flags;
        this.connection = connection;
        this.dialect = Dialect.of(connection);
    }

    /**
     * Returns the possible ways to run a statement in chunks, best first. The statement's {@code WITH} clause must
     * already be inlined, and the statement must have passed the {@link StatementSafetyChecks}.
     *
     * @throws RefusedException if the statement cannot be split into chunks
     * @throws SQLException if the database rejects the statement itself
     */
    List<ParsedJob> findChunkingCandidates(SqlTemplate statement) throws SQLException {
        validate(statement);
        List<ParsedJob> tasks = candidatesForValidatedStatement(statement);
        if (tasks.isEmpty()) {
            throw new RefusedException(
                    Reason.UNSUPPORTED_STATEMENT,
                    "freno finds no table in this statement that it could split into chunks");
        }
        return tasks;
    }

    private List<ParsedJob> candidatesForValidatedStatement(SqlTemplate statement) throws SQLException {
        if (statement.tree() instanceof RowChange written && written.with() == null) {
            RowChange change = qualifyAssignments(written);
            return candidatesForDeleteOrUpdate(mayDropJoins(change) ? withoutAntiJoins(change) : change);
        }
        RowSelection query = findMainQuery(statement);
        if (query == null) {
            throw new RefusedException(
                    Reason.UNSUPPORTED_STATEMENT,
                    "freno splits DELETE, UPDATE and INSERT … SELECT, which read their rows from a table");
        }
        if (query instanceof RowChange change) {
            return chunkingCandidatesPerTable(change, change.changedItems());
        }
        // For INSERT … SELECT … FROM (SELECT … FROM t) c, also try chunks of the inner table t.
        List<ParsedJob> tasks = new ArrayList<>();
        for (RowSelection inner = query;
                inner != null && !inner.from().isEmpty();
                inner = findFirstDerivedTable(inner)) {
            tasks.addAll(chunkingCandidatesPerTable(inner, inner.fromItems()));
        }
        return tasks;
    }

    /** Returns the {@code SELECT} with which a query's first item begins; null if that item is no such subquery. */
    static @Nullable Select findFirstDerivedTable(RowSelection query) {
        TableSource first = query.fromItems().get(0).source();
        return first.descendants(Select.class).stream()
                .filter(select -> select.span().start() == first.span().start() + 1
                        && !select.items().isEmpty())
                .findFirst()
                .orElse(null);
    }

    ParsedJob createJob(CopyAndDelete pair) throws SQLException {
        validate(pair.copy());
        validate(pair.delete());
        return pair.toJob(userText);
    }

    /**
     * Returns the query that selects a statement's rows: the statement itself, the {@code SELECT} of an {@code INSERT},
     * or the {@code DELETE} or {@code UPDATE} in a {@code WITH} statement. Null if there is no such query, as in
     * {@code INSERT … VALUES}.
     */
    static @Nullable RowSelection findMainQuery(SqlTemplate statement) {
        boolean isInsert = statement.tokenEquals(0, "INSERT") || statement.tokenEquals(0, "REPLACE");
        Set<String> verbs = isInsert ? Set.of("SELECT") : Set.of("DELETE", "UPDATE");
        int end = isInsert ? statement.findKeyword(0, "VALUES", "SET") : statement.tokens.size();
        RowSelection query = statement.tree().descendants(RowSelection.class).stream()
                .filter(part -> part.verbIndex() < end && statement.isKeyword(part.verbIndex(), verbs))
                .min(Comparator.comparingInt(RowSelection::verbIndex))
                .orElse(null);
        return query == null || query.fromItems().isEmpty() ? null : query;
    }

    /**
     * Uses {@code EXPLAIN} to let the database check a statement's syntax, names and privileges without executing it.
     */
    void validate(SqlTemplate statement) throws SQLException {
        ServerCheck.requireValid(connection, statement);
    }

    private List<ParsedJob> candidatesForDeleteOrUpdate(RowChange query) throws SQLException {
        List<FromItem> targets = query.changedItems();
        if (query.hasClausesAfterWhere()
                || targets.stream().anyMatch(target -> target.table().isEmpty())) {
            return List.of();
        }
        if (targets.size() != 1) {
            return targets.isEmpty() ? List.of() : chunkingCandidatesPerTable(query, query.fromItems());
        }
        List<ParsedJob> tasks = new ArrayList<>();
        RowChange single = SingleTableRewriter.withoutJoin(query, targets.get(0));
        boolean isUpdateWithJoin = query.fromItems().size() > 1 && query instanceof SqlStatement.Update;
        if (single != null && (!isUpdateWithJoin || isSetClauseIndependentOfJoin((SqlStatement.Update) single))) {
            boolean mayFlatten =
                    single.span().source().containsKeyword(Set.of("SELECT")) && isIdentifiedByKeyName(targets.get(0));
            SqlTemplate simple = mayFlatten
                    ? SingleTableRewriter.flattenSameTableInSubquery(single, rowIdentifierColumns(targets.get(0)))
                    : single.span().source();
            tasks.add(ParsedJob.ofChange(userText, simple));
        }
        if (query.fromItems().size() > 1) {
            // Releases 1.3 and 1.4 ran a MySQL UPDATE with several assignments as a join. That form stays the first
            // choice, because the sample of rows in their checkpoints covers the columns of that form.
            boolean prefersJoin = query instanceof SqlStatement.Update update
                    && !query.span().source().isPostgres()
                    && update.assignments().size() > 1;
            tasks.addAll(prefersJoin ? 0 : tasks.size(), chunkingCandidatesPerTable(query, targets));
        }
        if (isUpdateWithJoin
                && query.span().source().isPostgres()
                && UniqueKeyFinder.findColumns(
                                connection, dialect, targets.get(0).table())
                        .isEmpty()) {
            SqlTemplate withSubqueries = JoinedValuesRewriter.rewrite((SqlStatement.Update) query, this::isValid);
            if (withSubqueries != null) {
                tasks.add(ParsedJob.ofChange(userText, withSubqueries));
            }
        }
        return tasks;
    }

    /** In an {@code UPDATE} with a join, MariaDB can compute {@code SET a = b, b = a} from the old values. Without one, it does not. */
    private boolean mayDropJoins(RowChange change) throws SQLException {
        return change.span().source().isPostgres()
                || !(change instanceof SqlStatement.Update update)
                || change.fromItems().size() == 1
                || change.changedItems().size() != 1
                || change.changedItems().get(0).table().isEmpty()
                || areAssignmentsIndependentOfEachOther(update);
    }

    /**
     * On MySQL, rewrites each {@code LEFT JOIN … WHERE … IS NULL} as {@code NOT EXISTS}, which the planner can analyse.
     */
    private RowChange withoutAntiJoins(RowChange query) throws SQLException {
        RowChange result = query;
        for (int i = query.fromItems().size() - 1;
                i > 0
                        && !query.span().source().isPostgres()
                        && query.changedItems().size() == 1;
                i--) {
            FromItem source = result.fromItems().get(i);
            if (source.isLeftJoined() && !result.changedItems().contains(source)) {
                SqlTemplate rewritten = AntiJoins.rewriteLeftJoin(
                        result,
                        source,
                        UniqueKeyFinder.findColumns(connection, dialect, source.table()),
                        findDateColumns(source));
                // Validate the rewritten statement. The rewrite moves the left-joined table into a NOT EXISTS subquery,
                // so an unqualified column of that table elsewhere in the statement no longer resolves.
                result = rewritten != null && isValid(rewritten) ? (RowChange) rewritten.tree() : result;
            }
        }
        return result;
    }

    /** Returns the quoted names of the date columns of a table or a derived table. */
    private List<String> findDateColumns(FromItem source) throws SQLException {
        String select = "SELECT * FROM " + source.source().text() + " LIMIT 0";
        List<String> dates = new ArrayList<>();
        try (BoundStatement statement = Sql.prepare(connection, select);
                ResultSet empty = statement.executeQuery()) {
            ResultSetMetaData columns = empty.getMetaData();
            for (int i = 1; i <= columns.getColumnCount(); i++) {
                if (columns.getColumnType(i) == Types.DATE || columns.getColumnType(i) == Types.TIMESTAMP) {
                    dates.add("`" + columns.getColumnLabel(i).replace("`", "``") + "`");
                }
            }
        } catch (SQLException unreadable) {
            // The account may read only some columns, or the subquery is LATERAL. Any column can then be a date.
            rethrowIfRetryable(unreadable);
            return source.span().source().tokens.stream()
                    .map(token -> token.text())
                    .toList();
        }
        return dates;
    }

    /** Returns whether the name of a table's key, in any case, means a column that is unique among all its rows. */
    private boolean isIdentifiedByKeyName(FromItem source) throws SQLException {
        Catalog catalog = Catalog.of(connection, dialect);
        TableId table = catalog.resolveExisting(source.table());
        return !catalog.hasHeirs(table) && !catalog.hasColumnsThatDifferOnlyInCase(table);
    }

    private Set<String> rowIdentifierColumns(FromItem table) throws SQLException {
        Set<String> identifiers = new HashSet<>();
        List<String> key = UniqueKeyFinder.findColumns(connection, dialect, table.table());
        if (key.size() == 1) {
            identifiers.add(key.get(0).replaceAll("[`\"]", ""));
        }
        if (connection.getMetaData().getDatabaseProductName().equals("PostgreSQL")) {
            identifiers.add("ctid");
        }
        return identifiers;
    }

    /** Returns whether the {@code SET} clause of a multi-table {@code UPDATE} works without the joined tables. */
    private boolean isSetClauseIndependentOfJoin(SqlStatement.Update withoutJoin) throws SQLException {
        SqlTemplate sql = withoutJoin.span().source();
        return (sql.isPostgres() || areAssignmentsIndependentOfEachOther(withoutJoin))
                && isValid(sql.of(withoutJoin.whereClause().replaceWith("WHERE FALSE")));
    }

    /**
     * Returns whether no new value reads a column that an earlier assignment can change, directly or as a generated
     * column. In a single-table {@code UPDATE}, MySQL lets each assignment see the results of the earlier ones.
     */
    private boolean areAssignmentsIndependentOfEachOther(SqlStatement.Update update) throws SQLException {
        SqlTemplate sql = update.span().source();
        List<Span> assignments =
                update.assignments().stream().map(Assignment::span).toList();
        if (assignments.size() == 1) {
            return true;
        }
        String table =
                dialect.quotedTableName(connection, update.changedItems().get(0).table());
        Set<String> changed = new TreeSet<>(String.CASE_INSENSITIVE_ORDER);
        Sql.queryRows(connection, "SHOW COLUMNS FROM " + table)
                .forEach(column -> changed.add(column.getOrDefault("field", "")));
        dialect.writableColumns(connection, table).forEach(column -> changed.remove(sql.unquoteIdentifier(column)));
        for (Span assignment : assignments) {
            List<String> column = sql.qualifiedNameAt(assignment.start());
            if (IntStream.range(assignment.start() + 2 * column.size(), assignment.end())
                    .anyMatch(i -> sql.qualifiedNameAt(i).stream().anyMatch(changed::contains))) {
                return false;
            }
            changed.add(column.get(column.size() - 1));
        }
        return true;
    }

    private boolean isValid(SqlTemplate statement) throws SQLException {
        try {
            validate(statement);
            return true;
        } catch (SQLException unknownColumn) {
            rethrowIfRetryable(unknownColumn);
            return false;
        }
    }

    private List<ParsedJob> chunkingCandidatesPerTable(RowSelection query, List<FromItem> sources) {
        return sources.stream()
                .filter(source -> !source.table().isEmpty())
                .map(source -> new ParsedJob(userText, source.table(), List.of(query.withChunkOf(source)), null))
                .toList();
    }

    /**
     * Adds the table's name or alias to each unqualified column in the {@code SET} clause of a multi-table
     * {@code UPDATE}. MySQL resolves such columns itself, but freno's planner needs the qualifier.
     */
    private RowChange qualifyAssignments(RowChange query) throws SQLException {
        SqlTemplate sql = query.span().source();
        if (!(query instanceof SqlStatement.Update update)
                || sql.isPostgres()
                || query.fromItems().size() == 1) {
            return query;
        }
        SqlTemplate qualified = sql;
        List<Assignment> assignments = update.assignments();
        for (int i = assignments.size() - 1; i >= 0; i--) {
            int at = assignments.get(i).span().start();
            List<String> name = sql.qualifiedNameAt(at);
            for (FromItem source : name.size() == 1 ? query.fromItems() : List.<FromItem>of()) {
                if (!source.table().isEmpty()
                        && dialect.writableColumns(connection, source.table()).stream()
                                .anyMatch(
                                        column -> sql.unquoteIdentifier(column).equalsIgnoreCase(name.get(0)))) {
                    qualified = sql.of(qualified.replaceTokens(
                            at, at + 1, source.qualifier() + "." + sql.textOfTokenRange(at, at + 1)));
                    break;
                }
            }
        }
        return (RowChange) qualified.tree();
    }

    /**
     * Returns the first task that can be planned, or a cheaper form of it. If none can be planned, throws the error of
     * the first task.
     */
    PlannedTask planFirstUsableCandidate(SqlTemplate statement, List<ParsedJob> tasks) throws SQLException {
        RefusedException firstRefusal = null;
        for (ParsedJob task : tasks) {
            try {
                return chooseDirectionOfJoin(statement, JobPlanner.plan(connection, dialect, task, flags));
            } catch (RefusedException refused) {
                firstRefusal = firstRefusal == null ? refused : firstRefusal;
            }
        }
        throw Objects.requireNonNull(firstRefusal);
    }

    /** Replaces a task whose chunks read too many rows by a {@link ReversedJoin}, if that one's chunks do not. */
    private PlannedTask chooseDirectionOfJoin(SqlTemplate statement, ChangePlan plan) throws SQLException {
        PlannedTask usual = new PlannedTask(plan, ChunkCostProbe.findWarnings(connection, plan));
        if (usual.warnings().isEmpty() || plan.statements().size() > 1) {
            return usual;
        }
        for (ParsedJob reversed : ReversedJoin.findTasks(connection, statement, plan)) {
            try {
                ChangePlan other = JobPlanner.plan(connection, dialect, reversed, flags);
                if (ReversedJoin.canShareCheckpoint(plan, other)
                        && ChunkCostProbe.findWarnings(connection, other).isEmpty()) {
                    return new PlannedTask(other, List.of());
                }
            } catch (RefusedException refused) {
                // This form would have another result, for example because a trigger changes the other table.
            }
        }
        return usual;
    }

    /** Rethrows a retryable error, such as a lost connection or a timeout, which does not prove the statement wrong. */
    static void rethrowIfRetryable(SQLException failure) throws SQLException {
        if (SqlFailure.of(failure).kind() != SqlFailure.Kind.FINAL) {
            throw failure;
        }
    }

    /** Returns equivalent statements to suggest in place of a refused statement; empty if there is no suggestion. */
    List<String> suggestAlternative(SqlTemplate statement) throws SQLException {
        String byKeys = rewriteSelfJoinByKeys(statement);
        return byKeys == null ? CteInliner.rewriteAsInsertAndDelete(statement) : List.of(byKeys);
    }

    /**
     * Rewrites a {@code DELETE} whose targets are several aliases of one table as a statement that deletes the same
     * rows by their keys; null for other statements.
     */
    private @Nullable String rewriteSelfJoinByKeys(SqlTemplate statement) throws SQLException {
        if (!statement.tokenEquals(0, "DELETE")) {
            return null;
        }
        RowChange query = (RowChange) statement.tree();
        List<FromItem> targets = query.changedItems();
        if (targets.size() < 2
                || targets.stream().map(FromItem::table).distinct().count() > 1) {
            return null;
        }
        String table = targets.get(0).table();
        List<String> key = UniqueKeyFinder.findColumns(connection, dialect, table);
        return targets.stream()
                .map(target -> "(" + String.join(", ", key) + ") IN (SELECT * FROM (SELECT DISTINCT "
                        + key.stream()
                                .map(column -> target.qualifier() + "." + column)
                                .collect(Collectors.joining(", "))
                        + " FROM " + query.fromText() + " WHERE " + query.whereText() + ") AS found)")
                .collect(Collectors.joining(" OR ", "DELETE FROM " + table + " WHERE ", ""));
    }
}
