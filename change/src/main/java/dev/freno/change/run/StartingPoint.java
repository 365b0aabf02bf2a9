package dev.freno.change.run;

import dev.freno.change.checkpoint.Checkpoint;
import dev.freno.change.checkpoint.JobPosition;
import dev.freno.change.checkpoint.KeyListMetadata;
import dev.freno.change.checkpoint.PostponedRows;
import dev.freno.change.chunk.ChunkStrategy;
import dev.freno.change.chunk.find.Chunker;
import dev.freno.change.chunk.find.MatchingKeys;
import dev.freno.change.plan.ChangePlan;
import dev.freno.change.session.JobConnectionFactory.TransactionPurpose;
import dev.freno.change.session.TransactionRunner;
import java.sql.SQLException;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;

/**
 * The key list and the first checkpoint of one run of a job.
 *
 * @param list null if the job has no key list
 * @param listParts the parts of a new key list, which are yet to be written
 * @param earlier the checkpoint to resume; null for a new job
 */
record StartingPoint(
        String runId,
        @Nullable KeyListMetadata list,
        List<String> listParts,
        long listedRows,
        @Nullable Checkpoint earlier) {
    /** Searches for the keys of all matching rows if the job needs them. */
    static StartingPoint ofNewJob(TransactionRunner transactions, ChangePlan plan, ChunkStrategy strategy)
            throws SQLException {
        String runId = Long.toString(ThreadLocalRandom.current().nextLong(Long.MAX_VALUE), Character.MAX_RADIX);
        if (!strategy.mustCollectKeysFirst()) {
            strategy.testConditionOnSmallTable();
            return new StartingPoint(runId, null, List.of(), 0, null);
        }
        MatchingKeys search = MatchingKeys.read(
                transactions,
                plan,
                Objects.requireNonNull(plan.matching()),
                strategy.chunkSql().groupColumns());
        KeyListMetadata list =
                new KeyListMetadata("freno list " + runId, search.parts().size(), 0, 0, search.checksum());
        return new StartingPoint(runId, list, search.parts(), search.rows(), null);
    }

    static StartingPoint resuming(Checkpoint earlier) {
        return new StartingPoint(
                earlier.runId(), earlier.list(), List.of(), earlier.position().estimatedRows(), earlier);
    }

    Checkpoint findFirstCheckpoint(JobContext context, PreparedJob job, Chunker chunker) throws SQLException {
        if (earlier == null) {
            return buildCheckpoint(context, job, chunker.startPosition(), null, PostponedRows.NONE);
        }
        JobPosition stopped = earlier.position();
        if (stopped.finished()) {
            return earlier;
        }
        if (keepsRange(context, job.plan(), earlier)) {
            JobPosition position =
                    earlier.postponed().areLastRows() ? stopped : chunker.continuePosition(stopped, earlier.lapEnd());
            return buildCheckpoint(context, job, position, earlier.lapEnd(), earlier.postponed());
        }
        // A nightly job must reach the rows that were added since, even if one row stays locked for days.
        PostponedRows postponed = new PostponedRows(earlier.postponed().keys(), false);
        JobPosition position = earlier.isReopened() && stopped.doneTo() == null
                ? chunker.startPosition().withCountsOf(stopped)
                : chunker.resumePosition(stopped);
        String lapEnd = job.plan().canRestartFromFirstRow() ? position.doneTo() : null;
        return buildCheckpoint(context, job, position, lapEnd, postponed);
    }

    /** An increment always does, because the rows that were added since its start may already be in the new unit. */
    static boolean keepsRange(JobContext context, ChangePlan plan, Checkpoint earlier) {
        return earlier.list() != null
                || (!earlier.isReopened()
                        && (context.resumeState().keepsRange()
                                || plan.repeatSafety().mayAccumulate()));
    }

    private Checkpoint buildCheckpoint(
            JobContext context, PreparedJob job, JobPosition position, @Nullable String lapEnd, PostponedRows postponed)
            throws SQLException {
        TransactionRunner transactions = context.transactions();
        return transactions.runReadOnly(
                TransactionPurpose.CHANGE,
                connection -> new Checkpoint(
                                Checkpoint.State.RUNNING,
                                runId,
                                job.plan().key().columnNamesForCheckpoint(),
                                job.plan().key().describeSortOrder(),
                                position,
                                list,
                                lapEnd,
                                postponed,
                                job.plan().canRestartFromFirstRow(),
                                job.describeAccumulatingWrites(connection, context.options()),
                                transactions.dialect().readNowMicros(connection),
                                0)
                        .withProgress(position, list));
    }
}
