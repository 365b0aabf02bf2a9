package dev.freno.change.script;

import dev.freno.change.catalog.Catalog;
import dev.freno.change.catalog.Routine;
import dev.freno.change.catalog.TableId;
import dev.freno.change.plan.effects.ExpressionEffects;
import dev.freno.change.plan.effects.Names;
import dev.freno.change.plan.effects.SqlCode;
import dev.freno.change.plan.effects.Write;
import dev.freno.change.syntax.ClockReading;
import dev.freno.change.syntax.ClockUse;
import dev.freno.change.syntax.SqlTemplate;
import dev.freno.change.syntax.SqlTokenizer;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A trigger or rule that reads the clock. freno cannot write the {@link FixedTime} into its code, so it has the time of each
 * chunk.
 *
 * @param table the table that fires the trigger
 * @param bodies the trigger's code, and that of the functions that it calls
 * @param testsTime whether the time decides what the trigger does, rather than being only stored
 */
record TriggerClock(Routine trigger, TableId table, List<SqlCode> bodies, boolean testsTime) {
    /** Finds such triggers among those that the writes of a job fire. */
    static List<TriggerClock> findAll(Catalog catalog, SqlTokenizer syntax, List<Write> writes) throws SQLException {
        List<TriggerClock> found = new ArrayList<>();
        for (Write write : writes) {
            TableId table = write.table();
            Set<String> columns = write.columns();
            for (Routine trigger : table == null ? List.<Routine>of() : catalog.triggers(table.name(), write.event())) {
                if (table != null && (columns == null || trigger.firing().isFiredByUpdateOf(columns))) {
                    found.addAll(analyse(catalog, syntax, trigger, table));
                }
            }
        }
        return found;
    }

    /** Returns an empty list if the trigger does not read the clock. */
    private static List<TriggerClock> analyse(Catalog catalog, SqlTokenizer syntax, Routine trigger, TableId table)
            throws SQLException {
        List<SqlCode> bodies = new ArrayList<>();
        Set<String> clockFunctions = new HashSet<>();
        for (Routine routine :
                ExpressionEffects.ofRoutine(catalog, syntax, trigger).calledRoutines()) {
            SqlCode body = SqlCode.ofSource(syntax, routine.source());
            if (body != null) {
                bodies.add(body);
                if (!ClockReading.findIn(body.sql()).isEmpty()) {
                    clockFunctions.add(routine.name().toLowerCase(Locale.ROOT));
                }
            }
        }
        boolean testsTime = FixedTime.isReadByDefinition(
                        new SqlTemplate(syntax, trigger.firing().condition()))
                || bodies.stream().anyMatch(body -> ClockUse.isTestedIn(body.sql(), clockFunctions));
        return testsTime || !clockFunctions.isEmpty()
                ? List.of(new TriggerClock(trigger, table, bodies, testsTime))
                : List.of();
    }

    /**
     * Returns whether the time can decide about rows that matter to other jobs: the trigger can skip its row, or it changes a
     * table that those jobs name. A trigger that only raises an error for a row that is too new does neither.
     *
     * @param wordsOfOtherJobs the lower-case words of the script's other statements
     */
    boolean selectsRowsFor(Set<String> wordsOfOtherJobs) {
        SqlCode own = findOwnBody();
        boolean controlsOwnRow = trigger.kind() == Routine.Kind.RULE
                || (trigger.kind() == Routine.Kind.BEFORE_ROW_TRIGGER
                        && own != null
                        && (ClockUse.maySkipRow(own.sql())
                                || (!findAssignedColumns().isEmpty()
                                        && wordsOfOtherJobs.contains(findName(own.sql().syntax, table)))));
        return testsTime
                && (controlsOwnRow
                        || bodies.stream()
                                .flatMap(body -> body.changes().stream())
                                .anyMatch(change ->
                                        wordsOfOtherJobs.contains(change.table().name())));
    }

    /** Returns the lower-case columns of its row that the trigger may assign. */
    Set<String> findAssignedColumns() {
        SqlCode own = findOwnBody();
        if (own == null || trigger.kind() != Routine.Kind.BEFORE_ROW_TRIGGER) {
            return Set.of();
        }
        Set<String> assigned = own.assignedColumnsOfRow();
        return assigned == null ? own.words() : assigned;
    }

    private @Nullable SqlCode findOwnBody() {
        return bodies.isEmpty() ? null : SqlCode.ofSource(bodies.get(0).sql().syntax, trigger.source());
    }

    /** Returns a table's name in lower case, and without its schema. */
    static String findName(SqlTokenizer syntax, TableId table) {
        List<String> name = new SqlTemplate(syntax, table.name()).qualifiedNameAt(0);
        return Names.normalize(name.get(name.size() - 1));
    }
}
