package dev.freno.change.plan;

import dev.freno.change.sql.SqlTemplate;
import dev.freno.change.sql.TableKey;
import dev.freno.change.syntax.Expression;
import dev.freno.change.syntax.ParsedQuery;
import dev.freno.change.syntax.RowSelection;
import dev.freno.change.syntax.SqlStatement;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A {@code DELETE} or {@code UPDATE} of one table, split at its {@code WHERE}.
 *
 * <p>Immutable.
 *
 * @param statementHead the statement up to its {@code WHERE}
 * @param from the table, with its alias if it has one
 * @param alias the prefix of the {@code {chunk}}, such as {@code o.}; can be empty
 * @param where the condition without the {@code {chunk}}, escaped for the JDBC driver
 */
record SingleTableChange(String statementHead, String from, String alias, String where) {
    private static final String[] UNSUPPORTED_CLAUSES = {"ORDER", "LIMIT", "RETURNING", "ONLY", "PARTITION"};

    /**
     * Splits a statement that changes only the table to which its {@code {chunk}} applies. A {@code DELETE} with a join
     * is rewritten to {@code DELETE FROM t WHERE key IN (SELECT …)}.
     *
     * @return null for other statements, such as an {@code UPDATE} with a join
     */
    static @Nullable SingleTableChange of(SqlTemplate statement, TableKey key) {
        int tokenCount = statement.tokens.size();
        int where = statement.findKeyword(0, "WHERE");
        int set = statement.findKeyword(0, "SET");
        boolean isDelete = statement.tokenEquals(0, "DELETE");
        boolean isUpdate = statement.tokenEquals(0, "UPDATE") && statement.findKeyword(set, "FROM") == tokenCount;
        int chunk = statement.chunkPlaceholderIndexes().get(0);
        if (where == tokenCount
                || chunk < where
                || !(isDelete || isUpdate)
                || statement.findKeyword(0, UNSUPPORTED_CLAUSES) < tokenCount) {
            return null;
        }
        String alias = statement.tokens.get(chunk).tableAliasPrefix();
        String from = buildFromClause(statement);
        String condition =
                statement.of(statement.textOfTokenRange(where + 1, tokenCount)).replacePlaceholders(name -> "TRUE");
        boolean isJoin = from.contains("(") || new ParsedQuery(statement, 0).sources.size() > 1;
        if (!isJoin) {

            return new SingleTableChange(statement.textOfTokenRange(0, where), from, alias, condition);
        }
        List<String> aliasedKeyColumns = key.of(alias).columnNames();
        String keys = "(" + String.join(", ", key.columnNames()) + ") IN (SELECT "
                + String.join(", ", aliasedKeyColumns) + " FROM " + from + " WHERE " + condition + ")";
        String verb = statement.textOfTokenRange(0, new ParsedQuery(statement, 0).tokenIndexAfterModifiers());
        return isDelete ? new SingleTableChange(verb + " FROM " + key.table(), key.table(), "", keys) : null;
    }

    /**
     * Converts the tables of a {@code DELETE} or {@code UPDATE} into the {@code FROM} clause of an equivalent {@code
     * SELECT}.
     */
    static String buildFromClause(SqlTemplate statement) {
        int start = new ParsedQuery(statement, 0).sources.get(0).start();
        int first = statement.isPostgres() && statement.tokenEquals(start, "ONLY") ? start + 1 : start;
        int end = statement.findKeyword(first, statement.tokenEquals(0, "DELETE") ? "WHERE" : "SET");
        int using = statement.syntax.isPostgres ? statement.findKeyword(first, "USING") : end;
        return using < end
                ? statement.textOfTokenRange(first, using) + ", " + statement.textOfTokenRange(using + 1, end)
                : statement.textOfTokenRange(first, end);
    }

    /** Splits a statement without an alias, a join or {@code {chunk}}, and gives its table the quoted name. */
    static SingleTableChange ofSimpleStatement(SqlTemplate statement, String table) {
        Expression where = Objects.requireNonNull(((RowSelection) statement.tree()).where());
        String head = statement.tree() instanceof SqlStatement.Update update
                ? "UPDATE " + table + " SET "
                        + statement.textOfTokenRange(
                                update.assignments().get(0).span().start(),
                                where.span().start() - 1)
                : "DELETE FROM " + table;
        return new SingleTableChange(head, table, "", where.text());
    }

    String chunkPlaceholder() {
        return alias + SqlTemplate.CHUNK;
    }

    String limitToChunk(String condition) {
        return "(" + condition + ") AND " + chunkPlaceholder();
    }

    String withWhere(String condition) {
        return statementHead + " WHERE " + condition;
    }
}
