package dev.freno.change.run;

import dev.freno.change.catalog.Catalog;
import dev.freno.change.catalog.TableId;
import dev.freno.change.checkpoint.Checkpoint;
import dev.freno.change.checkpoint.Checkpoint.State;
import dev.freno.change.checkpoint.CheckpointStore.SavedCheckpoint;
import dev.freno.change.checkpoint.JobPosition;
import dev.freno.change.plan.ChangePlan;
import dev.freno.change.resume.RestartComparison;
import dev.freno.change.table.Dialect;
import dev.freno.change.table.RowKey;
import dev.freno.change.table.TableKey;
import dev.freno.change.task.ResumeMode;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The rule for resuming: a stopped job continues by itself only if continuing and starting again would give the same tables.
 * Otherwise the user must choose. The package {@link dev.freno.change.resume} has the queries that compare the two.
 */
final class ResumeCheck {
    private static final int CLOCK_READINGS = 10;

    /**
     * A job that has read more rows than this resumes even if it has changed none. Otherwise a job with a short
     * {@code --run-time} might never reach the first matching row.
     */
    private static final long MAX_ROWS_TO_READ_AGAIN = 100_000;

    /** What a run does with a checkpoint. */
    enum Decision {
        START,
        CONTINUE,
        /** A delete visits all rows. Its checkpoint only says where to begin. */
        VISIT_ALL_ROWS,
        /** The decision depends on a {@link dev.freno.change.resume.RestartComparison}. */
        COMPARE
    }

    private final Connection connection;
    private final Dialect dialect;
    private final JobContext context;
    private final ChangePlan plan;
    private final SavedCheckpoint saved;
    private final Checkpoint checkpoint;

    ResumeCheck(Connection connection, JobContext context, ChangePlan plan, SavedCheckpoint saved) {
        this.connection = connection;
        this.dialect = context.transactions().dialect();
        this.context = context;
        this.plan = plan;
        this.saved = saved;
        this.checkpoint = addMissingTableRowCounts(saved.checkpoint(), plan);
    }

    /**
     * Decides by the checkpoint and the plan, without reading the job's rows.
     *
     * @throws ResumeQuestion if only the user can decide
     * @throws JobStoppedException if the checkpoint is unusable, and starting again could change rows twice
     */
    Decision decide(ResumeMode requested) throws SQLException {
        if (checkpoint.state() == State.LISTING) {
            return Decision.START;
        }
        if (checkpoint.state() == State.REPORTED) {
            // A command that was started before the report is a concurrent run of the same job.
            return wasStartedAfterReport() ? Decision.START : Decision.CONTINUE;
        }
        if (wasOpenedAfterCommandStart()) {
            context.resumeState().joinOtherRun();
        }
        ResumeMode mode = context.resumeState().isShared() ? ResumeMode.RESUME : requested;
        if (mode == ResumeMode.RESTART) {
            return Decision.START;
        }
        if (checkpoint.state() == State.FINISHED) {
            return mode == ResumeMode.RESUME ? Decision.CONTINUE : decideWithoutOption();
        }
        String problem = findPositionProblem();
        if (!problem.isEmpty()) {
            if (!mayDiscardCheckpoint(mode)) {
                throw new ResumeMessages(connection, plan, saved)
                        .explainUnusableCheckpoint(problem, !hasKeyOfOtherType(), context.options());
            }
            context.notices()
                    .accept("The job that was stopped on " + saved.savedAt() + " starts again at the first row: "
                            + problem + ".");
            return Decision.START;
        }
        if (isWorthStartingAgain() && hasProvablyChangedNothing()) {
            return Decision.START;
        }
        return mode == ResumeMode.RESUME ? Decision.CONTINUE : decideWithoutOption();
    }

    private Decision decideWithoutOption() throws SQLException {
        ResumeState state = context.resumeState();
        if (plan.canRestartFromFirstRow() && !state.mayHaveGainedRows()) {
            return checkpoint.list() == null ? Decision.VISIT_ALL_ROWS : Decision.START;
        }
        boolean isFinished = checkpoint.state() == State.FINISHED;
        boolean visitsAllRows = (!plan.key().isUnique() && plan.matching() != null)
                || (checkpoint.position().doneTo() == null && checkpoint.list() == null);
        if (visitsAllRows && !isFinished) {
            return Decision.CONTINUE;
        }
        if (plan.repeatSafety().mayAccumulate() && !hasProvablyChangedNothing()) {
            throw new ResumeMessages(connection, plan, saved).askAboutIncrement();
        }
        boolean isStillExamined = state.wasExaminedByScript(saved.checkpoint())
                && !context.earlierJobs().haveChangedRows();
        return isStillExamined ? Decision.CONTINUE : Decision.COMPARE;
    }

    /** Decides what follows a comparison that has not found the same rows. */
    Decision decideAfter(RestartComparison.Result difference) throws SQLException {
        // What the script's earlier jobs have made match in this run, the plain script would change, too.
        if (context.resumeState().wasExaminedByScript(saved.checkpoint())
                || (checkpoint.state() == State.RUNNING && hasProvablyChangedNothing())) {
            return Decision.START;
        }
        throw new ResumeMessages(connection, plan, saved).askAbout(difference);
    }

    /** Returns the checkpoint at which the job begins; null for a new job. */
    @Nullable Checkpoint checkpointFor(Decision decision) {
        return switch (decision) {
            case START -> null;
            case VISIT_ALL_ROWS -> checkpoint.position().finished() ? checkpoint.reopened() : checkpoint;
            case CONTINUE, COMPARE -> checkpoint;
        };
    }

    /**
     * Returns whether a job whose position is unusable may start at the first row. Even {@code SET flag = 1} may not once
     * it has changed a row, because it would overwrite what the application has written since.
     */
    private boolean mayDiscardCheckpoint(ResumeMode mode) throws SQLException {
        boolean hasLostKeyList = checkpoint.state() == State.EXPIRED || lacksKeyList();
        return plan.canRestartFromFirstRow()
                || beganAsKeylessUpdate(plan, checkpoint)
                || hasProvablyChangedNothing()
                || (mode == ResumeMode.RESUME
                        && hasLostKeyList
                        && plan.isDelete()
                        && plan.repeatSafety().processesNoRowTwice());
    }

    /** Release 1.1 saved no key list for a delete whose condition reads what the job changes. */
    private boolean lacksKeyList() {
        return !plan.reasonToCollectKeysFirst().isEmpty() && plan.isDelete() && checkpoint.list() == null;
    }

    /**
     * Returns whether an update began while its table had no key. Such a job can safely start again, because each of its runs
     * visits all matching rows anyway. It cannot continue without the key, because a plan for a table with a key has no
     * {@code DoneMark}, which keeps a keyless job from updating a row endlessly.
     */
    private static boolean beganAsKeylessUpdate(ChangePlan plan, Checkpoint checkpoint) {
        return checkpoint.keyColumns().equals(TableKey.NO_KEY) && plan.matching() != null && !plan.isDelete();
    }

    /**
     * Returns whether the command was started after the previous job's end was reported. The clocks of server and
     * client may differ, so ages are compared instead of timestamps. Network latency makes the command seem older than
     * it is, so the server's clock is read several times.
     */
    private boolean wasStartedAfterReport() throws SQLException {
        Long typedNanos = context.options().typedNanos();
        for (int i = 0; typedNanos != null && i < CLOCK_READINGS; i++) {
            long nowMicros = dialect.readNowMicros(connection);
            long commandAge = System.nanoTime() - typedNanos;
            if (TimeUnit.MICROSECONDS.toNanos(nowMicros - checkpoint.reportedMicros()) > commandAge) {
                return true;
            }
        }
        return false;
    }

    /** Returns whether a run has begun or resumed the job since this command was started. That run is no stopped one. */
    private boolean wasOpenedAfterCommandStart() throws SQLException {
        Long typedNanos = context.options().typedNanos();
        if (typedNanos == null) {
            return false;
        }
        // Measured before the query, so that latency cannot make a stopped run look like a concurrent one.
        long commandAgeMicros = TimeUnit.NANOSECONDS.toMicros(System.nanoTime() - typedNanos);
        long runAgeMicros = dialect.readNowMicros(connection) - checkpoint.openedMicros();
        return runAgeMicros >= 0 && runAgeMicros < commandAgeMicros;
    }

    private String findPositionProblem() throws SQLException {
        String table = plan.key().table().replace("`", "");
        if (checkpoint.state() == State.EXPIRED) {
            return "its key list has been removed, because no run touched it for a week";
        }
        if (!hasPositionInPlannedTable()) {
            return "it was split into chunks of " + saved.table().replace("`", "") + ", and would now be split by "
                    + table;
        }
        if (checkpoint.list() != null && plan.matching() == null) {
            return "it has a key list, which is no longer possible for its statement";
        }
        if (!keyColumns(checkpoint, plan).equals(plan.key().columnNamesForCheckpoint())) {
            return "the key of " + table + " is no longer " + checkpoint.keyColumns();
        }
        if (hasKeyOfOtherType()) {
            return "the key of " + table + (checkpoint.keyOrder().isEmpty() ? " seems to have" : " has")
                    + " another type or collation now";
        }
        return lacksKeyList() ? "it has no key list, which its statement needs" : "";
    }

    private boolean hasKeyOfOtherType() throws SQLException {
        String doneTo = checkpoint.position().doneTo();
        return doneTo != null
                && checkpoint.list() == null
                && plan.key().isUnique()
                && hasPositionInPlannedTable()
                && keyColumns(checkpoint, plan).equals(plan.key().columnNamesForCheckpoint())
                && (hasKeyOfOtherOrder(connection, saved, plan)
                        || !plan.key().isComparableWith(connection, RowKey.decode(doneTo)));
    }

    /** Returns whether the key columns of a checkpoint without a key list are known to be sorted differently now. */
    static boolean hasKeyOfOtherOrder(Connection connection, SavedCheckpoint saved, ChangePlan plan)
            throws SQLException {
        Checkpoint checkpoint = saved.checkpoint();
        if (!keyColumns(checkpoint, plan).equals(plan.key().columnNamesForCheckpoint())) {
            return false;
        }
        if (!checkpoint.keyOrder().isEmpty()) {
            return !checkpoint.keyOrder().equals(plan.key().describeSortOrder());
        }
        Catalog catalog = Catalog.of(connection, plan.key().dialect());
        boolean isSameTable = saved.table().isEmpty()
                || catalog.resolveExisting(plan.key().table()).equals(catalog.resolve(saved.table()));
        return isSameTable
                && plan.key().isUnique()
                && new FormerKeyOrder(connection, plan.key()).contradicts(checkpoint.position());
    }

    /**
     * Returns whether the saved position has a meaning in the table that the plan splits. freno can choose another table of
     * a join in a later run. A delete that also visits the rows before its position only needs a key of the same type.
     */
    private boolean hasPositionInPlannedTable() throws SQLException {
        if (saved.table().isEmpty() || saved.table().equals(plan.key().table())) {
            return true;
        }
        Catalog catalog = Catalog.of(connection, dialect);
        TableId earlier = catalog.resolve(saved.table());
        return earlier != null
                && (earlier.equals(catalog.resolve(plan.key().table()))
                        || (plan.canRestartFromFirstRow()
                                && checkpoint.list() == null
                                && TableKey.of(connection, dialect, saved.table())
                                        .columns()
                                        .equals(plan.key().columns())));
    }

    /** A key list can be days old, and a few rows are read again as quickly as they are compared. */
    private boolean isWorthStartingAgain() {
        return !context.resumeState().isShared()
                && (checkpoint.list() != null
                        || (!plan.canRestartFromFirstRow()
                                && checkpoint.position().seen() <= MAX_ROWS_TO_READ_AGAIN));
    }

    /**
     * Returns whether a stopped job is known to have written nothing. A row count of 0 shows that only for a plain
     * {@code DELETE} or {@code UPDATE} without triggers. The server also reports 0 for an {@code INSERT} whose trigger
     * routes the rows to another table, and it does not count the writes of a {@code WITH} query.
     */
    private boolean hasProvablyChangedNothing() throws SQLException {
        JobPosition position = checkpoint.position();
        if (position.chunks() == 0 && position.seen() == 0) {
            return true;
        }
        ChangePlan.ChangeWithWhereClause matching = plan.matching();
        if (matching == null || position.tables().stream().anyMatch(count -> count.rows() > 0)) {
            return false;
        }
        Catalog.TriggerEvent event = matching.deletesRows() ? Catalog.TriggerEvent.DELETE : Catalog.TriggerEvent.UPDATE;
        return Catalog.of(connection, dialect)
                .triggers(plan.key().table(), event)
                .isEmpty();
    }

    /**
     * Returns the plan with the key that the checkpoint's position refers to. A resumed job must keep using that key,
     * even if the table has gained a better key since.
     */
    static ChangePlan planWithKeyFromCheckpoint(Connection connection, ChangePlan plan, @Nullable SavedCheckpoint saved)
            throws SQLException {
        if (saved == null
                || saved.checkpoint().state() != State.RUNNING
                || beganAsKeylessUpdate(plan, saved.checkpoint())) {
            return plan;
        }
        TableKey key = plan.key().findKeyWithColumns(connection, keyColumns(saved.checkpoint(), plan));
        return plan.withKey(key);
    }

    static String keyColumns(Checkpoint checkpoint, ChangePlan plan) {
        return checkpoint.keyColumns().isEmpty() ? plan.key().columnNamesForCheckpoint() : checkpoint.keyColumns();
    }

    /** Adds per-table row counts to a checkpoint of release 1.1 or 1.2, which counted only the first statement. */
    private static Checkpoint addMissingTableRowCounts(Checkpoint checkpoint, ChangePlan plan) {
        JobPosition position = checkpoint.position();
        return position.tables().isEmpty()
                ? checkpoint.withTableCounts(
                        List.of(plan.initialTableRowCounts().get(0).withRowCount(position.changed())))
                : checkpoint;
    }
}
