package dev.freno.cli.change;

import dev.freno.client.Freno;
import dev.freno.client.Throttler;
import dev.freno.client.change.ChangeJob;
import dev.freno.client.change.RetryPolicy;
import dev.freno.client.change.Step;
import dev.freno.client.change.sql.SqlFailure;
import java.sql.SQLException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/** Does the chunks of a job, one after the other, while freno permits. For one thread. */
final class ChangeLoop {
    private static final Duration FIRST_COUNT_PAUSE = Duration.ofMinutes(10);
    private static final Duration HELD_PAUSE = Duration.ofSeconds(10);

    private final Change change;
    private final ChangeJob walk;
    private final JobSessions sessions;
    private final ChangeView view;
    private final Throttler throttler;
    private final RetryPolicy patience = new RetryPolicy();

    /** How many rows matched at the beginning; negative while that is not known. */
    private volatile long matching = -1;

    /** Whether rows can match only because of what the job has changed, so that to count them again proves nothing. */
    private boolean dependsOnItself;

    private boolean hasChanged;

    ChangeLoop(Change change, ChangeJob walk, JobSessions sessions, ChangeView view, Freno freno, String store) {
        this.change = change;
        this.walk = walk;
        this.sessions = sessions;
        this.view = view;
        this.throttler = freno.throttler(change.guard().app(), store);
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
        Thread counting = Thread.ofVirtual().unstarted(this::count);
        Duration chunk = Duration.ZERO;
        try {
            while (true) {
                switch (walk.next()) {
                    case Step.Ready ready -> {
                        view.begins(ready);
                        if (ready.isDone()) {
                            return;
                        }
                        if (!ready.isListed()) {
                            counting.start();
                        }
                    }
                    case Step.Noted noted -> {
                        matching = noted.rows();
                        dependsOnItself = !noted.reason().isEmpty();
                        view.say(change.table() + ": " + ChangeView.number(matching) + " rows match"
                                + (dependsOnItself ? ". Their keys are noted first, since " + noted.reason() : ""));
                        view.counted(matching, 0);
                    }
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
                            checkEnd(done.changed());
                            return;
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
        } finally {
            counting.interrupt();
        }
    }

    /** Counts the rows beside the job, and again after 10, 20, 40 … minutes, since others may add some. */
    private void count() {
        try {
            for (Duration next = FIRST_COUNT_PAUSE; ; next = next.multipliedBy(2)) {
                ChangeJob.Count count = walk.count();
                if (count == null) {
                    return;
                }
                if (matching < 0) {
                    walk.expect(count);
                    matching = count.changed() + count.matching();
                    view.say(change.table() + ": " + ChangeView.number(count.matching()) + " rows match");
                }
                view.counted(count.matching(), count.changed());
                Thread.sleep(next);
                while (view.isHeld()) {
                    Thread.sleep(HELD_PAUSE);
                }
            }
        } catch (SQLException | InterruptedException over) {
            // The view shows how many rows the job has seen.
        }
    }

    /**
     * Fewer rows than matched are right if others have deleted or changed some. Then no row is left that the job could
     * have missed.
     */
    private void checkEnd(long changed) {
        if (matching < 0 || changed >= matching || dependsOnItself || walk.ages()) {
            return;
        }
        ChangeJob.Count now;
        try {
            now = walk.count();
        } catch (SQLException failed) {
            view.say("Fewer rows were " + change.verb() + " than the " + ChangeView.number(matching)
                    + " that matched. Whether some are left cannot be counted: "
                    + SqlFailure.of(failed).message());
            return;
        }
        if (now != null && now.matching() > 0 && (walk.isDelete() || now.matching() != changed)) {
            throw new IllegalStateException(
                    ChangeView.number(matching) + " rows matched, and " + ChangeView.number(changed)
                            + " were " + change.verb() + ". " + ChangeView.number(now.matching())
                            + " rows match now. Look at some of them before you run the same command again");
        }
    }
}
