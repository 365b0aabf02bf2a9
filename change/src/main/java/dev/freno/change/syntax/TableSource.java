package dev.freno.change.syntax;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** An item of a {@code FROM} clause. */
public sealed interface TableSource extends Node {
    /** An item that is no join. */
    sealed interface Factor extends TableSource {
        @Nullable Alias alias();

        /** Returns the unquoted name that qualifies this item's columns; empty if there is none. */
        default String qualifier() {
            Alias alias = alias();
            if (alias != null) {
                return alias.name().last();
            }
            return this instanceof Table table
                    ? table.name().last()
                    : this instanceof CteReference cte ? cte.name().last() : "";
        }
    }

    /** An alias, with the new names of the columns, as in {@code AS o (a, b)}. */
    record Alias(Name name, List<Name> columns) {}

    /**
     * A table or a view.
     *
     * @param isOnly whether PostgreSQL's {@code ONLY} excludes the inheriting tables and partitions
     * @param partitions the names in MySQL's {@code PARTITION (…)}
     * @param indexHints MySQL's {@code USE INDEX}, {@code FORCE INDEX} and {@code IGNORE INDEX}; null if there are none
     * @param sample PostgreSQL's {@code TABLESAMPLE} clause, which has a constant seed; null if there is none
     */
    record Table(
            Span span,
            Name name,
            @Nullable Alias alias,
            boolean isOnly,
            List<Name> partitions,
            @Nullable Span indexHints,
            @Nullable Span sample)
            implements Factor {
        @Override
        public List<Node> children() {
            return List.of();
        }
    }

    /**
     * The name of a {@code WITH} query, resolved by the server's rules for scope and case.
     *
     * @param definition the token index at which the {@link With.Cte} begins
     */
    record CteReference(Span span, Name name, @Nullable Alias alias, int definition) implements Factor {
        @Override
        public List<Node> children() {
            return List.of();
        }
    }

    /** A subquery in parentheses. */
    record Derived(Span span, Query query, @Nullable Alias alias, boolean isLateral) implements Factor {
        @Override
        public List<Node> children() {
            return List.of(query);
        }
    }

    /** A function that returns rows, such as {@code unnest(…)}, {@code JSON_TABLE(…)} or {@code ROWS FROM (…)}. */
    record TableFunction(
            Span span, Expression call, @Nullable Alias alias) implements Factor {
        @Override
        public List<Node> children() {
            return List.of(call);
        }
    }

    /** Joins in parentheses. Only MySQL allows commas in them, and only PostgreSQL an alias. */
    record Group(
            Span span, List<TableSource> items, @Nullable Alias alias) implements TableSource {
        @Override
        public List<Node> children() {
            return Nodes.of(items);
        }
    }

    /** {@code CROSS JOIN} and {@code STRAIGHT_JOIN} are inner joins. */
    enum JoinType {
        INNER,
        LEFT,
        RIGHT,
        FULL
    }

    record Join(
            Span span,
            JoinType type,
            boolean isNatural,
            TableSource left,
            TableSource right,
            @Nullable Expression on,
            List<Name> using)
            implements TableSource {
        @Override
        public List<Node> children() {
            return Nodes.of(left, right, on);
        }
    }
}
