package dev.freno.change.catalog;

import java.util.List;

/**
 * A foreign key from a child table to a parent table. Table and column names are quoted for use in SQL.
 *
 * <p>Immutable.
 *
 * @param name the name of the constraint, for messages
 * @param columns the child's columns, in the same order as {@code parentColumns}
 */
public record ForeignKey(
        String name,
        String child,
        List<String> columns,
        String parent,
        List<String> parentColumns,
        ReferentialAction onDelete,
        ReferentialAction onUpdate) {

    /** The referential action of a foreign key: what happens to child rows {@code ON DELETE} or {@code ON UPDATE}. */
    public enum ReferentialAction {
        /** {@code RESTRICT} or {@code NO ACTION}: changing a parent row fails while it has child rows. */
        RESTRICT,
        CASCADE,
        /** {@code SET NULL} or {@code SET DEFAULT}: the child rows remain, but lose their reference to the parent. */
        SET_NULL
    }
}
