package dev.freno.change.syntax;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** The part of a {@link Query} that produces rows. */
public sealed interface QueryBody extends Node
        permits Query, QueryBody.Select, QueryBody.SetOperation, QueryBody.Values {
    /**
     * A {@code SELECT} up to its {@code WINDOW} clause. {@code TABLE t} is a {@code SELECT} without items.
     *
     * @param isDistinct whether the query has {@code DISTINCT}, {@code DISTINCTROW} or {@code DISTINCT ON}
     * @param windows the definitions of the {@code WINDOW} clause, each with its parentheses
     */
    record Select(
            Span span,
            boolean isDistinct,
            List<Expression> distinctOn,
            List<SelectItem> items,
            List<TableSource> from,
            @Nullable Expression where,
            @Nullable GroupBy groupBy,
            @Nullable Expression having,
            List<Expression> windows)
            implements QueryBody, RowSelection {
        @Override
        public List<Node> children() {
            return Nodes.of(distinctOn, items, from, where, groupBy, having, windows);
        }
    }

    /** An item of a select list or of {@code RETURNING}. The alias is empty if there is none, and has no quotes. */
    record SelectItem(Span span, Expression value, String alias) implements Node {
        @Override
        public List<Node> children() {
            return List.of(value);
        }

        /** Returns whether this item is {@code *} or {@code table.*}. */
        public boolean isStar() {
            return span.source().tokenEquals(value.span().end() - 1, "*");
        }
    }

    /**
     * A {@code GROUP BY} clause, with its keywords.
     *
     * @param hasSubtotals whether a row can be in several groups: with {@code ROLLUP}, {@code CUBE} or {@code GROUPING
     *     SETS}
     */
    record GroupBy(Span span, List<Expression> keys, boolean hasSubtotals) implements Node {
        @Override
        public List<Node> children() {
            return Nodes.of(keys);
        }
    }

    /**
     * A chain of {@code UNION}, {@code INTERSECT} and {@code EXCEPT}, without regard to their precedence.
     *
     * @param operators the keywords between the operands in upper case, such as {@code UNION ALL}
     */
    record SetOperation(Span span, List<QueryBody> operands, List<String> operators) implements QueryBody {
        @Override
        public List<Node> children() {
            return Nodes.of(operands);
        }
    }

    /** Rows that the statement spells out: {@code VALUES}, {@code DEFAULT VALUES}, or MySQL's {@code INSERT … SET}. */
    record Values(Span span, List<Expression> rows) implements QueryBody {
        @Override
        public List<Node> children() {
            return Nodes.of(rows);
        }
    }
}
