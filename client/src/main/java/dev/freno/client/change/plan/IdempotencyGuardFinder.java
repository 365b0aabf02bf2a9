package dev.freno.client.change.plan;

import dev.freno.client.change.plan.ChangePlan.ChangeWithWhereClause;
import dev.freno.client.change.sql.SqlTemplate;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Finds the conjuncts of an {@code UPDATE}'s condition that can mark a row as done, such as {@code state = 'old'} in
 * {@code SET n = n + 1, state = 'new' WHERE state = 'old'}. Such an update is safe to repeat without a checkpoint.
 *
 * <p>A conjunct qualifies if it has the same value for all updated rows. The first updated row then shows whether the
 * job is safe, before anything is committed. {@code total < 40} does not qualify in {@code SET total = total + 30}: it
 * becomes false for some rows, and stays true for others.
 */
public final class IdempotencyGuardFinder {
    /** The SQL keywords that can occur in an expression. Any other word, except a function name, counts as a column. */
    private static final Set<String> KEYWORDS = Set.of(
            "AND",
            "BETWEEN",
            "CURRENT_DATE",
            "CURRENT_TIMESTAMP",
            "DISTINCT",
            "FALSE",
            "FROM",
            "IN",
            "IS",
            "LIKE",
            "NOT",
            "NULL",
            "OR",
            "TRUE");

    private IdempotencyGuardFinder() {}

    /**
     * Returns the terms of the condition that have the same value for all updated rows, joined by {@code AND}; empty if
     * there are none.
     */
    public static String findGuardCondition(ChangePlan plan) {
        ChangeWithWhereClause matching = plan.matching();
        if (matching == null || matching.deletesRows() || !matching.analysis().isUnaffectedByOwnWrites()) {
            return "";
        }
        SqlTemplate update = matching.statementsWithoutCondition().get(0);
        List<SqlTemplate> conjuncts = AndedConditions.of(update.of(matching.where())).stream()
                .map(update::of)
                .filter(conjunct -> !conjunct.containsKeyword(Set.of("SELECT", "TABLE")))
                .toList();
        return conjuncts.stream()
                .filter(conjunct -> !referencedColumns(conjunct).isEmpty()
                        && referencedColumns(conjunct).stream()
                                .allMatch(column -> matching.assignedColumns().contains(column)
                                        && assignsConstant(update, column, conjunct, conjuncts)))
                .map(conjunct -> "(" + conjunct + ")")
                .collect(Collectors.joining(" AND "));
    }

    /**
     * Whether an {@code UPDATE} sets a column to the same value in all rows, as in {@code SET state = 'new'}. A random
     * value also qualifies if the condition only tests the column with {@code IS NULL}.
     */
    private static boolean assignsConstant(
            SqlTemplate update, String column, SqlTemplate tested, List<SqlTemplate> conjuncts) {
        // With WHERE n = 0, even SET n = n + 1 assigns a constant.
        Set<String> constants =
                conjuncts.stream().anyMatch(conjunct -> isEquality(conjunct, column)) ? Set.of(column) : Set.of();
        for (int at : update.assignedColumnIndexes()) {
            List<String> name = update.qualifiedNameAt(at);
            if (!SqlTextSearch.normalizeNames(name).contains(column)) {
                continue;
            }
            int equalsSign = at + 2 * name.size() - 1;
            int end = equalsSign;
            int where = update.findKeyword(at, "WHERE");
            while (end < where
                    && !(update.tokenEquals(end, ",") && update.tokens.get(end).group() < 0)) {
                end++;
            }
            SqlTemplate value =
                    update.of(update.tokenEquals(equalsSign, "=") ? update.textOfTokenRange(equalsSign + 1, end) : "");
            if (value.tokens.isEmpty()
                    || value.containsKeyword(Set.of("SELECT", "TABLE"))
                    || !constants.containsAll(referencedColumns(value))
                    || (SqlTextSearch.isNondeterministic(value.toString()) && !isNullTest(tested))) {
                return false;
            }
        }
        return true;
    }

    /** Whether a conjunct is {@code column = literal}. */
    private static boolean isEquality(SqlTemplate conjunct, String column) {
        int equalsSign = 2 * conjunct.qualifiedNameAt(0).size() - 1;
        return conjunct.tokenEquals(equalsSign, "=")
                && conjunct.tokens.size() == equalsSign + 2
                && conjunct.tokens.get(equalsSign + 1).isLiteral()
                && referencedColumns(conjunct).equals(Set.of(column));
    }

    /** Whether a conjunct is {@code column IS NULL}. */
    private static boolean isNullTest(SqlTemplate conjunct) {
        int afterName = 2 * conjunct.qualifiedNameAt(0).size() - 1;
        return conjunct.tokenEquals(afterName, "IS")
                && conjunct.tokenEquals(afterName + 1, "NULL")
                && conjunct.tokens.size() == afterName + 2;
    }

    private static Set<String> referencedColumns(SqlTemplate expression) {
        Set<String> columns = new HashSet<>();
        for (int i = 0; i < expression.tokens.size(); i++) {
            List<String> name = expression.qualifiedNameAt(i);
            if (!name.isEmpty()
                    && !expression.tokens.get(i).isLiteral()
                    && !expression.isKeyword(i, KEYWORDS)
                    && !expression.tokenEquals(i + 1, ".")
                    && !expression.tokenEquals(i + 1, "(")) {
                columns.add(SqlTextSearch.normalizeName(name.get(0)));
            }
        }
        return columns;
    }
}
