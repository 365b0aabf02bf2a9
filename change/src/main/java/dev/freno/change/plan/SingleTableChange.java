package dev.freno.change.plan;

import dev.freno.change.syntax.Expression;
import dev.freno.change.syntax.RowChange;
import dev.freno.change.syntax.SqlStatement;
import dev.freno.change.syntax.SqlTemplate;
import dev.freno.change.table.TableKey;
import java.util.List;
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
public record SingleTableChange(String statementHead, String from, String alias, String where) {
    private static final String[] UNSUPPORTED_CLAUSES = {"ORDER", "LIMIT", "RETURNING", "ONLY", "PARTITION"};

    /**
     * Splits a statement that changes only the table to which its {@code {chunk}} applies. A {@code DELETE} with a join
     * is rewritten to {@code DELETE FROM t WHERE key IN (SELECT …)}.
     *
     * @return null for other statements, such as an {@code UPDATE} with a join
     */
    public static @Nullable SingleTableChange of(SqlTemplate statement, TableKey key) {
        if (!(statement.tree() instanceof RowChange change) || change.with() != null) {
            return null;
        }
        Expression where = change.where();
        int chunk = statement.chunkPlaceholderIndexes().get(0);
        if (where == null
                || !where.span().contains(chunk)
                || statement.findKeyword(0, UNSUPPORTED_CLAUSES) < statement.tokens.size()) {
            return null;
        }
        String alias = statement.tokens.get(chunk).tableAliasPrefix();
        String from = change.fromText();
        String condition = statement.of(where.text()).replacePlaceholders(name -> "TRUE");
        if (!from.contains("(") && change.fromItems().size() == 1) {
            return new SingleTableChange(
                    statement.textOfTokenRange(0, change.whereClause().start()), from, alias, condition);
        }
        List<String> aliasedKeyColumns = key.of(alias).columnNames();
        String keys = "(" + String.join(", ", key.columnNames()) + ") IN (SELECT "
                + String.join(", ", aliasedKeyColumns) + " FROM " + from + " WHERE " + condition + ")";
        return change instanceof SqlStatement.Delete
                ? new SingleTableChange(change.verbText() + " FROM " + key.table(), key.table(), "", keys)
                : null;
    }

    /** Splits a statement without an alias, a join or {@code {chunk}}, and gives its table the quoted name. */
    public static SingleTableChange ofSimpleStatement(SqlTemplate statement, String table) {
        RowChange change = (RowChange) statement.tree();
        String head = change instanceof SqlStatement.Update update
                ? "UPDATE " + table + " SET " + update.assignmentsText()
                : "DELETE FROM " + table;
        return new SingleTableChange(head, table, "", change.whereText());
    }

    public String chunkPlaceholder() {
        return alias + SqlTemplate.CHUNK;
    }

    public String limitToChunk(String condition) {
        return "(" + condition + ") AND " + chunkPlaceholder();
    }

    public String withWhere(String condition) {
        return statementHead + " WHERE " + condition;
    }
}
