package dev.freno.change.plan;

import dev.freno.change.sql.SqlTemplate;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A bulk change as the user has specified it, before it is checked against the database.
 *
 * <p>Immutable.
 */
public sealed interface ChangeTask {
    /** Returns the task as statements with {@code {chunk}}. */
    List<String> text();

    /**
     * Returns the text under which release 1.3.0 saved the checkpoint of this job, if that release rewrote the user's
     * statement differently; otherwise empty.
     */
    List<String> earlierText();

    /**
     * Returns the SQL that is stored in the checkpoint, so that a different job with the same name cannot resume this
     * one. The text must not change between releases, or a stopped job could not resume.
     */
    default List<String> checkpointText() {
        return earlierText().isEmpty() ? text() : earlierText();
    }

    /** Returns this task with the checkpoint of another task, which changes the same rows. */
    default ChangeTask withCheckpointOf(ChangeTask other) {
        List<String> earlier = other.checkpointText().equals(text()) ? List.of() : other.checkpointText();
        if (this instanceof Delete delete) {
            return new Delete(delete.table(), delete.where(), delete.archive(), earlier);
        }
        return this instanceof Update update
                ? new Update(update.table(), update.set(), update.where(), earlier)
                : new Statements(((Statements) this).table(), text(), earlier);
    }

    /**
     * Deletes the rows that match a condition.
     *
     * @param archive the table to which the rows are copied first; null for none
     */
    record Delete(String table, String where, @Nullable String archive, List<String> earlierText)
            implements ChangeTask {
        public Delete(String table, String where, @Nullable String archive) {
            this(table, where, archive, List.of());
        }

        @Override
        public List<String> text() {
            String delete = "DELETE FROM " + table + " WHERE (" + where + ") AND " + SqlTemplate.CHUNK;
            return archive == null ? List.of(delete) : List.of("INSERT INTO " + archive, delete);
        }
    }

    /** Updates the rows that match a condition. */
    record Update(String table, String set, String where, List<String> earlierText) implements ChangeTask {
        public Update(String table, String set, String where) {
            this(table, set, where, List.of());
        }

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
    record Statements(@Nullable String table, List<String> text, List<String> earlierText) implements ChangeTask {
        public Statements {
            text = List.copyOf(text);
        }

        public Statements(@Nullable String table, List<String> text) {
            this(table, text, List.of());
        }
    }
}
