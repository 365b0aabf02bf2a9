package dev.freno.change.plan.effects;

import dev.freno.change.catalog.Catalog.TriggerEvent;
import dev.freno.change.catalog.ForeignKey;
import dev.freno.change.catalog.TableId;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A change that a job makes to a table, by one of its statements or as a consequence.
 *
 * @param table null if the table is unknown, as with dynamic SQL in a trigger
 * @param columns the columns that an update changes, in lower case, including generated columns and those that
 *     {@code ON UPDATE} or a trigger sets; null for all columns
 */
public record Write(
        @Nullable TableId table,
        TriggerEvent event,
        @Nullable Set<String> columns,
        Cause cause) {

    /** What changes the table: the job's statement, or a foreign key action, trigger or function that it runs. */
    public enum Origin {
        STATEMENT,
        FOREIGN_KEY,
        TRIGGER,
        FUNCTION,
        /** A function in a default or a {@code CHECK} constraint of the changed table. */
        DEFINITION
    }

    /**
     * The chain of events that leads to a change.
     *
     * @param origin what follows first from the statement
     * @param name the name of that foreign key, trigger or function
     * @param statementEvent what the statement itself does
     * @param foreignKeys the foreign keys from the statement's table to the changed table; empty if the chain has
     *     any other link
     * @param staysInRow whether each trigger in the chain changes only the chunk's own row, found by the job's key
     */
    public record Cause(
            Origin origin, String name, TriggerEvent statementEvent, List<ForeignKey> foreignKeys, boolean staysInRow) {
        Cause(Origin origin, String name, TriggerEvent statementEvent, List<ForeignKey> foreignKeys) {
            this(origin, name, statementEvent, foreignKeys, false);
        }

        public Cause leavingRow() {
            return new Cause(origin, name, statementEvent, foreignKeys);
        }

        static Cause statement(TriggerEvent event) {
            return new Cause(Origin.STATEMENT, "", event, List.of());
        }

        /** Names the origin for a message, such as {@code the trigger count_replies}. */
        public String describe() {
            return switch (origin) {
                case STATEMENT -> "the job";
                case FOREIGN_KEY -> "the foreign key " + name;
                case TRIGGER -> "the trigger " + name;
                case FUNCTION, DEFINITION -> "the function " + name + "()";
            };
        }
    }

    /** Whether a statement makes the change itself. */
    public boolean isDirect() {
        return cause.origin() == Origin.STATEMENT;
    }

    /** Whether this stands for whatever a trigger with {@code EXECUTE} or without a readable source may change. */
    public boolean isUnseen() {
        return table == null && !isDirect() && cause.origin() != Origin.FUNCTION;
    }

    public boolean mayChange(TableId other) {
        return table == null || table.sharesRowsWith(other);
    }
}
