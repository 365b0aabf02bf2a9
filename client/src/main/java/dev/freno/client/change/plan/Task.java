package dev.freno.client.change.plan;

import dev.freno.client.change.sql.Template;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What a job is to do with the rows of a table, as its author says it.
 *
 * <p>Immutable.
 */
public sealed interface Task {
    /** Under which the job is remembered, so that no other one goes on in its place. */
    List<String> text();

    /**
     * Deletes the rows for which a condition is true.
     *
     * @param archive the table to which they are copied first; null for none
     */
    record Delete(String table, String where, @Nullable String archive) implements Task {
        @Override
        public List<String> text() {
            String delete = "DELETE FROM " + table + " WHERE (" + where + ") AND " + Template.CHUNK;
            return archive == null ? List.of(delete) : List.of("INSERT INTO " + archive, delete);
        }
    }

    /** Changes the rows for which a condition is true. */
    record Update(String table, String set, String where) implements Task {
        @Override
        public List<String> text() {
            return List.of("UPDATE " + table + " SET " + set + " WHERE (" + where + ") AND " + Template.CHUNK);
        }
    }

    /**
     * Executes statements in which {@code {chunk}} stands for the condition that limits them to the rows of one chunk.
     *
     * @param table the one that is walked along; null for the one that the last statement changes
     */
    record Statements(@Nullable String table, List<String> text) implements Task {
        public Statements {
            text = List.copyOf(text);
        }
    }
}
