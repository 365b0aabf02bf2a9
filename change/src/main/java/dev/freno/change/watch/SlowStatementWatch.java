package dev.freno.change.watch;

import dev.freno.change.session.DatabaseSession;
import dev.freno.change.session.JobConnectionFactory.TransactionPurpose;
import dev.freno.change.session.JobSessions;
import dev.freno.change.session.OpenTransaction;
import java.sql.SQLException;
import java.time.Duration;
import java.util.function.Consumer;

/**
 * Enforces the statement timeout where the server does not, and reports a commit that waits for a synchronous standby,
 * which would look like a hanging job.
 */
final class SlowStatementWatch implements Watcher.Duty {
    private static final Duration INTERVAL = Duration.ofSeconds(5);

    /** A transaction of this age may be waiting for a standby. */
    private static final Duration LONG_COMMIT = Duration.ofSeconds(5);

    private final JobSessions sessions;
    private final Consumer<String> warnings;
    private long checkedNanos;
    private String lastCommitWait = "";

    SlowStatementWatch(JobSessions sessions, Consumer<String> warnings, long nowNanos) {
        this.sessions = sessions;
        this.warnings = warnings;
        this.checkedNanos = nowNanos;
    }

    @Override
    public void run(SideConnection side, long nowNanos) throws SQLException {
        if (nowNanos - checkedNanos < INTERVAL.toNanos()) {
            return;
        }
        checkedNanos = nowNanos;
        for (OpenTransaction transaction : sessions.findOpenTransactions()) {
            DatabaseSession session = transaction.session();
            if (session.isOverdue(nowNanos)) {
                session.cancelIfOverdue(side.get(), nowNanos);
            } else if (mayWaitForStandby(transaction, nowNanos)) {
                String wait = sessions.kind().describeWaitingCommit(side.get());
                if (!wait.isEmpty() && !wait.equals(lastCommitWait)) {
                    warnings.accept(wait);
                }
                lastCommitWait = wait;
            }
        }
    }

    /** A long count is no symptom: the job commits chunks beside it, and each commit waits briefly for a healthy standby. */
    private static boolean mayWaitForStandby(OpenTransaction transaction, long nowNanos) {
        return transaction.purpose() != TransactionPurpose.COUNT
                && transaction.isOlderThan(LONG_COMMIT, nowNanos)
                && transaction.session().canBeCancelled();
    }
}
