package dev.freno.change.syntax;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** A {@code WITH} clause. */
public record With(Span span, boolean isRecursive, List<Cte> queries) implements Node {
    /**
     * One named query (common table expression) of a {@code WITH} clause.
     *
     * @param body a query; on PostgreSQL also a statement that changes rows
     * @param searchAndCycle the {@code SEARCH} and {@code CYCLE} clauses of a recursive query; null if there are none
     */
    public record Cte(
            Span span,
            Name name,
            List<Name> columns,
            SqlStatement body,
            @Nullable Span searchAndCycle) implements Node {
        @Override
        public List<Node> children() {
            return List.of(body);
        }
    }

    @Override
    public List<Node> children() {
        return Nodes.of(queries);
    }
}
