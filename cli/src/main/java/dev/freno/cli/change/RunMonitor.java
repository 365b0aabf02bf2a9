package dev.freno.cli.change;

import dev.freno.cli.login.Database;
import dev.freno.client.Answer;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The timers of a run: its status line, its deadline, and the checks for new replicas and for commits that hang. */
final class RunMonitor implements AutoCloseable {
    private static final Duration REDRAW = Duration.ofMillis(200);
    private static final Duration CHECK_WHILE_HELD = Duration.ofSeconds(1);
    private static final Duration POLL_COMMIT = Duration.ofSeconds(5);
    private static final Duration POLL_REPLICAS = Duration.ofMinutes(1);

    /** After a hold of this length, the replica may be one that is delayed on purpose. */
    private static final Duration LONG_HOLD = Duration.ofSeconds(30);

    /** One thread for each of the two polls, which can wait for a server, and one so that the deadline never waits. */
    private static final int THREADS = 3;

    private final ScheduledExecutorService timers = Executors.newScheduledThreadPool(
            THREADS, Thread.ofPlatform().daemon().name("freno-monitor").factory());
    private final ChangeView view;
    private final StopSwitch stop;
    private volatile @Nullable String newReplica;
    private String lastCommitWait = "";

    RunMonitor(ChangeView view, StopSwitch stop) {
        this.view = view;
        this.stop = stop;
        every(REDRAW, view::tick);
    }

    private void every(Duration interval, Runnable task) {
        var _ = timers.scheduleWithFixedDelay(task, interval.toMillis(), interval.toMillis(), TimeUnit.MILLISECONDS);
    }

    void stopAfter(Duration limit) {
        var _ = timers.schedule(() -> stop.request(StopSwitch.Cause.DEADLINE), limit.toMillis(), TimeUnit.MILLISECONDS);
    }

    /** The check of a held job is answered only seconds later, so further checks keep the displayed lag current. */
    void checkWhileHeld(Runnable check, boolean canIgnoreReplicas) {
        every(CHECK_WHILE_HELD, () -> {
            if (view.isHeld()) {
                check.run();
            }
            Answer refusal = view.refusalFor(LONG_HOLD);
            String advice = refusal == null || !canIgnoreReplicas ? "" : HeldBecause.ignoreAdvice(refusal);
            if (!advice.isEmpty()) {
                view.sayOnce(advice);
            }
        });
    }

    /** Stops the run when the supplier returns a message about a replica that is not watched. */
    void stopForNewReplicas(Supplier<@Nullable String> findNewReplica) {
        every(POLL_REPLICAS, () -> {
            String message = findNewReplica.get();
            if (message != null) {
                newReplica = message;
                stop.request(StopSwitch.Cause.NEW_REPLICA);
            }
        });
    }

    /** The message of {@link #stopForNewReplicas}; null while there is none. */
    @Nullable String newReplica() {
        return newReplica;
    }

    /** On PostgreSQL, a commit that waits for a synchronous standby would look like a job that does nothing. */
    void explainWaitingCommits(Database database) {
        every(POLL_COMMIT, () -> {
            if (view.isHeld() || !view.isStalled()) {
                return;
            }
            try (Connection other = database.connect()) {
                String wait = HeldBecause.commit(other);
                if (!wait.isEmpty() && !wait.equals(lastCommitWait)) {
                    view.say(wait);
                }
                lastCommitWait = wait;
            } catch (SQLException unreachable) {
                // A database failure also affects the job's own connection, and is reported there.
            }
        });
    }

    @Override
    public void close() {
        timers.shutdownNow();
    }
}
