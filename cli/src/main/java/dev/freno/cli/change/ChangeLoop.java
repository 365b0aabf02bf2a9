package dev.freno.cli.change;

import dev.freno.client.Freno;
import dev.freno.client.Throttler;
import dev.freno.client.change.ChangeJob;
import dev.freno.client.change.MatchCount;
import dev.freno.client.change.RetryPolicy;
import dev.freno.client.change.Step;
import dev.freno.client.change.sql.SqlFailure;
import java.sql.SQLException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/** Does the chunks of a job, one after the other, while freno permits. For one thread. */
final class ChangeLoop {

    private final Change change;
    private final ChangeJob walk;
    private final JobSessions sessions;
    private final ChangeView view;
    private final Throttler throttler;
    private final RetryPolicy patience = new RetryPolicy();

    private Step.AfterStop afterStop = Step.AfterStop.RESUMES;
    private boolean hasChanged;

    ChangeLoop(Change change, ChangeJob walk, JobSessions sessions, ChangeView view, Freno freno, String store) {
        this.change = change;
        this.walk = walk;
        this.sessions = sessions;
        this.view = view;
        this.throttler = freno.throttler(change.guard().app(), store);
    }

    boolean canResume() {
        return afterStop != Step.AfterStop.STARTS_OVER;
    }

    /** Whether the job has changed anything. */
    boolean hasChanged() {
        return hasChanged;
    }

    /**
     * Returns when all is done.
     *
     * @throws IllegalStateException if rows are left over
     */
    void run() throws SQLException, InterruptedException {
        Duration chunk = Duration.ZERO;
        boolean isCounted = false;
        while (true) {
            switch (walk.next()) {
                case Step.Ready ready -> {
                    view.begins(ready);
                    afterStop = ready.afterStop();
                    if (ready.isDone()) {
                        return;
                    }
                }
                case Step.Noted noted -> {
                    isCounted = true;
                    counted(noted.rows());
                }
                case Step.Housekeeping _ -> patience.succeeded();
                case Step.Done done -> {
                    patience.succeeded();
                    sessions.succeeded();
                    hasChanged |= done.changed() > 0;
                    chunk = done.time();
                    view.progressed(done);
                    if (done.isLast()) {
                        if (done.changed() == 0) {
                            sessions.hiddenRows(change.table()).ifPresent(view::say);
                        }
                        if (done.kept() > 0) {
                            throw new IllegalStateException(done.kept() + " rows were kept, although they may match. "
                                    + walk.keptRowsStatement());
                        }
                        return;
                    }
                    if (!isCounted) {
                        isCounted = true;
                        startCount();
                    }
                    if (change.pace().isGentle()) {
                        TimeUnit.NANOSECONDS.sleep(
                                view.rest(change.pace().chunk()).toNanos());
                    }
                }
                case Step.Failed(SqlFailure failure) -> {
                    sessions.failed(failure);
                    patience.failed(failure, () -> view.say("retrying a chunk: " + failure.message()));
                }
            }
            throttler.awaitPermission(chunk);
        }
    }

    /** Counts the rows beside the job. */
    private void startCount() throws SQLException {
        MatchCount count = walk.startCount();
        if (count != null) {
            Thread.ofVirtual().start(() -> {
                try {
                    counted(count.rows());
                } catch (SQLException over) {
                    // The view shows how many rows the job has seen.
                }
            });
        }
    }

    private void counted(long rows) {
        view.say(change.table() + ": " + ChangeView.number(rows) + " rows match");
        view.counted(rows, 0);
    }
}
