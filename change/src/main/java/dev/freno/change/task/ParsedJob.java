package dev.freno.change.task;

import dev.freno.change.sql.RefusedException;
import dev.freno.change.sql.RefusedException.Reason;
import dev.freno.change.syntax.FromItem;
import dev.freno.change.syntax.RowChange;
import dev.freno.change.syntax.SqlStatement;
import dev.freno.change.syntax.SqlTemplate;
import dev.freno.change.syntax.SqlTokenizer;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * One job, in whichever form the user has given it: the user's text, and the statements that freno plans, each with its
 * tree. It contains nothing from the catalog, so it can be planned again after a migration.
 *
 * <p>Immutable.
 *
 * @param table the table that is split into chunks; null for the table that the last statement changes
 * @param statements either statements with {@code {chunk}} and PostgreSQL's {@code SET LOCAL}; or one {@code DELETE} or
 *     {@code UPDATE} of a single table, without {@code {chunk}}
 * @param archive the value of {@code --move-to}; null for other jobs
 */
public record ParsedJob(
        UserText userText,
        @Nullable String table,
        List<SqlTemplate> statements,
        @Nullable String archive) implements ChangeTask {
    /**
     * What the user has written, which identifies a job whatever freno rewrites.
     *
     * @param sql the job's statements without comments and indentation, one per line. Options are shown as statements
     * @param input the options, or the statements with {@code {chunk}}; null for plain statements of a script
     */
    public record UserText(String sql, @Nullable ChangeTask input) {
        /** Describes plain statements of a script, which freno has to split by itself. */
        public static UserText ofPlainStatements(List<SqlTemplate> statements) {
            return of(statements, null);
        }

        static UserText of(List<SqlTemplate> statements, @Nullable ChangeTask input) {
            return new UserText(
                    statements.stream()
                            .map(statement ->
                                    statement.withoutCommentsAndIndent().toString())
                            .collect(Collectors.joining(";\n")),
                    input);
        }
    }

    public ParsedJob {
        statements = List.copyOf(statements);
    }

    /**
     * Returns the job for statements in which the user has placed {@code {chunk}}.
     *
     * @throws RefusedException if one of the statements would run for all rows in each chunk
     */
    public static ParsedJob ofStatementsWithChunk(ChangeTask.Statements input, List<SqlTemplate> statements) {
        for (SqlTemplate statement : statements) {
            if (isSetting(statement) && !isHarmlessSetLocal(statement)) {
                throw RefusedException.ofStatement(
                        Reason.UNSUPPORTED_STATEMENT,
                        "a job cannot execute this. Write the value into the statement that uses it",
                        statement);
            }
            if (!isSetting(statement) && statement.chunkPlaceholderIndexes().isEmpty()) {
                throw RefusedException.ofStatement(
                        Reason.NOT_LIMITED_TO_CHUNK, "without {chunk} this would change all rows at once", statement);
            }
        }
        if (statements.stream().allMatch(ParsedJob::isSetting)) {
            throw new RefusedException(Reason.MALFORMED_INPUT, "a job needs a statement");
        }
        return new ParsedJob(UserText.of(statements, input), input.table(), statements, null);
    }

    /**
     * Returns the job for a {@code DELETE} or {@code UPDATE} that is split by its first table. The simplest form is planned
     * as it is. One with an alias, a modifier or a join gets a {@code {chunk}}, whose effect the server must confirm.
     */
    public static ParsedJob ofChange(UserText userText, SqlTemplate statement) {
        RowChange change = (RowChange) statement.tree();
        FromItem target = change.fromItems().get(0);
        return change.isOnPlainTable()
                ? new ParsedJob(userText, target.table(), List.of(statement), null)
                : new ParsedJob(userText, null, List.of(change.withChunkOf(target)), null);
    }

    public static boolean isSetting(SqlTemplate statement) {
        return statement.tokenEquals(0, "SET");
    }

    /** Whether a statement is a PostgreSQL {@code SET LOCAL} that changes neither the search path nor the role. */
    private static boolean isHarmlessSetLocal(SqlTemplate set) {
        return set.isPostgres()
                && set.tokenEquals(1, "LOCAL")
                && !set.containsKeyword(Set.of("SEARCH_PATH", "SCHEMA", "ROLE", "AUTHORIZATION"));
    }

    /** Returns the statements that change rows, without the settings. */
    public List<SqlTemplate> changes() {
        return statements.stream().filter(statement -> !isSetting(statement)).toList();
    }

    /** Whether the statements have {@code {chunk}}, placed by the user or by a rewrite. */
    public boolean hasChunkPlaceholder() {
        return !changes().get(0).chunkPlaceholderIndexes().isEmpty();
    }

    /** Whether the job is one {@code DELETE} without an alias, a join or {@code {chunk}}. */
    public boolean isSimpleDelete() {
        return !hasChunkPlaceholder() && statements.get(0).tree() instanceof SqlStatement.Delete;
    }

    @Override
    public List<String> text() {
        return statements.stream().map(SqlTemplate::toString).toList();
    }

    /** Keeps the trees, unless a script has changed the quoting rules, for example with {@code ANSI_QUOTES}. */
    @Override
    public ParsedJob parse(Connection connection) throws SQLException {
        SqlTokenizer syntax = SqlTokenizer.of(connection);
        return new ParsedJob(
                userText,
                table,
                statements.stream()
                        .map(statement -> statement.withRulesOf(syntax))
                        .toList(),
                archive);
    }
}
