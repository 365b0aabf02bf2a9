package dev.freno.change.task;

import dev.freno.change.syntax.SqlTemplate;
import dev.freno.change.syntax.SqlTokenizer;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A bulk change in one of the forms in which users give it: as options such as {@code --delete-from}, or as statements.
 * {@link #parse} converts each form to a {@link ParsedJob}, which is the only form that is checked and planned.
 *
 * <p>Immutable.
 */
public sealed interface ChangeTask permits ChangeTask.Delete, ChangeTask.Update, ChangeTask.Statements, ParsedJob {
    /**
     * Returns the task as statements. The name of a checkpoint is derived from the text of the user's input, so that text
     * must not change between releases.
     */
    List<String> text();

    /**
     * Reads this task as one job, with the quoting rules of a session. A script is read by {@code Script} instead.
     *
     * @throws RefusedException if the text is malformed, or if a statement has no {@code {chunk}}
     */
    ParsedJob parse(Connection connection) throws SQLException;

    /**
     * Deletes the rows that match a condition.
     *
     * @param archive the table to which the rows are copied first; null for none
     */
    record Delete(String table, String where, @Nullable String archive) implements ChangeTask {
        @Override
        public List<String> text() {
            String delete = "DELETE FROM " + table + " WHERE (" + where + ") AND " + SqlTemplate.CHUNK;
            return archive == null ? List.of(delete) : List.of("INSERT INTO " + archive, delete);
        }

        @Override
        public ParsedJob parse(Connection connection) throws SQLException {
            return new CliOptionsToSql(connection, this).toJob();
        }
    }

    /** Updates the rows that match a condition. */
    record Update(String table, String set, String where) implements ChangeTask {
        @Override
        public List<String> text() {
            return List.of("UPDATE " + table + " SET " + set + " WHERE (" + where + ") AND " + SqlTemplate.CHUNK);
        }

        @Override
        public ParsedJob parse(Connection connection) throws SQLException {
            return new CliOptionsToSql(connection, this).toJob();
        }
    }

    /**
     * A script, or statements in which {@code {chunk}} is a placeholder for the key range of the current chunk.
     *
     * @param table the table that is split into chunks; null for the table that the last statement changes
     */
    record Statements(@Nullable String table, List<String> text) implements ChangeTask {
        public Statements {
            text = List.copyOf(text);
        }

        @Override
        public ParsedJob parse(Connection connection) throws SQLException {
            SqlTokenizer syntax = SqlTokenizer.of(connection);
            List<SqlTemplate> statements = new ArrayList<>();
            for (String part : text) {
                statements.addAll(new SqlTemplate(syntax, part).splitStatements());
            }
            return ParsedJob.ofStatementsWithChunk(this, statements);
        }
    }
}
