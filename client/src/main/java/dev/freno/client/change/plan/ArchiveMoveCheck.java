package dev.freno.client.change.plan;

import dev.freno.client.change.plan.TriggerAndCascadeEffects.TableChange;
import dev.freno.client.change.sql.Catalog;
import dev.freno.client.change.sql.Catalog.TriggerEvent;
import dev.freno.client.change.sql.Dialect;
import dev.freno.client.change.sql.ForeignKey;
import dev.freno.client.change.sql.PostgreSqlDialect;
import dev.freno.client.change.sql.RefusedException;
import dev.freno.client.change.sql.RefusedException.Reason;
import dev.freno.client.change.sql.Sql;
import dev.freno.client.change.sql.SqlTemplate;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Refuses a move that would delete rows without a copy. A move copies only the rows that match, whereas a foreign key
 * with {@code ON DELETE CASCADE} or a trigger deletes further rows with them.
 */
final class ArchiveMoveCheck {
    /**
     * How many matching rows are checked for child rows before the job starts. Later, each chunk checks its own rows.
     */
    private static final int MAX_CHECKED_PARENTS = 100_000;

    private final Connection connection;
    private final Dialect dialect;
    private final DependencyAnalyzer dependencies;
    private final Catalog catalog;
    private final boolean isPostgres;

    ArchiveMoveCheck(Connection connection, Dialect dialect, DependencyAnalyzer dependencies) {
        this.connection = connection;
        this.dialect = dialect;
        this.dependencies = dependencies;
        this.catalog = dependencies.catalog().withCrossDatabaseForeignKeys();
        this.isPostgres = dialect instanceof PostgreSqlDialect;
    }

    /**
     * Checks the cascades and triggers of a move's source table.
     *
     * @param from the table with its alias, as the condition names it
     * @throws IllegalArgumentException if rows would be lost, or if the account cannot see all foreign keys
     */
    ArchiveMoveForeignKeys check(String table, String from, SqlTemplate condition) throws SQLException {
        refuseSideEffectsOnSourceTable(table);
        String name = dependencies.displayName(table);
        for (TableChange effect : TriggerAndCascadeEffects.of(catalog, table, TriggerEvent.DELETE, null)) {
            if (effect.isCausedByTrigger() && effect.event() == TriggerEvent.DELETE) {
                throw new RefusedException(
                        Reason.LOSES_DATA,
                        effect.cause() + " deletes further rows when one of " + name
                                + " is deleted, and these would have no copy. There is no command that moves them, too");
            }
        }
        String grant = catalog.missingGrantSql(table);
        if (!grant.isEmpty()) {
            throw new RefusedException(
                    Reason.MISSING_PRIVILEGE,
                    "the account cannot see whether a foreign key of another table deletes"
                            + " its rows together with those of " + name + ". Run first: " + grant);
        }
        List<ForeignKey> cascades = cascadingForeignKeys(table);
        for (ForeignKey key : cascades) {
            if (dialect.hasRowLevelSecurity(connection, key.child())) {
                throw new RefusedException(
                        Reason.LOSES_DATA,
                        "row level security can hide rows of " + key.child()
                                + ", which would be deleted without a copy. Move " + name
                                + " as a role that sees all of them");
            }
            if (hasChildRows(key, from, condition.toString())) {
                String commands = adviceToMoveChildrenFirst(table, from, condition);
                throw new UncopiedChildRowsException(
                        commands.isEmpty() ? Reason.LOSES_DATA : Reason.UNCOPIED_CHILD_ROWS,
                        "the foreign key " + key.name() + " would delete rows of "
                                + dependencies.displayName(key.child()) + " without a copy. "
                                + (commands.isEmpty()
                                        ? "Moving the children first is not possible, because the condition depends on them, or the foreign"
                                                + " keys form a cycle. Copy each table in a job of its own, with INSERT … SELECT, and then delete"
                                        : commands),
                        key.child());
            }
        }
        return new ArchiveMoveForeignKeys(cascades);
    }

    /**
     * Refuses a move if deleting one row changes other rows of the same table, which a later chunk would then copy in
     * their changed state.
     */
    void refuseSideEffectsOnSourceTable(String table) throws SQLException {
        String rootTable = catalog.partitionRoot(table);
        for (TableChange effect :
                TriggerAndCascadeEffects.of(dependencies.catalog(), table, TriggerEvent.DELETE, null)) {
            boolean isDirect = effect.foreignKey() != null || effect.isCausedByTrigger();
            if (isDirect && (effect.rootTable() == null ? isPostgres : rootTable.equals(effect.rootTable()))) {
                throw new RefusedException(
                        Reason.LOSES_DATA,
                        effect.cause() + " can change or delete other rows of "
                                + dependencies.displayName(table)
                                + " when some are deleted, and these would not be copied as they are now. First copy all rows"
                                + " in a job of its own, with INSERT … SELECT, and then delete them");
            }
        }
    }

    private List<ForeignKey> cascadingForeignKeys(String table) throws SQLException {
        return catalog.foreignKeysTo(table).stream()
                .filter(key -> key.onDelete() == ForeignKey.ReferentialAction.CASCADE)
                .toList();
    }

    private boolean hasChildRows(ForeignKey key, String from, String where) throws SQLException {
        String join = IntStream.range(0, key.columns().size())
                .mapToObj(i -> "child." + key.columns().get(i) + " = parent."
                        + key.parentColumns().get(i))
                .collect(Collectors.joining(" AND "));
        String parents = selectParentsSql(key, from, where) + " LIMIT " + MAX_CHECKED_PARENTS;
        return !Sql.queryString(
                        connection,
                        "SELECT 1 FROM (" + parents + ") parent JOIN " + key.child() + " child ON " + join + " LIMIT 1")
                .isEmpty();
    }

    private static String selectParentsSql(ForeignKey key, String from, String where) {
        return "SELECT " + String.join(", ", key.parentColumns()) + " FROM " + from + " WHERE (" + where + ")";
    }

    /** Builds the advice for the error message: the commands that move the child rows first, deepest table first. Empty if there are no such commands. */
    private String adviceToMoveChildrenFirst(String table, String from, SqlTemplate condition) throws SQLException {
        Set<String> children = new LinkedHashSet<>();
        List<String> moves = new ArrayList<>();
        Set<String> path = new HashSet<>(Set.of(catalog.partitionRoot(table)));
        TableReads reads = TableReads.of(catalog, condition);
        boolean isPossible = !reads.isNondeterministic()
                && suggestChildArchiveCommands(table, from, condition.toString(), path, children, moves);
        for (String child : children) {
            isPossible &= !reads.mayReadTable(catalog.partitionRoot(child));
        }
        if (!isPossible) {
            return "";
        }
        List<String> lines = new ArrayList<>();
        for (String child : children) {
            String like = isPostgres ? " (LIKE " + child + ");" : " LIKE " + child + ";";
            lines.add("CREATE TABLE IF NOT EXISTS " + archiveTableName(child) + like);
        }
        lines.add("and then, each with the same --database:");
        lines.addAll(moves);
        return "Move the children first. Execute this in the database:\n" + String.join("\n", lines);
    }

    /**
     * Appends a move command for each child table that has affected rows. Returns false if the foreign keys form a
     * cycle.
     */
    private boolean suggestChildArchiveCommands(
            String table, String from, String where, Set<String> path, Set<String> children, List<String> moves)
            throws SQLException {
        for (ForeignKey key : cascadingForeignKeys(table)) {
            if (!hasChildRows(key, from, where)) {
                continue;
            }
            String child = key.child();
            String ofParents =
                    "(" + String.join(", ", key.columns()) + ") IN (" + selectParentsSql(key, from, where) + ")";
            if (!path.add(catalog.partitionRoot(child))
                    || !suggestChildArchiveCommands(child, child, ofParents, path, children, moves)) {
                return false;
            }
            path.remove(catalog.partitionRoot(child));
            children.add(child);
            moves.add("freno change --delete-from " + shellQuote(child) + " --move-to "
                    + shellQuote(archiveTableName(child)) + " --where " + shellQuote(ofParents));
        }
        return true;
    }

    /** Proposes a name for a table's archive, such as {@code old_items} for {@code items}, in the same schema. */
    private static String archiveTableName(String table) {
        return table.replaceFirst("((?:[`\"])(?=[^`\"]*[`\"]$)|(?=[^.`\"]+$))", "$1old_");
    }

    private static String shellQuote(String argument) {
        return argument.matches("[\\w.]+") ? argument : "'" + argument.replace("'", "'\\''") + "'";
    }
}
