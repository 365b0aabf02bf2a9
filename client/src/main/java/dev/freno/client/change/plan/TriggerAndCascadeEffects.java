package dev.freno.client.change.plan;

import dev.freno.client.change.sql.Catalog;
import dev.freno.client.change.sql.Catalog.Routine;
import dev.freno.client.change.sql.Catalog.TriggerEvent;
import dev.freno.client.change.sql.ForeignKey;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Finds the indirect changes of a statement: those made by foreign key actions, by triggers, and by the routines that
 * triggers call.
 *
 * <p>Confined to a thread.
 */
final class TriggerAndCascadeEffects {
    /**
     * A change to a table that results from the job's statement.
     *
     * @param rootTable the changed table's {@link Catalog#partitionRoot}; null if the table is unknown, as with dynamic SQL in a
     *     trigger
     * @param columns the columns that an update assigns, in lower case; null if they are unknown
     * @param cause the origin of the change for messages, such as {@code the trigger count_replies}
     * @param foreignKey the foreign key that causes the change, if that key refers directly to the job's table;
     *     otherwise null
     */
    record TableChange(
            @Nullable String rootTable,
            TriggerEvent event,
            @Nullable Set<String> columns,
            String cause,
            @Nullable ForeignKey foreignKey) {

        boolean isCausedByTrigger() {
            return cause.startsWith(TRIGGER_PREFIX);
        }

        boolean isCausedByForeignKey() {
            return cause.startsWith(FOREIGN_KEY_PREFIX);
        }
    }

    private static final String TRIGGER_PREFIX = "the trigger ";
    private static final String FOREIGN_KEY_PREFIX = "the foreign key ";

    private final Catalog catalog;
    private final List<TableChange> effects = new ArrayList<>();

    /** The changes and routines already visited, so that cycles of foreign keys or triggers end the search. */
    private final Set<String> visited = new HashSet<>();

    /** Whether the job runs with {@code --children-first}, and so deletes child rows even without a cascade. */
    private final boolean deletesChildren;

    private TriggerAndCascadeEffects(Catalog catalog, boolean deletesChildren) {
        this.deletesChildren = deletesChildren;
        this.catalog = catalog;
    }

    /**
     * Finds all changes that cascades and triggers make when rows of a table are inserted, updated or deleted.
     *
     * @param columns the columns that an {@code UPDATE} assigns, in lower case; null if they are unknown
     */
    static List<TableChange> of(Catalog catalog, String table, TriggerEvent event, @Nullable Set<String> columns)
            throws SQLException {
        TriggerAndCascadeEffects search = new TriggerAndCascadeEffects(catalog, false);
        search.addEffectsOfTableChange(table, event, columns, "");
        return search.effects;
    }

    /** Finds the effects of a {@code DELETE} with {@code --children-first}. */
    static List<TableChange> ofChildrenFirstDelete(Catalog catalog, String table) throws SQLException {
        TriggerAndCascadeEffects search = new TriggerAndCascadeEffects(catalog, true);
        search.addEffectsOfTableChange(table, TriggerEvent.DELETE, null, "");
        return search.effects;
    }

    /**
     * Adds the effects of the foreign keys and triggers of one changed table, recursively.
     *
     * @param cause the foreign key or trigger that began this chain of changes; empty for the job's own statement
     */
    private void addEffectsOfTableChange(String table, TriggerEvent event, @Nullable Set<String> columns, String cause)
            throws SQLException {
        if (!visited.add(catalog.partitionRoot(table) + " " + event + " " + columns)) {
            return;
        }
        for (ForeignKey key : event == TriggerEvent.INSERT ? List.<ForeignKey>of() : catalog.foreignKeysTo(table)) {
            ForeignKey.ReferentialAction rule = event == TriggerEvent.DELETE ? key.onDelete() : key.onUpdate();
            if (deletesChildren && event == TriggerEvent.DELETE && rule == ForeignKey.ReferentialAction.RESTRICT) {
                rule = ForeignKey.ReferentialAction.CASCADE;
            }
            boolean isKeyChanged = event == TriggerEvent.DELETE
                    || columns == null
                    || !Collections.disjoint(columns, SqlTextSearch.normalizeNames(key.parentColumns()));
            if (rule != ForeignKey.ReferentialAction.RESTRICT && isKeyChanged) {
                boolean deletes = event == TriggerEvent.DELETE && rule == ForeignKey.ReferentialAction.CASCADE;
                addTableChange(
                        key.child(),
                        deletes ? TriggerEvent.DELETE : TriggerEvent.UPDATE,
                        deletes ? null : SqlTextSearch.normalizeNames(key.columns()),
                        cause.isEmpty() ? FOREIGN_KEY_PREFIX + key.name() : cause,
                        cause.isEmpty() ? key : null);
            }
        }
        for (Routine trigger : catalog.triggers(table, event)) {
            addEffectsOfRoutine(trigger, cause.isEmpty() ? TRIGGER_PREFIX + trigger.name() : cause);
        }
    }

    private void addTableChange(
            String table, TriggerEvent event, @Nullable Set<String> columns, String cause, @Nullable ForeignKey key)
            throws SQLException {
        effects.add(new TableChange(catalog.partitionRoot(table), event, columns, cause, key));
        addEffectsOfTableChange(table, event, columns, cause);
    }

    private void addEffectsOfRoutine(Routine routine, String cause) throws SQLException {
        String source = routine.source();
        if (source == null || SqlTextSearch.usesDynamicSql(source)) {
            effects.add(new TableChange(null, TriggerEvent.UPDATE, null, cause, null));
        }
        if (source == null || !visited.add(source)) {
            return;
        }
        for (SqlTextSearch.Write write : SqlTextSearch.findWrites(source)) {
            for (String table : catalog.findTablesByName(write.table())) {
                addTableChange(table, write.event(), null, cause, null);
            }
        }
        for (Routine called : catalog.routines(SqlTextSearch.findCalledRoutines(source))) {
            addEffectsOfRoutine(called, cause);
        }
    }
}
