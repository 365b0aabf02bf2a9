package dev.freno.change.guard;

import dev.freno.change.plan.ChangePlan;
import dev.freno.change.plan.planner.JobPlanner;
import dev.freno.change.table.Dialect;
import dev.freno.change.task.JobFlags;
import java.sql.Connection;
import java.sql.SQLException;

/**
 * A plan, together with the definitions that its tables had when it was made. Each chunk confirms those definitions, so the
 * plan may be made on another connection, and some time before the job starts.
 *
 * <p>For one run of one job. Not thread-safe.
 */
public final class GuardedPlan {
    final ChangePlan plan;
    final SchemaGuard schema;

    private GuardedPlan(ChangePlan plan, SchemaGuard schema) {
        this.plan = plan;
        this.schema = schema;
    }

    /**
     * Reads the definitions for a plan that has just been made.
     *
     * @param connection a connection in auto-commit mode
     * @param flags the flags with which the plan was made
     */
    public static GuardedPlan of(Connection connection, ChangePlan plan, JobFlags flags) throws SQLException {
        Dialect dialect = Dialect.of(connection);
        SchemaGuard schema = new SchemaGuard(connection, dialect, plan);
        // The guard cannot notice a migration that ended just before its creation. A move would then lose data.
        return new GuardedPlan(
                plan.copying().movesRows() ? JobPlanner.plan(connection, dialect, plan.job(), flags) : plan, schema);
    }
}
