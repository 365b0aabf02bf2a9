package dev.freno.change.script;

import dev.freno.change.plan.ArchiveColumns;
import dev.freno.change.plan.ChangeTask;
import dev.freno.change.sql.Dialect;
import dev.freno.change.sql.RefusedException;
import dev.freno.change.sql.RefusedException.Reason;
import dev.freno.change.sql.SqlTemplate;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;

/**
 * Converts the options {@code --delete-from} and {@code --update} of {@code freno change} into the equivalent SQL
 * statements.
 */
final class CliOptionsToSql {
    private final Connection connection;
    private final Dialect dialect;
    private final ChangeTask task;
    private final String table;
    private final SqlTemplate where;

    /** The table's alias, as in {@code --delete-from "rental r"}; empty if there is none. */
    private final String alias;

    CliOptionsToSql(Connection connection, ChangeTask task) throws SQLException {
        this.connection = connection;
        this.dialect = Dialect.of(connection);
        this.task = task;
        String given = task instanceof ChangeTask.Update update ? update.table() : ((ChangeTask.Delete) task).table();
        this.where = SqlTemplate.of(
                connection,
                task instanceof ChangeTask.Update update ? update.where() : ((ChangeTask.Delete) task).where());
        // A space can separate an alias, but can also be part of an unquoted table name, so look for a table of that
        // name first.
        boolean hasAlias = given.matches("(?is).*\\S\\s+(AS\\s+)?\\w+") && !dialect.hasTable(connection, given);
        this.alias = hasAlias ? given.replaceFirst("(?s).*\\s", "") : "";
        this.table = hasAlias ? given.replaceFirst("(?is)\\s+(AS\\s+)?\\w+$", "") : given;
    }

    boolean hasAlias() {
        return !alias.isEmpty();
    }

    /**
     * Returns whether the value of {@code --where} is one condition that is followed by {@code ORDER BY}, {@code LIMIT}
     * or a semicolon, as in pasted SQL.
     */
    boolean whereHasTrailingClauses() {
        int end = where.tokens.size();
        SqlTemplate first = where.splitStatements().isEmpty()
                ? where
                : where.splitStatements().get(0);

        return where.splitStatements().size() == 1
                && (where.tokenEquals(end - 1, ";") || first.findKeyword(0, "ORDER", "LIMIT") < first.tokens.size());
    }

    List<SqlTemplate> asStatements() throws SQLException {
        if (!whereHasTrailingClauses()) {
            SqlTemplate.validateCondition(connection, where.toString());
        }
        String quoted = dialect.quotedTableName(connection, table);
        if (!dialect.hasTable(connection, table)) {
            throw new RefusedException(
                    Reason.NO_SUCH_TABLE, "there is no table " + table + dialect.identifierQuotingHint(table));
        }
        String aliasSuffix = hasAlias() ? " " + alias : "";
        String source = quoted + aliasSuffix;
        String condition = " WHERE " + where.splitStatements().get(0).withoutCommentsAndIndent();
        if (task instanceof ChangeTask.Update update) {
            return List.of(where.of(
                    "UPDATE " + source + " SET " + where.of(update.set()).withoutCommentsAndIndent() + condition));
        }
        String target = hasAlias() && !where.isPostgres() ? alias + " " : "";
        SqlTemplate delete = where.of("DELETE " + target + "FROM " + source + condition);
        String archive = ((ChangeTask.Delete) task).archive();
        if (archive == null) {
            return List.of(delete);
        }
        String copy = ArchiveColumns.buildInsertSelect(connection, dialect, quoted, archive);
        return List.of(where.of(copy + aliasSuffix + condition), delete);
    }
}
