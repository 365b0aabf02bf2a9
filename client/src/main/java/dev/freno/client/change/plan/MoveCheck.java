package dev.freno.client.change.plan;

import dev.freno.client.change.sql.Catalog;
import dev.freno.client.change.sql.Dialect;
import dev.freno.client.change.sql.ForeignKey;
import dev.freno.client.change.sql.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/**
 * Refuses a move that would delete rows without a copy. A foreign key with {@code ON DELETE CASCADE} deletes the
 * children of a moved row, and the move copies only the row itself.
 */
final class MoveCheck {
    /** Foreign keys can form a cycle. */
    private static final int MOST_LEVELS = 8;

    private final Connection connection;
    private final Dialect dialect;
    private final Catalog catalog;

    MoveCheck(Connection connection, Dialect dialect) {
        this.connection = connection;
        this.dialect = dialect;
        this.catalog = Catalog.of(connection, dialect).inAllDatabases();
    }

    /**
     * @param from the table with its alias, as the condition names it
     * @throws IllegalArgumentException if a row that matches has children, or if the account cannot see whether it has
     */
    void check(String table, String from, String where) throws SQLException {
        String grant = catalog.grantToSeeAllTables(table);
        if (!grant.isEmpty()) {
            throw new IllegalArgumentException("the account cannot see whether a foreign key deletes rows of other"
                    + " tables together with those of " + table.replace("`", "") + ". Run first: " + grant);
        }
        List<String> moves = new ArrayList<>();
        addMovesOfChildren(table, from, where, MOST_LEVELS, moves);
        if (!moves.isEmpty()) {
            throw new IllegalArgumentException("ON DELETE CASCADE would delete children of " + table.replace("`", "")
                    + " without a copy. Move the children first:\n" + String.join("\n", moves));
        }
    }

    private void addMovesOfChildren(String table, String from, String where, int levels, List<String> moves)
            throws SQLException {
        for (ForeignKey key : levels == 0 ? List.<ForeignKey>of() : catalog.foreignKeysTo(table)) {
            String children = "(" + String.join(", ", key.columns()) + ") IN (SELECT "
                    + String.join(", ", key.parentColumns()) + " FROM " + from + " WHERE (" + where + "))";
            if (key.onDelete() == ForeignKey.Rule.CASCADE
                    && !Sql.text(connection, "SELECT 1 FROM " + key.child() + " WHERE " + children + " LIMIT 1")
                            .isEmpty()) {
                addMovesOfChildren(key.child(), key.child(), children, levels - 1, moves);
                String child = dialect.quoted(connection, key.child());
                String archive = "old_" + child.replaceAll(".*\\.|\\W", "");
                moves.add("  INSERT INTO " + archive + " SELECT * FROM " + child + " WHERE " + children
                        + " AND {chunk};\n  DELETE FROM " + child + " WHERE " + children + " AND {chunk};");
            }
        }
    }
}
