package dev.freno.change.run;

import dev.freno.change.checkpoint.CheckpointStore.SavedCheckpoint;
import dev.freno.change.checkpoint.TableCheckpointStore;
import dev.freno.change.plan.RepeatSafety;
import dev.freno.change.session.JobConnectionFactory;
import dev.freno.change.session.JobConnectionFactory.TransactionPurpose;
import dev.freno.change.session.TransactionRunner;
import dev.freno.change.sql.JobStoppedException;
import dev.freno.change.sql.SqlFailure;
import java.sql.SQLException;
import org.jspecify.annotations.Nullable;

/**
 * A finished job of a script. Its checkpoint is read and written on the connection of a later job.
 *
 * @param sessions opens connections with the job's own settings, in case the later job's role may not use the checkpoint
 * @param store null if the job has no checkpoint
 */
public record FinishedJob(
        JobConnectionFactory sessions,
        @Nullable TableCheckpointStore store,
        String runId,
        String serverIdentity,
        RepeatSafety repeatSafety,
        boolean isDelete) {
    /**
     * Confirms that the server has the end of this job. A replica that was promoted may lack it.
     *
     * @throws JobStoppedException if the script must not continue
     */
    void confirm(TransactionRunner transactions) throws SQLException {
        TableCheckpointStore table = store;
        boolean isIntact;
        if (table == null) {
            transactions.connection().setAutoCommit(true);
            isIntact = serverIdentity.equals(transactions.dialect().serverIdentity(transactions.connection()));
        } else {
            SavedCheckpoint saved = runWithPrivileges(
                    transactions, runner -> runner.runReadOnly(TransactionPurpose.CHANGE, table::read));
            isIntact = saved != null
                    && saved.checkpoint().runId().equals(runId)
                    && saved.checkpoint().position().finished();
        }
        if (!isIntact) {
            throw new JobStoppedException(
                    "after a failover, the server may lack the last changes of a job that had finished, so freno stops here. Run the same command again");
        }
    }

    /** Marks the checkpoint as reported to the user, so that the same command starts a new job next time. */
    public void markResultShownToUser(TransactionRunner transactions) throws SQLException {
        TableCheckpointStore table = store;
        if (table != null) {
            runWithPrivileges(transactions, runner -> runner.runAndCommit(false, table::markResultShownToUser));
        }
    }

    private interface Transaction<T extends @Nullable Object> {
        T run(TransactionRunner transactions) throws SQLException;
    }

    private <T extends @Nullable Object> T runWithPrivileges(TransactionRunner shared, Transaction<T> transaction)
            throws SQLException {
        try {
            return transaction.run(shared);
        } catch (SQLException denied) {
            if (SqlFailure.of(denied).kind() != SqlFailure.Kind.FINAL) {
                throw denied;
            }
            shared.rollback();
        }
        TransactionRunner own = new TransactionRunner(sessions);
        try {
            own.connect();
            return transaction.run(own);
        } finally {
            own.disconnect();
        }
    }
}
