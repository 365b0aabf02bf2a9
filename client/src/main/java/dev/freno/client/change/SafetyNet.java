package dev.freno.client.change;

import dev.freno.client.change.ChangeJob.Count;
import dev.freno.client.change.plan.ChangePlan;
import dev.freno.client.change.sql.Sessions;
import dev.freno.client.change.sql.SqlFailure;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLTransientException;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/** Stops a job that would change more rows than match, whatever the reason is. Thread-safe. */
final class SafetyNet {
    private final Sessions sessions;

    /** How many rows this run has changed, with those that it is about to commit. */
    private final AtomicLong changed = new AtomicLong();

    private volatile @Nullable Count expected;

    SafetyNet(Sessions sessions) {
        this.sessions = sessions;
    }

    /** So many more rows are about to be changed for good; fewer than none if that has failed. */
    void changed(int rows) {
        changed.addAndGet(rows);
    }

    @Nullable Count count(ChangePlan work) throws SQLException {
        ChangePlan.Matching matching = work.matching();
        if (matching == null) {
            return null;
        }
        long before = changed.get();
        try (Connection counting = sessions.open()) {
            counting.setAutoCommit(false);
            sessions.begin(counting, Sessions.Purpose.COUNT);
            try (PreparedStatement statement = counting.prepareStatement("SELECT COUNT(*), COUNT(CASE WHEN ("
                            + matching.where() + ") THEN 1 END) FROM " + matching.from());
                    ResultSet row = statement.executeQuery()) {
                row.next();
                return new Count(row.getLong(1), row.getLong(2), before);
            } finally {
                counting.rollback();
            }
        }
    }

    void expect(ChangePlan work, Count count) {
        // Some may have been changed while the database counted.
        long now = changed.get();
        expected = new Count(count.all() - gone(work, now - count.changed()), count.matching(), now);
    }

    private static long gone(ChangePlan work, long rows) {
        return work.isRepeatable() ? rows : 0;
    }

    /**
     * Looks at a chunk before it is committed. If it is too much, the rows are counted again, since others may have
     * added some.
     *
     * @throws IllegalStateException if they have not
     * @throws SQLTransientException if they have: then the chunk was rolled back, and has to be done again
     */
    void check(Connection connection, ChangePlan work, int more) throws SQLException {
        Count count = expected;
        long before = changed.get();
        // If rows begin to match because time passes, no number is too high.
        if (count == null || work.ages() || before + more <= count.changed() + count.matching()) {
            return;
        }
        connection.rollback();
        Count now = count(work);
        long added = now == null ? 0 : Math.max(0, now.all() + gone(work, before - count.changed()) - count.all());
        long most = count.changed() + count.matching() + added;
        if (before + more > most) {
            throw new IllegalStateException("stopped before more rows were changed than the " + most
                    + " that match. Others may have changed rows so that they match, or the condition depends on what the job"
                    + " changes. Look at some rows; the same command counts again, and continues");
        }
        expected = new Count(count.all() + added, count.matching() + added, count.changed());
        throw new SQLTransientException("rows have been added since they were counted", SqlFailure.CHANGED);
    }
}
