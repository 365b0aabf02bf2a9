package dev.freno.client.change.plan;

import dev.freno.client.change.sql.SqlTemplate;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/** Splits a {@code WHERE} condition into its conjuncts: the terms that top-level {@code AND}s join. */
final class AndedConditions {
    private AndedConditions() {}

    static List<String> of(SqlTemplate condition) {
        return of(condition, 0, condition.tokens.size());
    }

    /** Splits the condition between the token positions {@code from} (inclusive) and {@code to} (exclusive). */
    static List<String> of(SqlTemplate sql, int from, int to) {
        if (from >= to) {
            return List.of();
        }
        int group = sql.tokens.get(from).group();
        List<Integer> ends = new ArrayList<>();
        int openCases = 0;
        boolean isInBetween = false;
        boolean isEnclosed =
                sql.tokenEquals(from, "(") && !sql.isKeyword(from + 1, Set.of("SELECT", "WITH", "TABLE", "VALUES"));
        for (int i = from; i < to; i++) {
            if (sql.tokens.get(i).group() != group) {
                continue;
            }
            isEnclosed &= i == from || (i == to - 1 && sql.tokenEquals(i, ")"));
            openCases +=
                    sql.isKeyword(i, Set.of("CASE")) ? 1 : sql.isKeyword(i, Set.of("END")) && openCases > 0 ? -1 : 0;
            if (openCases > 0) {
                continue;
            }
            if (sql.isKeyword(i, Set.of("OR", "XOR")) || (sql.tokenEquals(i, "|") && !sql.syntax.isPostgres)) {
                return List.of(sql.textOfTokenRange(from, to));
            }
            if (sql.isKeyword(i, Set.of("AND")) && !isInBetween) {
                ends.add(i);
            } else if (sql.isKeyword(i, Set.of("AND", "BETWEEN"))) {
                isInBetween = !isInBetween;
            }
        }
        if (ends.isEmpty()) {
            return isEnclosed ? of(sql, from + 1, to - 1) : List.of(sql.textOfTokenRange(from, to));
        }
        ends.add(to);
        List<String> parts = new ArrayList<>();
        int start = from;
        for (int end : ends) {
            parts.addAll(of(sql, start, end));
            start = end + 1;
        }
        return parts;
    }
}
