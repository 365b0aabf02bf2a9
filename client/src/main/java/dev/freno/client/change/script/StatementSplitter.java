package dev.freno.client.change.script;

import dev.freno.client.change.plan.ChangePlan;
import dev.freno.client.change.plan.Task;
import dev.freno.client.change.sql.Dialect;
import dev.freno.client.change.sql.Query;
import dev.freno.client.change.sql.Query.Source;
import dev.freno.client.change.sql.Query.Span;
import dev.freno.client.change.sql.Sql;
import dev.freno.client.change.sql.SqlFailure;
import dev.freno.client.change.sql.Template;
import dev.freno.client.change.sql.UniqueKey;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Converts a statement without {@code {chunk}} into a task that can run in chunks. Generates equivalent tasks, best
 * first, and returns the first task that can be planned against the database's catalog.
 */
final class StatementSplitter {
    /** MySQL's error for a subquery on the table being changed. A job can still run such a statement, in two steps. */
    private static final int READS_TARGET_IN_MYSQL = 1093;

    /**
     * MySQL's error for {@code EXPLAIN} on a view without the {@code SHOW VIEW} privilege. The statement itself can
     * still run.
     */
    static final int HIDDEN_VIEW_IN_MYSQL = 1345;

    private final Connection connection;
    private final Dialect dialect;
    private final boolean childrenFirst;

    /** A task that can run in chunks, together with its plan. */
    record Split(Task task, ChangePlan plan) {}

    StatementSplitter(Connection connection, boolean childrenFirst) throws SQLException {
        this.childrenFirst = childrenFirst;
        this.connection = connection;
        this.dialect = Dialect.of(connection);
    }

    /**
     * Returns the possible ways to run a statement in chunks, best first. The statement's {@code WITH} clause must
     * already be inlined, and the statement must have passed the {@link Guards}.
     *
     * @throws IllegalArgumentException if the statement cannot be split into chunks
     * @throws SQLException if the database rejects the statement itself
     */
    List<Task> splits(Template statement) throws SQLException {
        validate(statement);
        List<Task> tasks = splitsOfValid(statement);
        if (tasks.isEmpty()) {
            throw new IllegalArgumentException(
                    "freno finds no table in this statement that it could split into chunks");
        }
        return tasks;
    }

    private List<Task> splitsOfValid(Template statement) throws SQLException {
        if (statement.is(0, "DELETE") || statement.is(0, "UPDATE")) {
            return splitsOfChange(withoutAntiJoins(qualifyAssignments(new Query(statement, 0))));
        }
        Query query = drivingQuery(statement);
        if (query == null) {
            throw new IllegalArgumentException(
                    "freno splits DELETE, UPDATE and INSERT … SELECT, which read their rows from a table");
        }
        if (query.is("SELECT")) {
            checkReadsOfInsertedRows(query);
        }
        List<Task> tasks = new ArrayList<>(alongSources(query, query.is("SELECT") ? query.sources : query.targets()));
        // For INSERT … SELECT … FROM (SELECT … FROM t) c, also try chunks of the inner table t.
        Query inner = query.is("SELECT") ? query.subquery(query.sources.get(0)) : null;
        while (inner != null && !inner.sources.isEmpty()) {
            tasks.addAll(alongSources(inner, inner.sources));
            inner = inner.subquery(inner.sources.get(0));
        }
        return tasks;
    }

    /**
     * Combines an {@code INSERT … SELECT} and a {@code DELETE} of the same rows into one task, so that each chunk
     * executes both statements in one transaction.
     */
    Task splitMove(Template copy, Template delete) throws SQLException {
        validate(copy);
        validate(delete);
        Query deleted = singleTable(delete);
        Query copied = singleTable(copy);
        if (deleted == null || copied == null) {
            throw new IllegalStateException("not a move: " + copy);
        }
        // Give both statements identical text from FROM onwards, because that is how the planner recognises a move.
        Source source = deleted.sources.get(0);
        String rows = deleted.sql.text(source.start(), deleted.tail);
        copied = new Query(copy.of(copied.sql.replace(copied.sources.get(0).start(), copied.tail, rows)), copied.verb);
        return new Task.Statements(null, List.of(copied.withChunk(source), deleted.withChunk(source)));
    }

    /** Returns whether the first statement copies exactly the rows that the second statement deletes. */
    static boolean isMove(Template copy, Template delete) {
        Query copied = copy.is(0, "INSERT") || copy.is(0, "REPLACE") ? singleTable(copy) : null;
        Query deleted = delete.is(0, "DELETE") ? singleTable(delete) : null;
        return copied != null && deleted != null && rows(copied).equals(rows(deleted));
    }

    private static List<String> rows(Query query) {
        List<String> words =
                new ArrayList<>(query.sql.words(query.sources.get(0).start(), query.where));
        words.addAll(query.hasWhere() ? query.sql.words(query.where + 1, query.tail) : List.of("TRUE"));
        return words;
    }

    /** Returns the main query of a single-table statement, without its alias if possible; null for other statements. */
    private static @Nullable Query singleTable(Template statement) {
        Query query = drivingQuery(statement);
        if (query == null || query.sources.size() != 1 || !query.sources.get(0).isBare()) {
            return null;
        }
        return query.is("DELETE")
                ? TargetRows.withoutJoin(query, query.sources.get(0))
                : TargetRows.withoutAlias(query);
    }

    /**
     * Returns the query that selects a statement's rows: the statement itself, the {@code SELECT} of an {@code INSERT},
     * or the {@code DELETE} or {@code UPDATE} in a {@code WITH} statement. Null if there is no such query, as in
     * {@code INSERT … VALUES}.
     */
    static @Nullable Query drivingQuery(Template statement) {
        boolean isInsert = statement.is(0, "INSERT") || statement.is(0, "REPLACE");
        Set<String> verbs = isInsert ? Set.of("SELECT") : Set.of("DELETE", "UPDATE");
        int end = isInsert ? statement.find(0, "VALUES", "SET") : statement.tokens.size();
        Query query = IntStream.range(0, end)
                .filter(i -> statement.isVerb(i) && statement.isKeyword(i, verbs))
                .mapToObj(i -> new Query(statement, i))
                .findFirst()
                .orElse(null);
        return query == null || query.sources.isEmpty() ? null : query;
    }

    /**
     * Uses {@code EXPLAIN} to let the database check a statement's syntax, names and privileges without executing it.
     */
    void validate(Template statement) throws SQLException {
        try {
            Sql.execute(connection, dialect.explain() + statement.with(alias -> "TRUE"));
        } catch (SQLException refused) {
            if (refused.getErrorCode() != READS_TARGET_IN_MYSQL && refused.getErrorCode() != HIDDEN_VIEW_IN_MYSQL) {
                throw refused;
            }
        }
    }

    private List<Task> splitsOfChange(Query query) throws SQLException {
        List<Source> targets = query.targets();
        if (query.tail < query.end
                || targets.stream().anyMatch(target -> target.table().isEmpty())) {
            return List.of();
        }
        if (targets.size() != 1) {
            return targets.isEmpty() ? List.of() : alongSources(query, query.sources);
        }
        List<Task> tasks = new ArrayList<>();
        Query single = TargetRows.withoutJoin(query, targets.get(0));
        if (single != null && (query.sources.size() == 1 || query.is("DELETE") || assignsFromOwnRow(single))) {
            Query simple = single.sql.has(Set.of("SELECT"))
                    ? AntiJoins.ofNotIn(TargetRows.withoutSelectOfOwnKeys(single, identifiers(targets.get(0))))
                    : single;
            tasks.add(TargetRows.task(simple));
        }
        if (query.sources.size() > 1) {
            tasks.addAll(alongSources(query, targets));
        }
        return tasks;
    }

    /**
     * On MySQL, rewrites each {@code LEFT JOIN … WHERE … IS NULL} as {@code NOT EXISTS}, which the planner can analyse.
     */
    private Query withoutAntiJoins(Query query) throws SQLException {
        Query result = query;
        for (int i = query.sources.size() - 1;
                i > 0 && !query.sql.isPostgres() && query.targets().size() == 1;
                i--) {
            Source source = result.sources.get(i);
            if (source.join() == Query.Join.LEFT && !result.targets().contains(source)) {
                Template rewritten =
                        AntiJoins.ofLeftJoin(result, source, UniqueKey.columns(connection, dialect, source.table()));
                // Validate the rewritten statement, because the original may use a column of the removed table without
                // its alias.
                result = rewritten != null && isValid(rewritten) ? new Query(rewritten, 0) : result;
            }
        }
        return result;
    }

    private Set<String> identifiers(Source table) throws SQLException {
        Set<String> identifiers = new HashSet<>();
        List<String> key = UniqueKey.columns(connection, dialect, table.table());
        if (key.size() == 1) {
            identifiers.add(key.get(0).replaceAll("[`\"]", ""));
        }
        if (connection.getMetaData().getDatabaseProductName().equals("PostgreSQL")) {
            identifiers.add("ctid");
        }
        return identifiers;
    }

    /** Returns whether the {@code SET} clause of a multi-table {@code UPDATE} works without the joined tables. */
    private boolean assignsFromOwnRow(Query withoutJoin) throws SQLException {
        Template sql = withoutJoin.sql;
        if (!sql.isPostgres() && withoutJoin.items(withoutJoin.assignments()).size() > 1) {
            // In a single-table UPDATE, MySQL lets each assignment see the results of earlier assignments, so removing
            // the join could change the result.
            return false;
        }
        return isValid(sql.of(sql.replace(withoutJoin.where + 1, withoutJoin.tail, "FALSE")));
    }

    private boolean isValid(Template statement) throws SQLException {
        try {
            validate(statement);
            return true;
        } catch (SQLException unknownColumn) {
            throwUnlessFinal(unknownColumn);
            return false;
        }
    }

    private static List<Task> alongSources(Query query, List<Source> sources) {
        return sources.stream()
                .filter(source -> !source.table().isEmpty())
                .<Task>map(source -> new Task.Statements(source.table(), List.of(query.withChunk(source))))
                .toList();
    }

    /**
     * Adds the table's name or alias to each unqualified column in the {@code SET} clause of a multi-table
     * {@code UPDATE}. MySQL resolves such columns itself, but freno's planner needs the qualifier.
     */
    private Query qualifyAssignments(Query query) throws SQLException {
        Template sql = query.sql;
        if (!query.is("UPDATE") || sql.isPostgres() || query.sources.size() == 1) {
            return query;
        }
        Template qualified = sql;
        List<Span> assignments = query.items(query.assignments());
        for (int i = assignments.size() - 1; i >= 0; i--) {
            int at = assignments.get(i).start();
            List<String> name = sql.name(at);
            for (Source source : name.size() == 1 ? query.sources : List.<Source>of()) {
                if (!source.table().isEmpty()
                        && dialect.columns(connection, source.table()).stream()
                                .anyMatch(column -> sql.unquoted(column).equalsIgnoreCase(name.get(0)))) {
                    qualified = sql.of(qualified.replace(at, at + 1, source.qualifier() + "." + sql.text(at, at + 1)));
                    break;
                }
            }
        }
        return new Query(qualified, 0);
    }

    /**
     * Refuses an {@code INSERT … SELECT} that reads its own target table. A single statement does not see its own
     * inserted rows, but each chunk would see the rows of earlier chunks. Reading the target is allowed if the
     * statement only looks up each row's copy by key.
     */
    private void checkReadsOfInsertedRows(Query select) throws SQLException {
        Template sql = select.sql;
        List<Template.Use> uses = sql.tables();
        Source first = select.sources.get(0);
        for (Template.Use use : uses.subList(1, uses.size())) {
            boolean isTarget = use.name().equalsIgnoreCase(uses.get(0).name())
                    && dialect.quoted(connection, use.table())
                            .equals(dialect.quoted(connection, uses.get(0).table()));
            if (isTarget && use.at() != first.start() && !isLookedUpByKey(use, select, first)) {
                throw new IllegalArgumentException("this statement reads " + use.table()
                        + ", into which it inserts, so each chunk would see the rows of the chunks before it");
            }
        }
    }

    private boolean isLookedUpByKey(Template.Use use, Query select, Source copied) throws SQLException {
        Template sql = select.sql;
        List<String> key = copied.table().isEmpty()
                ? List.of()
                : UniqueKey.columns(connection, dialect, copied.table()).stream()
                        .map(column -> sql.unquoted(column))
                        .toList();
        Query lookup = new Query(sql, use.query());
        int open = sql.tokens.get(lookup.verb).group();
        Source target = lookup.sources.stream()
                .filter(source -> source.start() == use.at())
                .findFirst()
                .orElse(null);
        if (key.isEmpty() || target == null) {
            return false;
        }
        if (key.size() == 1 && sql.is(open - 1, "IN") && sql.is(open - 2, "NOT")) {
            return select.isColumn(sql.name(sql.is(open - 4, ".") ? open - 5 : open - 3), copied, key.get(0))
                    && isCopy(
                            lookup,
                            sql.name(lookup.verb + (sql.is(lookup.verb + 1, "DISTINCT") ? 2 : 1)),
                            target,
                            copyOf(key.get(0), select, copied));
        }
        List<Query.Equality> equalities = lookup.equalities(target);
        for (String column : key) {
            String copy = copyOf(column, select, copied);
            if (equalities.stream()
                    .noneMatch(equality -> select.isColumn(equality.left(), copied, column)
                            && isCopy(lookup, equality.right(), target, copy))) {
                return false;
            }
        }
        return true;
    }

    /** Returns whether a column name refers to the column of the {@code INSERT} target that receives the copied key. */
    private static boolean isCopy(Query lookup, List<String> name, Source target, @Nullable String copy) {
        return !name.isEmpty() && lookup.isColumn(name, target, copy == null ? name.get(name.size() - 1) : copy);
    }

    /**
     * Returns the target column that an {@code INSERT … SELECT} fills from the given column of the source table.
     *
     * @return empty if no column is filled from that column; null if the target columns cannot be paired with the
     *     selected values, as after several consecutive constants
     */
    private @Nullable String copyOf(String column, Query select, Source copied) throws SQLException {
        Template sql = select.sql;
        Template.Use into = sql.tables().get(0);
        int open = into.at() + 2 * sql.name(into.at()).size() - 1;
        List<String> filled = sql.is(open, "(") && open + 1 < select.verb
                ? IntStream.iterate(open + 1, i -> i < sql.closing(open), i -> i + 2)
                        .mapToObj(i -> sql.text(i, i + 1))
                        .toList()
                : dialect.columns(connection, into.table());
        List<List<String>> values = new ArrayList<>();
        for (Query.Span item :
                select.items(new Query.Span(select.afterModifiers(), select.find(select.verb, select.where, "FROM")))) {
            if (sql.is(item.end() - 1, "*")) {
                dialect.columns(connection, copied.table()).forEach(name -> values.add(List.of(sql.unquoted(name))));
            } else {
                List<String> name = sql.name(item.start());
                int end = item.start() + 2 * name.size() - 1;
                // a plain column, with or without an alias
                boolean isPlain = end == item.end() || !sql.name(end).isEmpty();
                values.add(isPlain ? name : List.of());
            }
        }
        if (values.size() != filled.size()) {
            return null;
        }
        for (int i = 0; i < filled.size(); i++) {
            if (select.isColumn(values.get(i), copied, column)) {
                return sql.unquoted(filled.get(i));
            }
        }
        return "";
    }

    /** Returns the first task that can be planned. If none can, throws the error of the first task. */
    Split firstAccepted(List<Task> tasks) throws SQLException {
        IllegalArgumentException firstRefusal = null;
        for (Task task : tasks) {
            try {
                return new Split(task, accept(task));
            } catch (IllegalArgumentException refused) {
                firstRefusal = firstRefusal == null ? refused : firstRefusal;
            }
        }
        throw Objects.requireNonNull(firstRefusal);
    }

    /** Plans a task in the same way as the job will, so that a refusal surfaces before any row is changed. */
    ChangePlan accept(Task task) throws SQLException {
        ChangePlan plan = ChangePlan.of(connection, dialect, task);
        return childrenFirst ? plan.withChildrenFirst(connection, dialect) : plan;
    }

    /** Rethrows a retryable error, such as a lost connection or a timeout, which does not prove the statement wrong. */
    static void throwUnlessFinal(SQLException failure) throws SQLException {
        if (SqlFailure.of(failure).kind() != SqlFailure.Kind.FINAL) {
            throw failure;
        }
    }

    /** Returns equivalent statements to suggest in place of a refused statement; empty if there is no suggestion. */
    List<String> alternative(Template statement) throws SQLException {
        String byKeys = selfJoinByKeys(statement);
        return byKeys == null ? WithQueries.asCopyAndDelete(statement) : List.of(byKeys);
    }

    /**
     * Rewrites a {@code DELETE} whose targets are several aliases of one table as a statement that deletes the same
     * rows by their keys; null for other statements.
     */
    private @Nullable String selfJoinByKeys(Template statement) throws SQLException {
        if (!statement.is(0, "DELETE")) {
            return null;
        }
        Query query = new Query(statement, 0);
        List<Source> targets = query.targets();
        if (targets.size() < 2 || targets.stream().map(Source::table).distinct().count() > 1) {
            return null;
        }
        String table = targets.get(0).table();
        List<String> key = UniqueKey.columns(connection, dialect, table);
        return targets.stream()
                .map(target -> "(" + String.join(", ", key) + ") IN (SELECT * FROM (SELECT DISTINCT "
                        + key.stream()
                                .map(column -> target.qualifier() + "." + column)
                                .collect(Collectors.joining(", "))
                        + " FROM " + query.from() + " WHERE " + query.condition() + ") AS found)")
                .collect(Collectors.joining(" OR ", "DELETE FROM " + table + " WHERE ", ""));
    }
}
