package dev.freno.change.guard;

import dev.freno.change.family.CascadeReport;
import dev.freno.change.plan.ChangePlan;
import dev.freno.change.plan.ChangePlan.ChangeWithWhereClause;
import dev.freno.change.plan.JobKind;
import dev.freno.change.plan.planner.JobPlanner;
import dev.freno.change.session.TransactionRunner;
import dev.freno.change.sql.JobStoppedException;
import dev.freno.change.sql.RefusedException;
import dev.freno.change.table.Dialect;
import dev.freno.change.task.ChangeTask;
import dev.freno.change.task.JobFlags;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;

/**
 * The plan that a run of a job follows, with the guard for the definitions of its tables.
 *
 * @param canRollBack whether all tables that the job changes are transactional
 */
public record PlannedJob(ChangePlan plan, SchemaGuard schema, boolean canRollBack) {
    /** Plans a job, and then calls {@link #adopt}. */
    public static PlannedJob create(
            TransactionRunner transactions, ChangeTask task, JobFlags flags, Consumer<String> notices)
            throws SQLException {
        Connection connection = transactions.connection();
        connection.setAutoCommit(true);
        ChangePlan plan = JobPlanner.plan(connection, transactions.dialect(), task, flags);
        return adopt(transactions, GuardedPlan.of(connection, plan, flags), notices);
    }

    /** Takes a plan for a run of its job, and warns of cascades and of tables that cannot roll back. */
    public static PlannedJob adopt(TransactionRunner transactions, GuardedPlan guarded, Consumer<String> notices)
            throws SQLException {
        Connection connection = transactions.connection();
        Dialect dialect = transactions.dialect();
        connection.setAutoCommit(true);
        ChangePlan plan = guarded.plan;
        boolean canRollBack = true;
        for (String table : plan.tables()) {
            String engine = dialect.findNonTransactionalEngine(connection, table);
            if (engine != null) {
                canRollBack = false;
                notices.accept(table.replace("`", "") + " has the engine " + engine
                        + ", which cannot roll back. If a chunk fails halfway, it changes some rows twice.");
            }
        }
        List<String> cascades = describeCascades(transactions, plan);
        cascades.forEach(notices);
        if (!cascades.isEmpty() && plan.copying().keepsOnlyTombstonesOrSums()) {
            notices.accept("The job keeps only a few columns or sums of "
                    + plan.key().table().replace("`", "")
                    + ", so it is not a move: rows that a foreign key deletes get no copy.");
        }
        plan.triggers().notes().forEach(notices);
        return new PlannedJob(plan, guarded.schema, canRollBack);
    }

    private static List<String> describeCascades(TransactionRunner transactions, ChangePlan plan) throws SQLException {
        String table = plan.key().table();
        if (plan.kind() instanceof JobKind.WithCondition job) {
            ChangeWithWhereClause rows = job.rows();
            return plan.copying().movesRows() || !rows.hasChildren()
                    ? List.of()
                    : new CascadeReport(transactions, table, job instanceof JobKind.ChildrenFirstDelete)
                            .describeCascades(new CascadeReport.ParentRows(rows.from(), rows.alias(), rows.where()));
        }
        // The main statement of WITH gone AS (DELETE …) INSERT … writes to another table.
        boolean deletesInWithQuery = plan.copying().keepsOnlyTombstonesOrSums()
                && plan.job().changes().size() == 1;
        return deletesInWithQuery
                        || (plan.isDelete()
                                && plan.changesOnlyRowsInChunk(plan.statements().size() - 1))
                ? new CascadeReport(transactions, table, false).describeCascades(null)
                : List.of();
    }

    public PlannedJob withPlan(ChangePlan other) {
        return new PlannedJob(other, schema, canRollBack);
    }

    /** Returns this job with {@link ChangePlan#planWithKeyList}, if its plan has one. */
    public PlannedJob withKeyList() {
        return withPlan(Objects.requireNonNullElse(plan.planWithKeyList(), plan));
    }

    /**
     * Plans the job again after a migration, so that its next chunk can continue at the same position.
     *
     * @throws JobStoppedException if the job is no longer possible, or would now have to find its rows in another way
     */
    public PlannedJob planAgain(TransactionRunner transactions, JobFlags flags, Consumer<String> notices)
            throws SQLException {
        String changed = "the columns, triggers or foreign keys of "
                + plan.key().table().replace("`", "") + " or of another table of the job have changed";
        String stopped = changed + ", so freno has rolled back the last chunk, and cannot continue: ";
        PlannedJob next;
        try {
            next = create(transactions, plan.job(), flags, notices);
        } catch (RefusedException refusal) {
            throw new JobStoppedException(stopped + refusal.getMessage(), refusal);
        }
        List<String> uncopied = next.schema.findUncopiedNewColumns(schema, next.plan);
        if (!uncopied.isEmpty()) {
            throw new JobStoppedException(stopped + "the move does not copy the new column "
                    + String.join(", ", uncopied).replace("`", "")
                    + ". The same command moves the remaining rows with the columns that it names");
        }
        String keyColumns = plan.key().columnNamesForCheckpoint();
        ChangePlan after = next.plan.withKey(next.plan.key().findKeyWithColumns(transactions.connection(), keyColumns));
        if (!plan.reasonToCollectKeysFirst().isEmpty() && after.planWithKeyList() != null) {
            after = after.planWithKeyList();
        }
        if (!after.key().columnNamesForCheckpoint().equals(keyColumns)
                || (plan.reasonToCollectKeysFirst().isEmpty()
                        && !after.reasonToCollectKeysFirst().isEmpty())) {
            throw new JobStoppedException(
                    stopped + "the job now needs another key, or a key list. Run the same command again");
        }
        if (!after.key().describeSortOrder().equals(plan.key().describeSortOrder())) {
            throw new JobStoppedException(
                    stopped + "the key has another type or collation now. Run the same command again");
        }
        notices.accept("Planned the job again, because " + changed + ".");
        return next.withPlan(after);
    }
}
