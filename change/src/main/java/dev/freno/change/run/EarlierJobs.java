package dev.freno.change.run;

import dev.freno.change.session.TransactionRunner;
import java.sql.SQLException;
import java.util.List;

/** The finished jobs of the same command, whose results a later job relies on. Not thread-safe. */
public final class EarlierJobs {
    /** A further fact of the command that a job relies on. */
    public interface Precondition {
        /** Throws an exception if the job must not continue. */
        void confirm(TransactionRunner transactions) throws SQLException;
    }

    private Precondition precondition = transactions -> {};
    private List<FinishedJob> jobs = List.of();
    private boolean haveChangedRows;

    /** Sets the list, to which the caller adds the current job when it has finished, too. */
    public void follow(List<FinishedJob> finishedJobs, boolean haveChangedRowsInThisRun) {
        jobs = finishedJobs;
        haveChangedRows = haveChangedRowsInThisRun;
    }

    /** Sets what {@link #confirm} checks besides the earlier jobs. */
    public void require(Precondition other) {
        precondition = other;
    }

    boolean haveChangedRows() {
        return haveChangedRows;
    }

    List<String> runIds() {
        return jobs.stream().map(FinishedJob::runId).toList();
    }

    /**
     * Confirms that the server still has the results of the earlier jobs. The last of them is enough while the connection
     * lasts, because a replica applies the transactions in their order.
     */
    public void confirm(TransactionRunner transactions, boolean hasReconnected) throws SQLException {
        int first = hasReconnected ? 0 : Math.max(0, jobs.size() - 1);
        for (FinishedJob job : jobs.subList(first, jobs.size())) {
            job.confirm(transactions);
        }
        precondition.confirm(transactions);
    }
}
