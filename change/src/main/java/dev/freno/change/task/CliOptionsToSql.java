package dev.freno.change.task;

import dev.freno.change.sql.RefusedException;
import dev.freno.change.sql.RefusedException.Reason;
import dev.freno.change.syntax.Expression;
import dev.freno.change.syntax.RowSelection;
import dev.freno.change.syntax.SqlTemplate;
import dev.freno.change.table.Dialect;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Converts the options {@code --delete-from} and {@code --update} of {@code freno change} into the equivalent SQL
 * statements.
 */
public final class CliOptionsToSql {
    private final Connection connection;
    private final Dialect dialect;
    private final ChangeTask task;
    private final SqlTemplate where;

    /** The table as the user has named it, without its alias. */
    private final String table;

    private final String quotedTable;

    /** The table's alias, as in {@code --delete-from "rental r"}; empty if there is none. */
    private final String alias;

    private final @Nullable String archive;

    /** The {@code DELETE} or {@code UPDATE}. */
    private final SqlTemplate change;

    /**
     * Builds the statement for a {@link ChangeTask.Delete} or a {@link ChangeTask.Update}.
     *
     * @throws RefusedException if the table does not exist, or if a value is empty or contains several statements
     */
    public CliOptionsToSql(Connection connection, ChangeTask task) throws SQLException {
        this.connection = connection;
        this.dialect = Dialect.of(connection);
        this.task = task;
        this.archive = task instanceof ChangeTask.Delete delete ? delete.archive() : null;
        this.where = SqlTemplate.of(
                connection,
                task instanceof ChangeTask.Update update ? update.where() : ((ChangeTask.Delete) task).where());
        if (!whereHasTrailingClauses()) {
            where.requireSingleExpression();
        }
        String given = task instanceof ChangeTask.Update update ? update.table() : ((ChangeTask.Delete) task).table();
        // A space can separate an alias, but can also be part of an unquoted table name, so look for a table of that
        // name first.
        boolean hasAlias = given.matches("(?is).*\\S\\s+(AS\\s+)?\\w+") && !dialect.hasTable(connection, given);
        this.alias = hasAlias ? given.replaceFirst("(?s).*\\s", "") : "";
        this.table = hasAlias ? given.replaceFirst("(?is)\\s+(AS\\s+)?\\w+$", "") : given;
        if (!dialect.hasTable(connection, table)) {
            throw new RefusedException(
                    Reason.NO_SUCH_TABLE, "there is no table " + table + dialect.identifierQuotingHint(table));
        }
        this.quotedTable = dialect.quotedTableName(connection, table);
        this.change = buildChange(quotedTable);
    }

    public boolean hasAlias() {
        return !alias.isEmpty();
    }

    /**
     * Returns whether the value of {@code --where} is one condition that is followed by {@code ORDER BY}, {@code LIMIT}
     * or a semicolon, as in pasted SQL.
     */
    public boolean whereHasTrailingClauses() {
        List<SqlTemplate> parts = where.splitStatements();
        return parts.size() == 1
                && (where.tokenEquals(where.tokens.size() - 1, ";")
                        || parts.get(0).findKeyword(0, "ORDER", "LIMIT")
                                < parts.get(0).tokens.size());
    }

    /** Returns the statements that a user would write for the options. A move names each column that it copies. */
    public List<SqlTemplate> asStatements() throws SQLException {
        if (archive == null) {
            return List.of(change);
        }
        String copy = ArchiveColumns.buildInsertSelect(connection, dialect, quotedTable, archive);
        return List.of(where.of(copy + aliasAndCondition()), change);
    }

    /**
     * Returns the job for options without an alias. The columns of a move are left to its plan, because a migration can
     * add one while the job runs.
     */
    public ParsedJob toJob() {
        List<SqlTemplate> shown = new ArrayList<>();
        if (archive != null) {
            shown.add(where.of("INSERT INTO " + archive + " SELECT * FROM " + quotedTable + aliasAndCondition()));
        }
        shown.add(change);
        ParsedJob job = ParsedJob.ofChange(ParsedJob.UserText.of(shown, task), change);
        if (hasAlias() || !endsWithCondition()) {
            throw RefusedException.ofStatement(
                    Reason.MALFORMED_INPUT, "the options take only a table and a condition. Write a statement", change);
        }
        return new ParsedJob(job.userText(), table, job.statements(), archive);
    }

    private boolean endsWithCondition() {
        Expression condition = ((RowSelection) change.tree()).where();
        return condition != null && condition.span().end() == change.tokens.size();
    }

    private SqlTemplate buildChange(String name) {
        if (task instanceof ChangeTask.Update update) {
            SqlTemplate set = where.of(update.set());
            set.requireSingleExpression();
            return where.of("UPDATE " + name + aliasSuffix() + " SET " + withoutOuterComments(set) + condition());
        }
        String target = hasAlias() && !where.isPostgres() ? alias + " " : "";
        return where.of("DELETE " + target + "FROM " + name + aliasAndCondition());
    }

    private String aliasAndCondition() {
        return aliasSuffix() + condition();
    }

    private String aliasSuffix() {
        return hasAlias() ? " " + alias : "";
    }

    private String condition() {
        return " WHERE " + withoutOuterComments(where.splitStatements().get(0));
    }

    /** A line comment at the end of a value would swallow the text that follows the value. */
    private static String withoutOuterComments(SqlTemplate value) {
        return value.textOfTokenRange(0, value.tokens.size());
    }
}
