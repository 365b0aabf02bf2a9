package dev.freno.change.plan.check;

import static dev.freno.change.plan.check.EmbeddedAssignment.nameAt;

import dev.freno.change.catalog.Catalog;
import dev.freno.change.catalog.Catalog.TriggerEvent;
import dev.freno.change.catalog.Routine;
import dev.freno.change.catalog.TableId;
import dev.freno.change.plan.effects.ExpressionEffects;
import dev.freno.change.plan.effects.JobEffects;
import dev.freno.change.plan.effects.SqlCode;
import dev.freno.change.sql.RefusedException;
import dev.freno.change.sql.RefusedException.Reason;
import dev.freno.change.syntax.SqlTemplate;
import dev.freno.change.syntax.SqlTokenizer;
import java.sql.SQLException;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Refuses a PostgreSQL trigger that adds rows or amounts, if what it adds depends on how the rows are divided into statements.
 *
 * <p>For example, {@code SET score = score - (SELECT sum(score) FROM post …)} in an {@code AFTER DELETE} trigger of
 * {@code post} subtracts the posts of later chunks, which the plain statement has deleted by then. A trigger that overwrites
 * a value instead corrects it in the last chunk.
 */
final class AddingTriggerCheck {
    private static final Set<String> WORDS_THAT_COMBINE_ROWS = Set.of("GROUP", "DISTINCT", "LIMIT", "OVER");
    private static final Set<String> WORDS_BEFORE_STATEMENT = Set.of("BEGIN", "THEN", "ELSE", "LOOP");

    /** The aggregates whose values for the chunks add up to the value for all rows. */
    private static final Set<String> ADDITIVE_AGGREGATES = Set.of("count", "sum");

    /** Matches what follows the table in {@code FROM orders o WHERE o.id = NEW.id}, with spaces between the tokens. */
    private static final Pattern ONE_COLUMN_OF_OWN_ROW =
            Pattern.compile("(AS )?(\\S+ )?WHERE (\\S+ \\. )?(?<column>\\S+) = (NEW|OLD) \\. \\k<column>($| \\))");

    private final Catalog catalog;
    private final JobEffects effects;
    private final SqlTokenizer syntax;

    /** The key of the chunked table. */
    private final List<String> key;

    AddingTriggerCheck(Catalog catalog, JobEffects effects, SqlTokenizer syntax, List<String> key) {
        this.key = key;
        this.catalog = catalog;
        this.effects = effects;
        this.syntax = syntax;
    }

    /** @param trigger runs after a row, or once for a statement */
    void check(Routine trigger) throws SQLException {
        ExpressionEffects code = ExpressionEffects.ofRoutine(catalog, syntax, trigger);
        List<SqlCode> bodies = code.calledRoutines().stream()
                .flatMap(routine -> Stream.ofNullable(SqlCode.ofBody(syntax, routine.source())))
                .toList();
        List<SqlCode> statements = bodies.stream()
                .flatMap(body -> body.sql().splitStatements().stream())
                .map(SqlCode::new)
                .toList();
        List<SqlCode> additions = bodies.stream()
                .flatMap(body -> findAdditions(body, trigger).stream())
                .toList();
        List<SqlTemplate> inputs = additions.isEmpty() ? List.of() : findInputs(additions, statements);
        for (ExpressionEffects.IndirectRead read : code.reads()) {
            if (effects.statementChanges(read)
                    && inputs.stream().anyMatch(sql -> queriesOtherRows(sql, read.table()))) {
                throw refusal(trigger, "reads " + read.table().displayName() + ", which the job changes");
            }
        }
        if (!trigger.firing().isPerStatement()) {
            return;
        }
        for (SqlCode addition : additions) {
            if (!addsForEachRow(addition, trigger, statements)) {
                throw refusal(trigger, "runs once for each statement");
            }
        }
        for (SqlCode statement : statements) {
            if (storesTotalOfTransitionTable(statement, trigger)) {
                throw new RefusedException(
                        Reason.NEEDS_ALL_ROWS,
                        "the trigger " + trigger.name() + " stores a total of the rows that one statement has changed."
                                + " In chunks, it would store the total of the last chunk");
            }
        }
    }

    private static RefusedException refusal(Routine trigger, String cause) {
        return new RefusedException(
                Reason.NEEDS_ALL_ROWS,
                "the trigger " + trigger.name() + " " + cause + ", and inserts rows or adds to a value."
                        + " In chunks, it may add something else than with the plain statement");
    }

    /** Returns the statements that insert rows which the body does not replace, or that add to a column. */
    private static List<SqlCode> findAdditions(SqlCode body, Routine trigger) {
        boolean keepsInsertedRows = !TriggerCheck.replacesInsertedRows(body)
                || (trigger.firing().isPerStatement() && deletesOnlyAfterInserting(body));
        return body.sql().splitStatements().stream()
                .map(SqlCode::new)
                .filter(statement -> (keepsInsertedRows && isPlainInsert(statement))
                        || !findIncrements(statement).isEmpty())
                .toList();
    }

    /** Such a body trims a log. One that rebuilds a summary deletes first. */
    private static boolean deletesOnlyAfterInserting(SqlCode body) {
        List<TriggerEvent> events =
                body.changes().stream().map(SqlCode.Change::event).toList();
        return !events.contains(TriggerEvent.UPDATE) && events.indexOf(TriggerEvent.INSERT) == 0;
    }

    private static boolean isPlainInsert(SqlCode statement) {
        return !statement.sql().containsKeyword(Set.of("CONFLICT"))
                && statement.changes().stream().anyMatch(change -> change.event() == TriggerEvent.INSERT);
    }

    private static List<EmbeddedAssignment> findIncrements(SqlCode statement) {
        return EmbeddedAssignment.findAll(statement.sql()).stream()
                .filter(EmbeddedAssignment::accumulates)
                .toList();
    }

    /** Returns the SQL that can decide whether the trigger adds something, and what. */
    private static List<SqlTemplate> findInputs(List<SqlCode> additions, List<SqlCode> statements) {
        List<SqlTemplate> candidates = Stream.concat(
                        additions.stream().map(addition -> withoutOverwrites(addition.sql())),
                        statements.stream().map(statement -> withoutChange(statement.sql())))
                .toList();
        return IntStream.range(0, candidates.size())
                .mapToObj(i -> i < additions.size() ? candidates.get(i) : withoutUnusedQuery(candidates, i))
                .toList();
    }

    /** Leaves out the count of {@code SET n = (SELECT count(*) …), version = version + 1}, which the last chunk corrects. */
    private static SqlTemplate withoutOverwrites(SqlTemplate statement) {
        List<EmbeddedAssignment> assignments = EmbeddedAssignment.findAll(statement);
        SqlTemplate rest = statement;
        for (int i = assignments.size() - 1; i >= 0; i--) {
            EmbeddedAssignment assignment = assignments.get(i);
            if (!assignment.accumulates()) {
                rest = rest.of(rest.replaceTokens(assignment.column(), assignment.end(), "NULL"));
            }
        }
        return rest;
    }

    /** Leaves out a {@code SELECT … INTO n} or {@code n := …} whose variables none of the other inputs reads. */
    private static SqlTemplate withoutUnusedQuery(List<SqlTemplate> inputs, int index) {
        SqlTemplate sql = inputs.get(index);
        int start = IntStream.range(0, sql.tokens.size())
                .filter(i -> sql.tokens.get(i).group() < 0 && sql.isKeyword(i, WORDS_BEFORE_STATEMENT))
                .map(i -> i + 1)
                .max()
                .orElse(0);
        Set<String> variables = new HashSet<>();
        int into = sql.findKeyword(start, "INTO");
        if (isAssigned(sql, start)) {
            variables.add(nameAt(sql, start));
        } else if (sql.tokenEquals(start, "SELECT") && into < sql.tokens.size()) {
            variables.add("found");
            IntStream.range(into + 1, sql.findKeyword(into, "FROM")).forEach(i -> variables.add(nameAt(sql, i)));
        }
        variables.remove("");
        boolean isUsed = variables.isEmpty()
                || IntStream.range(0, inputs.size())
                        .anyMatch(other -> other != index && readsVariable(inputs.get(other), variables));
        return isUsed ? sql : sql.of(sql.textOfTokenRange(0, start));
    }

    private static boolean isAssigned(SqlTemplate sql, int token) {
        return sql.tokenEquals(token + 1, ":") && sql.tokenEquals(token + 2, "=");
    }

    /** The first word of a statement can only declare or assign a variable. */
    private static boolean readsVariable(SqlTemplate sql, Set<String> variables) {
        return IntStream.range(1, sql.tokens.size())
                .anyMatch(i -> variables.contains(nameAt(sql, i))
                        && !sql.isKeyword(i - 1, Set.of("DECLARE", "INTO"))
                        && !isAssigned(sql, i));
    }

    /** Returns what a statement computes before its change, such as the condition of an {@code IF}. That can guard an addition. */
    private static SqlTemplate withoutChange(SqlTemplate statement) {
        int verb = statement.findKeyword(0, "INSERT", "UPDATE", "DELETE");
        return statement.of(statement.textOfTokenRange(0, verb));
    }

    /** Whether a trigger runs once for each statement, or runs after a row and may query other rows that the job changes. */
    boolean seesChunks(Routine trigger, ExpressionEffects code) {
        List<SqlCode> bodies = findBodies(code);
        return trigger.firing().isPerStatement()
                || (trigger.kind() == Routine.Kind.OTHER_TRIGGER
                        && code.reads().stream()
                                .filter(effects::statementChanges)
                                .anyMatch(read -> !code.viewDefinitions().isEmpty()
                                        || bodies.stream()
                                                .flatMap(body -> body.sql().splitStatements().stream())
                                                .anyMatch(sql -> queriesOtherRows(sql, read.table()))));
    }

    /** Returns the readable bodies of the routines and views that a trigger uses. */
    List<SqlCode> findBodies(ExpressionEffects code) {
        return Stream.concat(
                        code.calledRoutines().stream()
                                .flatMap(routine -> Stream.ofNullable(SqlCode.ofBody(syntax, routine.source()))),
                        code.viewDefinitions().values().stream())
                .toList();
    }

    /** Whether a table is the source of a query or a join, other than to fetch the trigger's own row. */
    boolean queriesOtherRows(SqlTemplate sql, TableId table) {
        return IntStream.range(0, sql.tokens.size()).anyMatch(i -> queriesOtherRows(sql, i, table));
    }

    boolean queriesOtherRows(SqlTemplate sql, int token, TableId table) {
        int before = sql.tokenEquals(token - 1, ".") ? token - 3 : token - 1;
        before -= sql.tokenEquals(before, "ONLY") ? 1 : 0;
        if (!sql.isKeyword(before, Set.of("FROM", "JOIN", "USING")) && !sql.tokenEquals(before, ",")) {
            return false;
        }
        List<String> name = sql.of(table.name()).qualifiedNameAt(0);
        return nameAt(sql, token).equalsIgnoreCase(name.get(name.size() - 1))
                && !sql.tokenEquals(token + 1, ".")
                && !(table.equals(effects.table()) && isFollowedByOwnKey(sql, token));
    }

    private boolean isFollowedByOwnKey(SqlTemplate sql, int table) {
        Matcher condition =
                ONE_COLUMN_OF_OWN_ROW.matcher(String.join(" ", sql.normalizedTokens(table + 1, sql.tokens.size())));
        return condition.lookingAt()
                && key.size() == 1
                && sql.unquoteIdentifier(condition.group("column")).equalsIgnoreCase(sql.unquoteIdentifier(key.get(0)));
    }

    /** Whether a statement copies the rows of a transition table, or adds an amount that it computes from them. */
    private boolean addsForEachRow(SqlCode statement, Routine trigger, List<SqlCode> statements) throws SQLException {
        TransitionQueries queries = findTransitionQueries(statement.sql(), trigger);
        if (isPlainInsert(statement)) {
            return readsTransitionTable(statement, trigger)
                    && !queries.onlyTestsForRows()
                    && !queries.mergesOrAddsRows()
                    && !statement.sql().containsKeyword(WORDS_THAT_COMBINE_ROWS)
                    && findAggregates(new SqlCode(withoutQueriesOfJsonKeys(statement.sql())))
                            .isEmpty();
        }
        // An amount can be a variable, as after SELECT count(*) INTO amount FROM old_rows.
        Set<String> wordsBesideTransitionTables = statements.stream()
                .filter(other -> readsTransitionTable(other, trigger)
                        && !findTransitionQueries(other.sql(), trigger).onlyTestsForRows())
                .flatMap(other -> other.words().stream())
                .collect(Collectors.toSet());
        for (EmbeddedAssignment increment : findIncrements(statement)) {
            if (Collections.disjoint(increment.findOtherNames(), wordsBesideTransitionTables)
                    || findTransitionQueries(increment.value().sql(), trigger).mergesOrAddsRows()
                    || (readsTransitionTable(increment.value(), trigger)
                            && !ADDITIVE_AGGREGATES.containsAll(findAggregates(increment.value())))) {
                return false;
            }
        }
        SqlTemplate sql = statement.sql();
        // Without a count or a sum, a group adds its amount in each chunk that has one of its rows.
        if ((sql.containsKeyword(WORDS_THAT_COMBINE_ROWS) || queries.mergesOrAddsRows())
                && readsTransitionTable(statement, trigger)
                && Collections.disjoint(statement.words(), ADDITIVE_AGGREGATES)) {
            return false;
        }
        return IntStream.range(0, sql.tokens.size())
                .noneMatch(i -> ADDITIVE_AGGREGATES.contains(nameAt(sql, i)) && sql.tokenEquals(i + 2, "DISTINCT"));
    }

    /** Leaves out {@code (SELECT jsonb_object_agg(…) FROM jsonb_each(…))}, which combines the keys of one row. */
    private static SqlTemplate withoutQueriesOfJsonKeys(SqlTemplate statement) {
        SqlTemplate rest = statement;
        for (int open = statement.tokens.size() - 1; open >= 0; open--) {
            if (rest.tokenEquals(open, "(")
                    && rest.tokenEquals(open + 1, "SELECT")
                    && queriesOnlyJsonKeys(rest, open)) {
                rest = rest.of(rest.replaceTokens(open + 2, rest.findClosingParenthesis(open), "NULL"));
            }
        }
        return rest;
    }

    private static boolean queriesOnlyJsonKeys(SqlTemplate sql, int open) {
        int close = sql.findClosingParenthesis(open);
        int from = sql.findKeyword(open, open, Set.of("FROM"));
        return from < close
                && IntStream.range(open + 2, close).noneMatch(i -> sql.tokenEquals(i, "SELECT"))
                && IntStream.range(from, close)
                        .filter(i -> sql.isKeyword(i, Set.of("FROM", "JOIN"))
                                || (sql.tokenEquals(i, ",") && sql.tokens.get(i).group() == open))
                        .allMatch(i -> nameAt(sql, i + 1).matches("jsonb?_each(_text)?"));
    }

    private boolean storesTotalOfTransitionTable(SqlCode statement, Routine trigger) throws SQLException {
        for (EmbeddedAssignment assignment : EmbeddedAssignment.findAll(statement.sql())) {
            if (!assignment.readsOldValue()
                    && readsTransitionTable(assignment.value(), trigger)
                    && !Collections.disjoint(ADDITIVE_AGGREGATES, findAggregates(assignment.value()))) {
                return true;
            }
        }
        return false;
    }

    List<String> findAggregates(SqlCode code) throws SQLException {
        return catalog.routines(code.calls()).stream()
                .filter(routine -> routine.kind() == Routine.Kind.AGGREGATE)
                .map(Routine::name)
                .toList();
    }

    TransitionQueries findTransitionQueries(SqlTemplate statement, Routine trigger) {
        return new TransitionQueries(statement, trigger.firing().transitionTables(), key);
    }

    private static boolean readsTransitionTable(SqlCode statement, Routine trigger) {
        return !Collections.disjoint(statement.words(), trigger.firing().transitionTables());
    }
}
