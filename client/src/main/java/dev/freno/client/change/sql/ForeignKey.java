package dev.freno.client.change.sql;

import java.util.List;

/**
 * A foreign key from a child table to a parent table. Tables and columns are quoted as a statement needs them.
 *
 * <p>Immutable.
 *
 * @param name the name of the constraint, for messages
 * @param columns the columns of the child, in the same order as {@code parentColumns}
 */
public record ForeignKey(
        String name,
        String child,
        List<String> columns,
        String parent,
        List<String> parentColumns,
        Rule onDelete,
        Rule onUpdate) {

    /** What the database does with the child rows when their parent is deleted, or gets another key. */
    public enum Rule {
        /** {@code RESTRICT} or {@code NO ACTION}: the statement fails. */
        RESTRICT,
        CASCADE,
        /** {@code SET NULL} or {@code SET DEFAULT}. */
        SET_NULL
    }
}
