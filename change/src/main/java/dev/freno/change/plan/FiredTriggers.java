package dev.freno.change.plan;

import dev.freno.change.sql.Routine;
import dev.freno.change.sql.SqlTokenizer;
import java.sql.SQLException;

/**
 * What the chunks of a job must take into account about the triggers that the job fires.
 *
 * <p>Immutable.
 *
 * @param mayReadTables whether a trigger may run a query, whose result then depends on the chunk's isolation level
 */
public record FiredTriggers(boolean mayReadTables) {
    static FiredTriggers of(Job job, JobEffects effects) throws SQLException {
        SqlTokenizer syntax = job.lastStatement().scopes.sql.syntax;
        boolean mayReadTables = false;
        for (Routine trigger : effects.triggers()) {
            ExpressionEffects code = ExpressionEffects.ofRoutine(job.planning().catalog(), syntax, trigger);
            mayReadTables |= !code.reads().isEmpty() || code.runsUnreadableCode();
        }
        return new FiredTriggers(mayReadTables);
    }
}
