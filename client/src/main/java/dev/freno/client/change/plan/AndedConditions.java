package dev.freno.client.change.plan;

import dev.freno.client.change.sql.SqlTemplate;
import dev.freno.client.change.syntax.Conjuncts;
import dev.freno.client.change.syntax.Span;
import java.util.List;

/** Splits a {@code WHERE} condition into its conjuncts: the terms that top-level {@code AND}s join. */
final class AndedConditions {
    private AndedConditions() {}

    static List<String> of(SqlTemplate condition) {
        return of(condition, 0, condition.tokens.size());
    }

    /** Splits the condition between the token positions {@code from} (inclusive) and {@code to} (exclusive). */
    static List<String> of(SqlTemplate sql, int from, int to) {
        return Conjuncts.split(new Span(sql, from, to)).stream().map(Span::text).toList();
    }
}
