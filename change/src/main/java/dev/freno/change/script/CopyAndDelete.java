package dev.freno.change.script;

import dev.freno.change.syntax.FromItem;
import dev.freno.change.syntax.QueryBody.Select;
import dev.freno.change.syntax.RowSelection;
import dev.freno.change.syntax.Span;
import dev.freno.change.syntax.SqlStatement;
import dev.freno.change.syntax.SqlTemplate;
import dev.freno.change.syntax.TableSource;
import dev.freno.change.syntax.With;
import dev.freno.change.task.ParsedJob;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * An {@code INSERT … SELECT} and a {@code DELETE} of the same rows. They form one job, whose chunks execute both in one
 * transaction. Immutable.
 */
record CopyAndDelete(SqlTemplate copy, SqlTemplate delete) {
    /** Returns the pair if the first statement reads exactly the rows that the second one deletes, and otherwise null. */
    static @Nullable CopyAndDelete of(SqlTemplate first, SqlTemplate second) {
        SqlTemplate copy = CteInliner.inline(first);
        SqlTemplate delete = CteInliner.inline(second);
        RowSelection copied = copy.tree() instanceof SqlStatement.Insert insert && insert.with() == null
                ? singleTableQuery(copy)
                : null;
        RowSelection deleted = delete.tree() instanceof SqlStatement.Delete change && change.with() == null
                ? singleTableQuery(delete)
                : null;
        return copied != null && deleted != null && fromAndWhereTokens(copied).equals(fromAndWhereTokens(deleted))
                ? new CopyAndDelete(copy, delete)
                : null;
    }

    /**
     * Finds the pair in {@code WITH copied AS (INSERT …) DELETE …} or {@code WITH gone AS (DELETE …) INSERT …}, without
     * {@code RETURNING}. Both parts then read the table as it was before the statement. Null for other statements.
     */
    static @Nullable CopyAndDelete ofPartsOf(SqlTemplate statement) {
        With with = statement.tree().with();
        if (with == null || with.queries().size() != 1) {
            return null;
        }
        SqlStatement body = with.queries().get(0).body();
        SqlTemplate inner = statement.of(body.text());
        SqlTemplate outer = statement.of(with.span().replaceWith("").strip());
        if (body instanceof SqlStatement.Insert insert && insert.returning().isEmpty()) {
            return of(inner, outer);
        }
        return body instanceof SqlStatement.Delete change && change.returning().isEmpty() ? of(outer, inner) : null;
    }

    ParsedJob toJob(ParsedJob.UserText userText) {
        RowSelection deleted = Objects.requireNonNull(singleTableQuery(delete));
        RowSelection copied = Objects.requireNonNull(singleTableQuery(copy));
        // Give both statements identical text from FROM onwards, because that is how the planner recognises a move.
        SqlTemplate sameRows = copy.of(
                tableAndCondition(copied).replaceWith(tableAndCondition(deleted).text()));
        FromItem source = deleted.fromItems().get(0);
        return new ParsedJob(
                userText,
                null,
                List.of(
                        Objects.requireNonNull(findQueryOnTable(sameRows)).withChunkOf(source),
                        deleted.withChunkOf(source)),
                null);
    }

    private static Span tableAndCondition(RowSelection query) {
        return new Span(
                query.span().source(),
                query.from().get(0).span().start(),
                query.whereClause().end());
    }

    private static List<String> fromAndWhereTokens(RowSelection query) {
        Span rows = tableAndCondition(query);
        List<String> words = new ArrayList<>(rows.source().normalizedTokens(rows.start(), rows.end()));
        words.addAll(query.where() == null ? List.of("WHERE", "TRUE") : List.of());
        return words;
    }

    /** Returns the main query of a single-table statement, without its alias if possible; null for other statements. */
    private static @Nullable RowSelection singleTableQuery(SqlTemplate statement) {
        RowSelection query = findQueryOnTable(statement);
        if (query == null
                || query.fromItems().size() != 1
                || !query.fromItems().get(0).isBare()) {
            return null;
        }
        return query instanceof SqlStatement.Delete delete
                ? SingleTableRewriter.withoutJoin(delete, query.fromItems().get(0))
                : SingleTableRewriter.withoutAlias(query);
    }

    /** Returns the main query, or the derived table in which that query lets the server compute its sums. */
    private static @Nullable RowSelection findQueryOnTable(SqlTemplate statement) {
        RowSelection query = ChunkedStatementRewriter.findMainQuery(statement);
        boolean passesRowsOn = statement.tree() instanceof SqlStatement.Insert insert
                && insert.upsert() != null
                && query != null
                && query.where() == null
                && query.from().size() == 1
                && query.from().get(0) instanceof TableSource.Derived;
        Select inner = query != null && passesRowsOn ? ChunkedStatementRewriter.findFirstDerivedTable(query) : null;
        return inner != null && inner.groupBy() != null ? inner : query;
    }
}
