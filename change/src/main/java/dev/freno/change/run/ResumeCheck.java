package dev.freno.change.run;

import dev.freno.change.catalog.Catalog;
import dev.freno.change.catalog.TableId;
import dev.freno.change.checkpoint.Checkpoint;
import dev.freno.change.checkpoint.CheckpointStore;
import dev.freno.change.checkpoint.CheckpointStore.SavedCheckpoint;
import dev.freno.change.checkpoint.JobPosition;
import dev.freno.change.checkpoint.KeyListMetadata;
import dev.freno.change.chunk.TableReloadDetector;
import dev.freno.change.chunk.TableReloadDetector.Finding;
import dev.freno.change.chunk.find.KeyListChunker;
import dev.freno.change.plan.ChangePlan;
import dev.freno.change.sql.JobStoppedException;
import dev.freno.change.sql.Sql;
import dev.freno.change.table.ChunkRows;
import dev.freno.change.table.Dialect;
import dev.freno.change.table.RowKey;
import dev.freno.change.table.TableKey;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Decides whether a run resumes from a saved checkpoint, starts a new job, or must be refused. */
final class ResumeCheck {
    private static final int CLOCK_READINGS = 10;

    /**
     * A job that has read more rows than this resumes even if it has changed none. Otherwise a job with a short
     * {@code --run-time} might never reach the first matching row.
     */
    private static final long MAX_ROWS_TO_READ_AGAIN = 100_000;

    private ResumeCheck() {}

    /**
     * Where a run begins.
     *
     * @param checkpoint the checkpoint to resume, which may be that of a finished job; null to start a new job
     * @param warning explains that the table may have been reloaded; usually empty
     * @param refusalIfRowsAreMissed the error to report if a {@link MissedRowSearch} finds a row; empty if the job needs no
     *     such search
     */
    record Outcome(@Nullable Checkpoint checkpoint, String warning, String refusalIfRowsAreMissed) {
        static final Outcome NEW_JOB = new Outcome(null, "");

        Outcome(@Nullable Checkpoint checkpoint, String warning) {
            this(checkpoint, warning, "");
        }
    }

    /** What suggests that the table was reloaded, with the words for the user. */
    private record ReloadEvidence(Finding finding, String description) {
        static final ReloadEvidence NONE = new ReloadEvidence(Finding.SAME_TABLE, "");
    }

    /**
     * Compares the saved checkpoint with the job's plan and table.
     *
     * @throws JobStoppedException if resuming would skip rows, and starting over would change rows twice
     */
    static Outcome examineCheckpoint(
            Connection connection,
            Dialect dialect,
            ChangePlan plan,
            @Nullable TableReloadDetector detector,
            CheckpointStore store,
            @Nullable SavedCheckpoint saved,
            JobOptions options,
            Consumer<String> notices)
            throws SQLException {
        if (saved == null) {
            return Outcome.NEW_JOB;
        }
        Checkpoint checkpoint = addMissingTableRowCounts(saved.checkpoint(), plan);
        String problem;
        switch (checkpoint.state()) {
            case LISTING -> {
                return Outcome.NEW_JOB;
            }
            case FINISHED -> {
                return new Outcome(checkpoint, "");
            }
            case REPORTED -> {
                // The job is finished, and its result was printed. Start a new job only if the user started this
                // command after that. A command that was started earlier is a concurrent run of the same job.
                Long typedNanos = options.typedNanos();
                return typedNanos != null && startedAfterPreviousJobEnded(connection, dialect, checkpoint, typedNanos)
                        ? Outcome.NEW_JOB
                        : new Outcome(checkpoint, "");
            }
            case EXPIRED -> problem = "its key list has been removed, because no run touched it for a week";
            default -> problem = findPositionProblem(connection, dialect, plan, saved);
        }
        if (!problem.isEmpty()) {
            if (mayDiscardCheckpoint(connection, dialect, plan, checkpoint)) {
                return startAgain(saved, problem, notices);
            }
            throw new JobStoppedException(describeRefusal(connection, plan, saved, problem));
        }
        ReloadEvidence reload = detector == null || hasProvablyChangedNothing(connection, dialect, plan, checkpoint)
                ? ReloadEvidence.NONE
                : findReloadEvidence(connection, dialect, plan, detector, store, checkpoint);
        // A DELETE whose condition reads data that the job changes must list the matching keys first. Release 1.1
        // saved no such key list, so a job from that release restarts from the beginning.
        boolean needsList = !plan.reasonToCollectKeysFirst().isEmpty() && plan.isDelete() && checkpoint.list() == null;
        return switch (reload.finding()) {
            case SAME_TABLE ->
                needsList || shouldRestartFromFirstRow(connection, dialect, plan, checkpoint)
                        ? Outcome.NEW_JOB
                        : new Outcome(checkpoint, "");
            case POSSIBLY_RELOADED -> new Outcome(checkpoint, describePossibleReload(plan, reload.description()));
            case RELOADED -> {
                if (!plan.repeatSafety().givesSameResult()) {
                    throw new JobStoppedException(describeRefusal(connection, plan, saved, reload.description()));
                }
                yield startAgain(saved, reload.description(), notices);
            }
            // Resuming would skip the first rows of a new load, and starting again would overwrite newer values.
            case UNCLEAR ->
                resumeUnlessRowsAreMissed(connection, plan, options, saved, checkpoint, reload.description());
        };
    }

    private static Outcome resumeUnlessRowsAreMissed(
            Connection connection,
            ChangePlan plan,
            JobOptions options,
            SavedCheckpoint saved,
            Checkpoint checkpoint,
            String problem)
            throws SQLException {
        if (!wouldSkipRows(connection, plan, checkpoint)) {
            return new Outcome(checkpoint, "");
        }
        String refusal = describeRefusal(connection, plan, saved, problem);
        // A reload also undoes a script's earlier statements. If those made the rows match, none matches now.
        // And rows that the job has already incremented may have got keys after the checkpoint.
        if (options.followsOtherJob()
                || plan.repeatSafety().mayAccumulate()
                || !MissedRowSearch.isPossible(plan, checkpoint)) {
            throw new JobStoppedException(refusal);
        }
        return new Outcome(checkpoint, "", refusal);
    }

    /**
     * Returns whether a job whose position is unusable may start at the first row. Even {@code SET flag = 1} may not once
     * it has changed a row, because it would overwrite what the application has written since.
     */
    private static boolean mayDiscardCheckpoint(
            Connection connection, Dialect dialect, ChangePlan plan, Checkpoint checkpoint) throws SQLException {
        if (beganAsKeylessUpdate(plan, checkpoint)) {
            return true;
        }
        if (plan.repeatSafety().givesSameResult()) {
            return plan.isDelete() || hasProvablyChangedNothing(connection, dialect, plan, checkpoint);
        }
        return plan.repeatSafety().processesNoRowTwice() && checkpoint.state() == Checkpoint.State.EXPIRED;
    }

    /**
     * Returns whether an update began while its table had no key. Such a job can safely start again, because each of its runs
     * visits all matching rows anyway. It cannot continue without the key, because a plan for a table with a key has no
     * {@code DoneMark}, which keeps a keyless job from updating a row endlessly.
     */
    private static boolean beganAsKeylessUpdate(ChangePlan plan, Checkpoint checkpoint) {
        return checkpoint.keyColumns().equals(TableKey.NO_KEY) && plan.matching() != null && !plan.isDelete();
    }

    private static Outcome startAgain(SavedCheckpoint saved, String cause, Consumer<String> notices) {
        notices.accept(
                "The job that was stopped on " + saved.savedAt() + " starts again at the first row: " + cause + ".");
        return Outcome.NEW_JOB;
    }

    private static String describeRestartPrecaution(ChangePlan plan) {
        return plan.isDelete() || plan.repeatSafety().givesSameResult()
                ? ""
                : ". First undo this job's remaining changes, or the new job makes them a second time";
    }

    private static String describePossibleReload(ChangePlan plan, String evidence) {
        return "the job continues at its checkpoint, although " + evidence
                + ". That is right unless the table was emptied and loaded again. If it was, start at the first row:"
                + " give the job another name with --name" + describeRestartPrecaution(plan) + ".";
    }

    private static String describeRefusal(Connection connection, ChangePlan plan, SavedCheckpoint saved, String problem)
            throws SQLException {
        Checkpoint checkpoint = saved.checkpoint();
        String at = checkpoint.position().doneTo();
        String rest = at == null
                        || checkpoint.list() != null
                        || !checkpoint.postponed().isEmpty()
                        || checkpoint.keyColumns().equals(TableKey.NO_KEY)
                ? ""
                : ". To change only the other rows, add to the condition that (" + keyColumns(checkpoint, plan)
                        + ") is above (" + PositionFormatter.formatSavedKey(connection, plan, saved, RowKey.decode(at))
                        + ")";
        return "the job that was stopped on " + saved.savedAt() + " cannot resume: " + problem
                + ". Nothing was changed now. To start at the first row, give the job another name with --name"
                + describeRestartPrecaution(plan) + rest;
    }

    /**
     * Returns whether the command was started after the previous job's end was reported. The clocks of server and
     * client may differ, so ages are compared instead of timestamps. Network latency makes the command seem older than
     * it is, so the server's clock is read several times.
     */
    private static boolean startedAfterPreviousJobEnded(
            Connection connection, Dialect dialect, Checkpoint checkpoint, long typedNanos) throws SQLException {
        for (int i = 0; i < CLOCK_READINGS; i++) {
            long nowMicros = Long.parseLong(Sql.queryString(connection, "SELECT " + dialect.nowMicrosExpression()));
            long commandAge = System.nanoTime() - typedNanos;
            if (TimeUnit.MICROSECONDS.toNanos(nowMicros - checkpoint.reportedMicros()) > commandAge) {
                return true;
            }
        }
        return false;
    }

    private static String findPositionProblem(
            Connection connection, Dialect dialect, ChangePlan plan, SavedCheckpoint saved) throws SQLException {
        Checkpoint checkpoint = saved.checkpoint();
        String table = plan.key().table().replace("`", "");
        if (!hasPositionFor(connection, dialect, saved, plan)) {
            return "it was split into chunks of " + saved.table().replace("`", "") + ", and would now be split by "
                    + table;
        }
        if (checkpoint.list() != null && plan.matching() == null) {
            return "it has a key list, which is no longer possible for its statement";
        }
        if (!keyColumns(checkpoint, plan).equals(keyColumns(plan))) {
            return "the key of " + table + " is no longer " + checkpoint.keyColumns();
        }
        return "";
    }

    private static ReloadEvidence findReloadEvidence(
            Connection connection,
            Dialect dialect,
            ChangePlan plan,
            TableReloadDetector detector,
            CheckpointStore store,
            Checkpoint checkpoint)
            throws SQLException {
        String table = plan.key().table().replace("`", "");
        // Checkpoints of release 1.2 contain no sample of rows, only the table's OID and relfilenode.
        String identity = checkpoint.sample().identity();
        String now = dialect.tableStorageId(connection, plan.key().table());
        if (checkpoint.keyColumns().isEmpty() && !identity.isEmpty() && !now.isEmpty() && !identity.equals(now)) {
            return new ReloadEvidence(
                    plan.isDelete() ? Finding.RELOADED : Finding.UNCLEAR,
                    table + " was emptied or rewritten since then");
        }
        KeyListMetadata list = checkpoint.list();
        if (list != null
                && plan.isDelete()
                && !checkpoint.postponed().areLastRows()
                && detector.areUpcomingKeysMissing(
                        connection,
                        checkpoint.sample(),
                        KeyListChunker.readNextKeys(connection, store, list, checkpoint.position()))) {
            return new ReloadEvidence(
                    Finding.RELOADED,
                    "most of the rows that it had listed are gone from " + table
                            + ", which seems to have been emptied and loaded again");
        }
        Finding finding = detector.examineSample(connection, checkpoint.sample());
        String changedRows = "rows that it had processed in " + table + " have other values now, or are gone";
        String description =
                switch (finding) {
                    case SAME_TABLE -> "";
                    case POSSIBLY_RELOADED -> changedRows;
                    case RELOADED ->
                        "its changes are no longer in " + table + ", which seems to have been emptied and loaded again";
                    case UNCLEAR ->
                        changedRows + ". Either the table or a partition was emptied and loaded again,"
                                + " or your application has changed those rows";
                };
        return new ReloadEvidence(finding, description);
    }

    /** Returns false if no row is left before the checkpoint, as after a purge, so that resuming is right in any case. */
    private static boolean wouldSkipRows(Connection connection, ChangePlan plan, Checkpoint checkpoint)
            throws SQLException {
        String doneTo = checkpoint.position().doneTo();
        if (doneTo == null || checkpoint.list() != null) {
            return true;
        }
        Sql.Condition processed = plan.key().of("").chunkCondition(new ChunkRows.Range(null, RowKey.decode(doneTo)));
        return Sql.countRowsUpToLimit(connection, plan.key().table(), processed, 1) > 0;
    }

    /**
     * Returns whether the saved position has a meaning in the table that the plan splits. freno can choose another table of
     * a join in a later run. A delete that also visits the rows before its position only needs a key of the same type.
     */
    private static boolean hasPositionFor(
            Connection connection, Dialect dialect, SavedCheckpoint saved, ChangePlan plan) throws SQLException {
        if (saved.table().isEmpty() || saved.table().equals(plan.key().table())) {
            return true;
        }
        Catalog catalog = Catalog.of(connection, dialect);
        TableId earlier = catalog.resolve(saved.table());
        return earlier != null
                && (earlier.equals(catalog.resolve(plan.key().table()))
                        || (plan.canRestartFromFirstRow()
                                && saved.checkpoint().list() == null
                                && TableKey.of(connection, dialect, saved.table())
                                        .columns()
                                        .equals(plan.key().columns())));
    }

    /**
     * Returns whether a stopped job has changed no row yet, and should therefore start again at the first row. Its key
     * list can be days old, and without changed rows, a {@link TableReloadDetector} cannot notice a new load.
     */
    private static boolean shouldRestartFromFirstRow(
            Connection connection, Dialect dialect, ChangePlan plan, Checkpoint checkpoint) throws SQLException {
        boolean isWorthIt = checkpoint.list() != null
                || (!plan.canRestartFromFirstRow() && checkpoint.position().seen() <= MAX_ROWS_TO_READ_AGAIN);
        return isWorthIt && hasProvablyChangedNothing(connection, dialect, plan, checkpoint);
    }

    /**
     * Returns whether a stopped job is known to have written nothing. A row count of 0 shows that only for a plain
     * {@code DELETE} or {@code UPDATE} without triggers. The server also reports 0 for an {@code INSERT} whose trigger
     * routes the rows to another table, and it does not count the writes of a {@code WITH} query.
     */
    private static boolean hasProvablyChangedNothing(
            Connection connection, Dialect dialect, ChangePlan plan, Checkpoint checkpoint) throws SQLException {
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

    static String keyColumns(ChangePlan plan) {
        return plan.key().columnNamesForCheckpoint();
    }

    /**
     * Returns the plan with the key that the checkpoint's position refers to. A resumed job must keep using that key,
     * even if the table has gained a better key since.
     */
    static ChangePlan planWithKeyFromCheckpoint(Connection connection, ChangePlan plan, @Nullable SavedCheckpoint saved)
            throws SQLException {
        if (saved == null
                || saved.checkpoint().state() != Checkpoint.State.RUNNING
                || beganAsKeylessUpdate(plan, saved.checkpoint())) {
            return plan;
        }
        TableKey key = plan.key().findKeyWithColumns(connection, keyColumns(saved.checkpoint(), plan));
        return plan.withKey(key);
    }

    private static String keyColumns(Checkpoint checkpoint, ChangePlan plan) {
        return checkpoint.keyColumns().isEmpty() ? keyColumns(plan) : checkpoint.keyColumns();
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
