package dev.freno.change.plan.check;

import dev.freno.change.plan.effects.Names;
import dev.freno.change.plan.effects.SqlCode;
import dev.freno.change.sql.RefusedException;
import dev.freno.change.syntax.Expression;
import dev.freno.change.syntax.Query;
import dev.freno.change.syntax.QueryBody;
import dev.freno.change.syntax.SqlStatement;
import dev.freno.change.syntax.SqlTemplate;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;

/**
 * The tree of a change or a query that stands within a step of PL/pgSQL, such as {@code IF … THEN INSERT …}.
 *
 * @param offset the index of its first token in that step
 */
record EmbeddedStatement(int offset, SqlStatement tree) {
    /** The statements of a step that have a tree, and the texts of those for which the grammar has no place. */
    private record ParsedStep(List<EmbeddedStatement> statements, List<SqlTemplate> rejected) {}

    /** If the grammar has no place for a statement, its subqueries are returned instead. */
    static List<EmbeddedStatement> findAll(SqlTemplate step) {
        return parse(step).statements();
    }

    /** Whether a body has an upsert, or a query of a transition table, that cannot be checked because it has no tree. */
    static boolean needsMissingTree(SqlTemplate body, List<String> transitionTables) {
        return body.splitStatements().stream()
                .flatMap(step -> parse(step).rejected().stream())
                .anyMatch(sql -> sql.containsKeyword(Set.of("CONFLICT"))
                        || !Collections.disjoint(new SqlCode(sql).words(), transitionTables));
    }

    private static ParsedStep parse(SqlTemplate step) {
        ParsedStep parsed = new ParsedStep(new ArrayList<>(), new ArrayList<>());
        int parsedUntil = 0;
        for (int start = 0; start < step.tokens.size(); start++) {
            int open = step.tokens.get(start).group();
            // PL/pgSQL leaves out the SELECT in n := count(*) FROM gone.
            boolean isBareFrom =
                    open < 0 && step.isKeyword(start, Set.of("FROM")) && !step.isKeyword(start - 1, Set.of("DISTINCT"));
            if (start < parsedUntil
                    || !(isBareFrom || step.beginsQuery(start) || step.isKeyword(start, Set.of("WITH", "PERFORM")))) {
                continue;
            }
            int endOfStatement = isBareFrom ? step.findKeyword(start, "THEN", "LOOP") : step.findKeyword(start, "LOOP");
            int end = open < 0 ? endOfStatement : step.findClosingParenthesis(open);
            String text = isBareFrom
                    ? "SELECT 1 " + step.textOfTokenRange(start, end)
                    : step.textOfTokenRange(start, end).replaceFirst("(?i)^\\s*PERFORM", "SELECT");
            boolean isCondition = step.isKeyword(open - 1, Set.of("EXISTS"));
            SqlTemplate sql = step.of(isCondition ? "SELECT EXISTS (" + text + ")" : text);
            try {
                parsed.statements()
                        .add(new EmbeddedStatement(start, withoutVariables(sql).tree()));
                parsedUntil = end;
            } catch (RefusedException outsideOfGrammar) {
                parsed.rejected().add(sql);
            }
        }
        return parsed;
    }

    /** Whether this is an upsert, and inserts the value around a token of the step into a column that it need not update. */
    boolean keepsInsertedValue(int token) {
        if (!(tree instanceof SqlStatement.Insert insert)) {
            return false;
        }
        SqlStatement.Upsert upsert = insert.upsert();
        List<Expression> values = findInsertedValues(insert.source());
        int position = IntStream.range(0, values.size())
                .filter(i -> values.get(i).span().contains(token - offset))
                .findFirst()
                .orElse(-1);
        if (upsert == null || upsert.assignments().isEmpty() || position < 0) {
            return false;
        }
        if (EmbeddedAssignment.findAll(tree.span().source()).stream()
                .anyMatch(EmbeddedAssignment::isConditionalOnOldValue)) {
            return true;
        }
        if (position >= insert.columns().size()) {
            Set<String> namesOfValue =
                    new HashSet<>(Names.findWords(values.get(position).text()));
            namesOfValue.add("excluded");
            return upsert.assignments().stream()
                    .allMatch(assignment -> Collections.disjoint(
                            Names.findWords(assignment.value().text()), namesOfValue));
        }
        String column = insert.columns().get(position).last();
        return upsert.assignments().stream()
                .flatMap(assignment -> assignment.columns().stream())
                .noneMatch(assigned -> assigned.last().equals(column));
    }

    /** Returns the values in the order of their columns; none if a star hides that order. */
    private static List<Expression> findInsertedValues(Query source) {
        if (source.body() instanceof QueryBody.Values values && values.rows().size() == 1) {
            return values.rows().get(0).elements();
        }
        QueryBody.Select select = source.select();
        return select == null || select.items().stream().anyMatch(QueryBody.SelectItem::isStar)
                ? List.of()
                : select.items().stream().map(QueryBody.SelectItem::value).toList();
    }

    /** Leaves out the {@code INTO n} of PL/pgSQL. */
    private static SqlTemplate withoutVariables(SqlTemplate sql) {
        return IntStream.range(0, sql.tokens.size())
                .filter(i -> sql.isKeyword(i, Set.of("INTO")) && !sql.isKeyword(i - 1, Set.of("INSERT", "MERGE")))
                .mapToObj(into -> sql.of(sql.replaceTokens(into, sql.findKeyword(into, "FROM"), " ")))
                .findFirst()
                .orElse(sql);
    }
}
