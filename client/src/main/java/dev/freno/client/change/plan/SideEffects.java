package dev.freno.client.change.plan;

import dev.freno.client.change.sql.Catalog;
import dev.freno.client.change.sql.Catalog.Event;
import dev.freno.client.change.sql.Catalog.Routine;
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
final class SideEffects {
    /**
     * A change to a table that results from the job's statement.
     *
     * @param family the changed table's {@link Catalog#family}; null if the table is unknown, as with dynamic SQL in a
     *     trigger
     * @param columns the columns that an update assigns, in lower case; null if they are unknown
     * @param cause the origin of the change for messages, such as {@code the trigger count_replies}
     * @param foreignKey the foreign key that causes the change, if that key refers directly to the job's table;
     *     otherwise null
     */
    record Effect(
            @Nullable String family,
            Event event,
            @Nullable Set<String> columns,
            String cause,
            @Nullable ForeignKey foreignKey) {

        boolean isOfTrigger() {
            return cause.startsWith(TRIGGER);
        }

        boolean isOfForeignKey() {
            return cause.startsWith(FOREIGN_KEY);
        }
    }

    private static final String TRIGGER = "the trigger ";
    private static final String FOREIGN_KEY = "the foreign key ";

    private final Catalog catalog;
    private final List<Effect> effects = new ArrayList<>();

    /** The changes and routines already visited, so that cycles of foreign keys or triggers end the search. */
    private final Set<String> followed = new HashSet<>();

    /** Whether the job itself deletes the children of foreign keys without {@code ON DELETE CASCADE}. */
    private final boolean deletesChildren;

    private SideEffects(Catalog catalog, boolean deletesChildren) {
        this.deletesChildren = deletesChildren;
        this.catalog = catalog;
    }

    /**
     * Finds all changes that cascades and triggers make when rows of a table are inserted, updated or deleted.
     *
     * @param columns the columns that an {@code UPDATE} assigns, in lower case; null if they are unknown
     */
    static List<Effect> of(Catalog catalog, String table, Event event, @Nullable Set<String> columns)
            throws SQLException {
        SideEffects search = new SideEffects(catalog, false);
        search.follow(table, event, columns, "");
        return search.effects;
    }

    /** Finds the effects of a {@code DELETE} with {@code --children-first}. */
    static List<Effect> ofDeletingFamilies(Catalog catalog, String table) throws SQLException {
        SideEffects search = new SideEffects(catalog, true);
        search.follow(table, Event.DELETE, null, "");
        return search.effects;
    }

    /**
     * Adds the effects of the foreign keys and triggers of one changed table, recursively.
     *
     * @param cause the foreign key or trigger that began this chain of changes; empty for the job's own statement
     */
    private void follow(String table, Event event, @Nullable Set<String> columns, String cause) throws SQLException {
        if (!followed.add(catalog.family(table) + " " + event + " " + columns)) {
            return;
        }
        for (ForeignKey key : event == Event.INSERT ? List.<ForeignKey>of() : catalog.foreignKeysTo(table)) {
            ForeignKey.Rule rule = event == Event.DELETE ? key.onDelete() : key.onUpdate();
            if (deletesChildren && event == Event.DELETE && rule == ForeignKey.Rule.RESTRICT) {
                rule = ForeignKey.Rule.CASCADE;
            }
            boolean isKeyChanged = event == Event.DELETE
                    || columns == null
                    || !Collections.disjoint(columns, SqlWords.names(key.parentColumns()));
            if (rule != ForeignKey.Rule.RESTRICT && isKeyChanged) {
                boolean deletes = event == Event.DELETE && rule == ForeignKey.Rule.CASCADE;
                add(
                        key.child(),
                        deletes ? Event.DELETE : Event.UPDATE,
                        deletes ? null : SqlWords.names(key.columns()),
                        cause.isEmpty() ? FOREIGN_KEY + key.name() : cause,
                        cause.isEmpty() ? key : null);
            }
        }
        for (Routine trigger : catalog.triggers(table, event)) {
            followRoutine(trigger, cause.isEmpty() ? TRIGGER + trigger.name() : cause);
        }
    }

    private void add(String table, Event event, @Nullable Set<String> columns, String cause, @Nullable ForeignKey key)
            throws SQLException {
        effects.add(new Effect(catalog.family(table), event, columns, cause, key));
        follow(table, event, columns, cause);
    }

    private void followRoutine(Routine routine, String cause) throws SQLException {
        String source = routine.source();
        if (source == null || SqlWords.executesText(source)) {
            effects.add(new Effect(null, Event.UPDATE, null, cause, null));
        }
        if (source == null || !followed.add(source)) {
            return;
        }
        for (SqlWords.Write write : SqlWords.writes(source)) {
            for (String table : catalog.tablesNamed(write.table())) {
                add(table, write.event(), null, cause, null);
            }
        }
        for (Routine called : catalog.routines(SqlWords.calls(source))) {
            followRoutine(called, cause);
        }
    }
}
