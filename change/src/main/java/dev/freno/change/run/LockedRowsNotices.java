package dev.freno.change.run;

import dev.freno.change.checkpoint.PostponedRows;
import dev.freno.change.session.LockHolders;
import dev.freno.change.session.TransactionRunner;
import dev.freno.change.table.RowKey;
import dev.freno.change.table.TableKey;
import java.time.Duration;
import java.util.EnumMap;
import java.util.Locale;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Tells the user which locks delay a job, and which session holds them. Not thread-safe. */
final class LockedRowsNotices {
    private static final long INTERVAL_NANOS = Duration.ofSeconds(30).toNanos();

    /** Each kind of notice is printed at most once in {@link #INTERVAL_NANOS}. */
    private enum Kind {
        POSTPONED,
        ONLY_LOCKED_ROWS_LEFT,
        CANNOT_POSTPONE
    }

    private final TransactionRunner transactions;
    private final TableKey key;
    private final Consumer<String> notices;
    private final Map<Kind, Long> printedNanos = new EnumMap<>(Kind.class);

    /** The sentence about the holder from the latest notice, with a leading space; empty if there was none. */
    private String holder = "";

    private boolean isWaiting;

    LockedRowsNotices(TransactionRunner transactions, TableKey key, Consumer<String> notices) {
        this.transactions = transactions;
        this.key = key;
        this.notices = notices;
    }

    void onPostponed(PostponedRows all, RowKey latest) {
        print(Kind.POSTPONED, "The job leaves " + describe(all) + " for later.", latest);
    }

    void onLockTimeout() {
        isWaiting = true;
    }

    void onOnlyLockedRowsLeft(PostponedRows rows, RowKey tried) {
        print(Kind.ONLY_LOCKED_ROWS_LEFT, "All other rows are done. The job waits for " + describe(rows) + ".", tried);
    }

    void onCannotPostpone(String reason) {
        print(
                Kind.CANNOT_POSTPONE,
                "The job waits for a lock. It cannot go on with other rows, because " + reason + ".",
                null);
    }

    void onChunkCommitted() {
        isWaiting = false;
    }

    /** Returns what a run that stops now should report about locks; empty if no lock has delayed a remaining row. */
    String describeAtStop(PostponedRows rows) {
        if (!rows.isEmpty()) {
            return "The job has not changed " + describe(rows) + " yet." + holder;
        }
        return isWaiting ? "The job was waiting for a lock." + holder : "";
    }

    private String describe(PostponedRows rows) {
        int count = rows.keys().size();
        return String.format(
                Locale.ROOT,
                "%,d locked %s of %s",
                count,
                count == 1 ? "row" : "rows",
                key.table().replace("`", ""));
    }

    private void print(Kind kind, String sentence, @Nullable RowKey lockedRow) {
        Long last = printedNanos.get(kind);
        if ((last != null && System.nanoTime() - last < INTERVAL_NANOS) || !transactions.hasOpenConnection()) {
            return;
        }
        printedNanos.put(kind, System.nanoTime());
        String found = LockHolders.describe(transactions, key, lockedRow);
        holder = found.isEmpty() ? "" : " " + found;
        notices.accept(sentence + holder);
    }
}
