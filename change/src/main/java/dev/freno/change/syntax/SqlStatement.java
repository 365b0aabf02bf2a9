package dev.freno.change.syntax;

import dev.freno.change.syntax.QueryBody.SelectItem;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** A statement that changes rows, or a query. */
public sealed interface SqlStatement extends Node
        permits Query, SqlStatement.Delete, SqlStatement.Update, SqlStatement.Insert, SqlStatement.Merge {
    @Nullable With with();

    /** Returns the tables in which this statement, or a statement in its {@code WITH} clause, updates or deletes rows. */
    default List<TableSource.Table> changedTables() {
        List<TableSource.Table> tables = new ArrayList<>();
        for (SqlStatement part : descendants(SqlStatement.class)) {
            if (part instanceof Merge merge) {
                tables.add(merge.target());
            } else if (part instanceof Delete delete) {
                tables.addAll(delete.targets());
            } else if (part instanceof Update update) {
                for (TableSource.Factor factor : update.factors()) {
                    if (factor instanceof TableSource.Table table && update.assignsTo(table)) {
                        tables.add(table);
                    }
                }
            }
        }
        return tables;
    }

    /** MySQL's keywords after {@code DELETE}, {@code UPDATE}, {@code INSERT} and {@code REPLACE}. */
    enum Modifier {
        LOW_PRIORITY,
        HIGH_PRIORITY,
        DELAYED,
        QUICK,
        IGNORE
    }

    /**
     * A {@code DELETE}.
     *
     * @param targets the items of {@code from} whose rows are deleted. Only MySQL allows several
     */
    record Delete(
            Span span,
            @Nullable With with,
            Set<Modifier> modifiers,
            List<TableSource.Table> targets,
            List<TableSource> from,
            @Nullable Expression where,
            Query.@Nullable OrderBy orderBy,
            Query.@Nullable Limit limit,
            List<SelectItem> returning)
            implements SqlStatement, RowChange {
        @Override
        public List<Node> children() {
            return Nodes.of(with, from, where, orderBy, limit, returning);
        }
    }

    /**
     * An {@code UPDATE}. On PostgreSQL, it changes the first item of {@code from}. On MySQL, it changes the tables to
     * which the assigned columns belong.
     */
    record Update(
            Span span,
            @Nullable With with,
            Set<Modifier> modifiers,
            List<TableSource> from,
            List<Assignment> assignments,
            @Nullable Expression where,
            Query.@Nullable OrderBy orderBy,
            Query.@Nullable Limit limit,
            List<SelectItem> returning)
            implements SqlStatement, RowChange {
        @Override
        public List<Node> children() {
            return Nodes.of(with, from, assignments, where, orderBy, limit, returning);
        }

        /** Returns the text of the assignments, without the keyword {@code SET}. */
        public String assignmentsText() {
            return span.source()
                    .textOfTokenRange(
                            assignments.get(0).span().start(),
                            assignments.get(assignments.size() - 1).span().end());
        }

        /** Whether an assignment can change a table. Among several tables, MySQL's must name it. */
        private boolean assignsTo(TableSource.Table table) {
            List<TableSource.Factor> factors = factors();
            return (span.source().isPostgres() || factors.size() == 1)
                    ? table.equals(factors.get(0))
                    : assignments.stream()
                            .anyMatch(assignment ->
                                    assignment.columns().get(0).qualifier().equalsIgnoreCase(table.qualifier()));
        }
    }

    /**
     * An {@code INSERT} or {@code REPLACE}.
     *
     * @param overriding PostgreSQL's {@code OVERRIDING … VALUE}; null if there is none
     */
    record Insert(
            Span span,
            @Nullable With with,
            boolean isReplace,
            Set<Modifier> modifiers,
            TableSource.Table target,
            List<Name> columns,
            @Nullable Span overriding,
            Query source,
            @Nullable Upsert upsert,
            List<SelectItem> returning)
            implements SqlStatement {
        @Override
        public List<Node> children() {
            return Nodes.of(with, target, source, upsert, returning);
        }

        /** Returns whether a duplicate key skips, replaces or updates a row, instead of causing an error. */
        public boolean handlesDuplicates() {
            return isReplace || upsert != null || modifiers.contains(Modifier.IGNORE);
        }
    }

    /** PostgreSQL's {@code MERGE}. */
    record Merge(
            Span span,
            @Nullable With with,
            TableSource.Table target,
            TableSource source,
            Expression on,
            List<MergeAction> actions,
            List<SelectItem> returning)
            implements SqlStatement {
        @Override
        public List<Node> children() {
            return Nodes.of(with, target, source, on, actions, returning);
        }
    }

    /** What a {@code WHEN} clause of {@code MERGE} does. */
    enum MergeVerb {
        UPDATE,
        DELETE,
        INSERT,
        NOTHING
    }

    /**
     * A {@code WHEN} clause of {@code MERGE}.
     *
     * @param values the row of an {@code INSERT}; otherwise null
     */
    record MergeAction(
            Span span,
            boolean isMatched,
            @Nullable Expression condition,
            MergeVerb verb,
            List<Assignment> assignments,
            @Nullable Expression values)
            implements Node {
        @Override
        public List<Node> children() {
            return Nodes.of(condition, assignments, values);
        }
    }

    /**
     * One item of a {@code SET} clause.
     *
     * @param columns the assigned columns; several in {@code (a, b) = …}. A qualifier is a table on MySQL. On
     *     PostgreSQL, the first identifier is the column, and the others are its fields
     * @param subscripts the subscripts of {@code a[i] = …}, with their brackets
     */
    record Assignment(Span span, List<Name> columns, List<Expression> subscripts, Expression value) implements Node {
        @Override
        public List<Node> children() {
            return Nodes.of(subscripts, value);
        }
    }

    /**
     * {@code ON CONFLICT} or {@code ON DUPLICATE KEY UPDATE}.
     *
     * @param conflictTarget the parentheses after {@code ON CONFLICT}, and the predicate of a partial index
     * @param assignments empty for {@code DO NOTHING}
     */
    record Upsert(
            Span span,
            List<Expression> conflictTarget,
            List<Assignment> assignments,
            @Nullable Expression where) implements Node {
        @Override
        public List<Node> children() {
            return Nodes.of(conflictTarget, assignments, where);
        }
    }
}
