package dev.freno.client.change.plan;

import dev.freno.client.change.sql.SqlTemplate;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A bulk change as the user has specified it, before it is checked against the database.
 *
 * <p>Immutable.
 */
public sealed interface ChangeTask {
    /**
     * Returns the SQL that is stored in the checkpoint, so that a different job with the same name cannot resume this
     * one.
     */
    List<String> text();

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
    }

    /** Updates the rows that match a condition. */
    record Update(String table, String set, String where) implements ChangeTask {
        @Override
        public List<String> text() {
            return List.of("UPDATE " + table + " SET " + set + " WHERE (" + where + ") AND " + SqlTemplate.CHUNK);
        }
    }

    /**
     * Executes statements in which {@code {chunk}} is a placeholder for the key range of the current chunk.
     *
     * @param table the table that is split into chunks; null for the table that the last statement changes
     */
    record Statements(@Nullable String table, List<String> text) implements ChangeTask {
        public Statements {
            text = List.copyOf(text);
        }
    }
}
