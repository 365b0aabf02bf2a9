package dev.freno.change.run;

import dev.freno.change.chunk.ChunkSize;
import dev.freno.change.plan.ChangePlan;
import dev.freno.change.session.JobConnectionFactory.TransactionPurpose;
import dev.freno.change.session.TransactionRunner;
import dev.freno.change.sql.SqlFailure;
import java.sql.SQLException;
import java.util.function.Consumer;

/** Tells the user about slow chunks, in a job and in a dry run, and names their likely cause once. Not thread-safe. */
public final class SlowChunkNotices {
    private static final String GENERAL_CAUSES =
            "Large values, an overloaded server, or dead rows that an old transaction keeps can cause that.";

    private final TransactionRunner transactions;
    private final Consumer<String> notices;
    private boolean hasExplained;

    public SlowChunkNotices(TransactionRunner transactions, Consumer<String> notices) {
        this.transactions = transactions;
        this.notices = notices;
    }

    /** Explains a statement timeout that fewer rows would not avoid. Must be called between transactions. */
    public void explainTimeout(ChunkSize size, ChangePlan plan) {
        explain(
                size.isSmallest()
                        ? "even the smallest chunk has hit the statement timeout."
                        : "a chunk has a fixed cost that is close to the statement timeout.",
                GENERAL_CAUSES,
                plan);
    }

    /** Reports a chunk that is repeated with fewer rows. */
    public void reportShrinking(SQLException timeout) {
        notices.accept("retrying a chunk: " + SqlFailure.of(timeout).message());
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
