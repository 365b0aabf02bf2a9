package dev.freno.change.catalog;

import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Code that the server runs on behalf of a statement: a function, a procedure, a trigger or a PostgreSQL rule.
 *
 * <p>Immutable.
 *
 * @param schema the schema in which the unqualified table names of the source are looked up
 * @param source the body if the behavior is {@link Behavior#AS_IN_SOURCE}; otherwise null
 * @param readsSnapshot whether the routine sees the tables as they were when the statement began, as a {@code STABLE}
 *     function of PostgreSQL does
 * @param isImmutable whether PostgreSQL may call the function only once, when it plans the statement
 */
public record Routine(
        String name,
        String schema,
        Kind kind,
        Behavior behavior,
        @Nullable String source,
        boolean readsSnapshot,
        boolean isImmutable,
        Firing firing) {
    /**
     * When a trigger runs.
     *
     * @param updateOf the lower-case columns of {@code UPDATE OF}; empty if any update can fire the trigger, which
     *     is also the case if {@code UPDATE OF} names a generated column
     * @param hasRecursionGuard whether the trigger tests {@code pg_trigger_depth()}, and so may do nothing when a
     *     trigger, rather than the user's statement, changes the row
     * @param transitionTables the lower-case names after {@code REFERENCING} in all triggers of the table that call this
     *     function. Such a function has a branch for each event, and only the branch of the firing trigger can run
     * @param condition the expression after {@code WHEN}; empty if there is none
     */
    public record Firing(
            boolean isPerStatement,
            boolean isBefore,
            List<String> updateOf,
            boolean hasRecursionGuard,
            List<String> transitionTables,
            String condition) {
        static final Firing EACH_ROW = new Firing(false, false, List.of(), false, List.of(), "");

        public boolean isFiredByUpdateOf(Set<String> columns) {
            return updateOf.isEmpty() || updateOf.stream().anyMatch(columns::contains);
        }
    }

    /** Describes a routine that sees the changes of the statement which calls it. */
    public Routine(String name, String schema, Kind kind, Behavior behavior, @Nullable String source) {
        this(name, schema, kind, behavior, source, false, false, Firing.EACH_ROW);
    }

    /** How a routine is called. */
    public enum Kind {
        FUNCTION,
        /** An aggregate or window function, whose result depends on several rows of the query that calls it. */
        AGGREGATE,
        /** A trigger that runs before each row, and so can change the values that are stored. */
        BEFORE_ROW_TRIGGER,
        OTHER_TRIGGER,
        /** A PostgreSQL rule, whose action runs once for each statement. */
        RULE
    }

    /** What the result of a routine depends on, apart from its arguments. */
    public enum Behavior {
        /** Only the arguments, the session's settings and the start of the transaction, as with {@code now()}. */
        ROW_ONLY,
        /** The time of the call, as with {@code clock_timestamp()}. */
        CLOCK,
        /** Chance, as with {@code random()}. The order of the calls does not matter. */
        RANDOM,
        /** The calls before this one, as with {@code nextval()}. */
        CALL_ORDER,
        /** Whatever the routine's source reads and writes. */
        AS_IN_SOURCE,
        /** A built-in function that writes no table, but whose result may depend on anything. */
        UNKNOWN_RESULT,
        /** A routine that may read and write any table, because freno cannot read its source. */
        UNKNOWN
    }

    /** Describes a function whose source is not needed, or not available. */
    public static Routine withoutSource(String name, Behavior behavior) {
        return new Routine(name, "", Kind.FUNCTION, behavior, null);
    }
}
