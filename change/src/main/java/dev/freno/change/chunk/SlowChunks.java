package dev.freno.change.chunk;

import dev.freno.change.chunk.write.RepeatChunkException;
import dev.freno.change.plan.ChangePlan;
import dev.freno.change.session.JobConnectionFactory.TransactionPurpose;
import dev.freno.change.session.TransactionRunner;
import dev.freno.change.sql.SqlFailure;
import java.sql.SQLException;
import java.time.Duration;
import java.util.function.Consumer;

/**
 * Handles the chunks that take too long, in a job and in a dry run. After a statement timeout, the chunk is repeated with
 * fewer rows. Only a timeout that fewer rows would not avoid reaches the caller, which may then allow more time. If even
 * tiny chunks are slow, the user is told the likely cause, once.
 *
 * <p>Not thread-safe.
 */
public final class SlowChunks {
    private static final String GENERAL_CAUSES =
            "Large values, an overloaded server, or dead rows that an old transaction" + " keeps can cause that.";

    private final TransactionRunner transactions;
    private final Consumer<String> notices;
    private boolean hasExplained;

    public SlowChunks(TransactionRunner transactions, Consumer<String> notices) {
        this.transactions = transactions;
        this.notices = notices;
    }

    /** Returns the exception to throw for a chunk that has failed: a {@link RepeatChunkException} if it can shrink. */
    public SQLException onFailure(SQLException failed, Duration time, ChunkSize size, ChangePlan plan) {
        SqlFailure failure = SqlFailure.of(failed);
        if (failure.kind() != SqlFailure.Kind.SLOW || transactions.isCommitInDoubt()) {
            return failed;
        }
        if (size.shrinkAfterTimeout(time)) {
            notices.accept("retrying a chunk: " + failure.message());
            return new RepeatChunkException("the chunk has hit the statement timeout", failed);
        }
        transactions.rollBackOrDisconnect();
        explain(
                size.isSmallest()
                        ? "even the smallest chunk has hit the statement timeout."
                        : "a chunk has a fixed cost that is close to the statement timeout.",
                GENERAL_CAUSES,
                plan);
        return failed;
    }

    /** Must be called between transactions, after the size has been adapted to a chunk. */
    public void onSuccess(ChunkSize size, ChangePlan plan) {
        if (size.areTinyChunksSlow()) {
            explain("even chunks of a few rows are slow.", "", plan);
        }
    }

    private void explain(String symptom, String fallback, ChangePlan plan) {
        if (hasExplained || !transactions.hasOpenConnection()) {
            return;
        }
        hasExplained = true;
        try {
            String cause = transactions.runReadOnly(
                    TransactionPurpose.CHANGE,
                    connection -> SlowChunkCauses.describe(connection, transactions.dialect(), plan));
            if (!cause.isEmpty() || !fallback.isEmpty()) {
                notices.accept("Warning: " + symptom + " " + (cause.isEmpty() ? fallback : cause));
            }
        } catch (SQLException unreadable) {
            // The job can continue without the explanation.
            transactions.rollBackOrDisconnect();
        }
    }
}
