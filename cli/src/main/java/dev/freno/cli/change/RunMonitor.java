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

/**
 * Runs the timers of {@code freno change}: redraws the progress line, enforces the time limit, and polls for new
 * replicas and for commits that wait for a synchronous standby.
 */
final class RunMonitor implements AutoCloseable {
    private static final Duration REDRAW = Duration.ofMillis(200);
    private static final Duration CHECK_WHILE_HELD = Duration.ofSeconds(1);
    private static final Duration POLL_COMMIT = Duration.ofSeconds(5);
    private static final Duration POLL_REPLICAS = Duration.ofMinutes(1);

    /**
     * After the job has waited this long for one replica, freno suggests {@code --ignore}, in case of a delayed
     * replica.
     */
    private static final Duration LONG_HOLD = Duration.ofSeconds(30);

    /**
     * The size of the timer pool: one thread each for polling replicas and polling commits, which can block on a
     * server, and a third so that the time limit is never late.
     */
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

    /**
     * Sends an extra check every second while the job waits, to keep the displayed lag current. The job's own check is
     * a long poll, which returns only seconds later.
     */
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

    /** Polls for new replicas every minute, and stops the run if one has appeared that the run does not watch. */
    void stopForNewReplicas(Supplier<@Nullable String> findNewReplica) {
        every(POLL_REPLICAS, () -> {
            String message = findNewReplica.get();
            if (message != null) {
                newReplica = message;
                stop.request(StopSwitch.Cause.NEW_REPLICA);
            }
        });
    }

    /** Returns the error message about the unwatched replica that stopped the run; null if there is no such replica. */
    @Nullable String newReplica() {
        return newReplica;
    }

    /** Prints a message if a commit waits for a synchronous PostgreSQL standby, which would look like a hanging job. */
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
