package dev.freno.cli.change;

import dev.freno.change.sql.Sql;
import dev.freno.cli.change.status.ProgressPrinter;
import dev.freno.cli.change.status.RunStatus;
import dev.freno.cli.change.status.RunTracker;
import dev.freno.cli.change.status.StopCause;
import dev.freno.cli.change.status.WaitReasons;
import dev.freno.cli.login.Database;
import dev.freno.client.Answer;
import dev.freno.core.reading.HostReading;
import dev.freno.core.reading.MetricReading;
import dev.freno.core.reading.ReadingExplanation;
import dev.freno.server.stores.report.StoreReport;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs the timers of {@code freno change}: redraws the progress line, enforces the time limit, and polls for
 * switchovers and for commits that wait for a synchronous standby.
 */
final class RunMonitor implements AutoCloseable {
    private static final Duration REDRAW = Duration.ofMillis(200);
    private static final Duration CHECK_WHILE_HELD = Duration.ofSeconds(1);
    private static final Duration POLL_COMMIT = Duration.ofSeconds(5);
    private static final Duration REVIEW_SERVERS = Duration.ofMillis(100);

    /** After the job has waited this long, freno prints the problem that it has diagnosed on the replica. */
    private static final Duration SHORT_HOLD = Duration.ofSeconds(2);

    /** After the job has waited this long without a diagnosis, freno prints where to look for the cause. */
    private static final Duration LONG_HOLD = Duration.ofSeconds(30);

    private static final String WAITING_COMMIT_QUERY =
            "SELECT current_setting('synchronous_standby_names') FROM pg_stat_activity WHERE wait_event = 'SyncRep'"
                    + " AND usename = session_user AND datname = current_database() LIMIT 1";

    /**
     * The size of the timer pool: one thread each for reviewing servers and polling commits, which can block on a
     * server, and a third so that the time limit is never late.
     */
    private static final int THREADS = 3;

    private final ScheduledExecutorService timers = Executors.newScheduledThreadPool(
            THREADS, Thread.ofPlatform().daemon().name("freno-monitor").factory());
    private final ProgressPrinter view;
    private final RunTracker tracker;
    private final StopSwitch stop;
    private volatile @Nullable String switchoverError;
    private volatile @Nullable WatchedDatabase followed;
    private String lastCommitWait = "";

    private long chunksAtLastCommitPoll = -1;

    RunMonitor(ProgressPrinter view, RunTracker tracker, StopSwitch stop) {
        this.tracker = tracker;
        this.view = view;
        this.stop = stop;
        scheduleRepeating(REDRAW, tracker::refreshProgress);
    }

    private void scheduleRepeating(Duration interval, Runnable task) {
        var _ = timers.scheduleWithFixedDelay(task, interval.toMillis(), interval.toMillis(), TimeUnit.MILLISECONDS);
    }

    void stopAfterTimeLimit(Duration limit) {
        var _ = timers.schedule(() -> stop.requestStop(StopCause.DEADLINE), limit.toMillis(), TimeUnit.MILLISECONDS);
    }

    /**
     * Sends an extra check every second while the job waits, to keep the displayed lag current. The job's own check is
     * a long poll, which returns only seconds later.
     */
    void refreshLagWhileThrottled(Runnable check) {
        scheduleRepeating(CHECK_WHILE_HELD, () -> {
            if (tracker.status().refusal() != null) {
                check.run();
            }
        });
    }

    /** Prints each diagnosed problem of a host that holds the job once, as {@code freno status} would show it. */
    void explainHolds(Supplier<StoreReport> report) {
        Set<String> explained = new HashSet<>();
        scheduleRepeating(CHECK_WHILE_HELD, () -> {
            Answer refusal = tracker.status().refusalLasting(SHORT_HOLD);
            if (refusal == null) {
                return;
            }
            String host = refusal.host().orElse("");
            ReadingExplanation diagnosis = findDiagnosis(report.get(), host);
            if (diagnosis != null && diagnosis.cause() != null) {
                if (explained.add(host + " " + diagnosis.cause())) {
                    view.printLine(WaitReasons.describeProblem(refusal, diagnosis.cause(), diagnosis.text()));
                }
            } else if (tracker.status().refusalLasting(LONG_HOLD) != null) {
                WaitReasons.suggestCheckingStandby(refusal).ifPresent(view::printLineOnce);
            }
        });
    }

    private static @Nullable ReadingExplanation findDiagnosis(StoreReport report, String host) {
        for (List<HostReading> hostsOfMetric : report.hosts()) {
            for (HostReading state : hostsOfMetric) {
                MetricReading reading = state.reading();
                if (reading != null
                        && reading.cause() != null
                        && state.host().toString().equals(host)) {
                    return switch (reading) {
                        case MetricReading.Value value -> value.note();
                        case MetricReading.Failure failure -> failure.why();
                    };
                }
            }
        }
        return null;
    }

    /** Prints a line if the job waits long, such as the command that asks a freno service for the cause. */
    void printAfterLongHold(String line) {
        scheduleRepeating(CHECK_WHILE_HELD, () -> {
            if (tracker.status().refusalLasting(LONG_HOLD) != null) {
                view.printLineOnce(line);
            }
        });
    }

    /** Reports replicas that join, and holds, reconnects or stops the job after a switchover. */
    void followServers(WatchedDatabase database, JobSessions sessions) {
        followed = database;
        SwitchoverGuard.Listener listener = new SwitchoverGuard.Listener() {
            @Override
            public void onDemoted(String message) {
                view.printLine(message);
            }

            @Override
            public void onOtherPrimary(String message) {
                view.printLine(message);
                sessions.reconnectBeforeNextChunk();
            }

            @Override
            public void onGivenUp(String error) {
                switchoverError = error;
                stop.requestStop(StopCause.ERROR);
            }
        };
        scheduleRepeating(REVIEW_SERVERS, () -> database.reviewServers(listener));
    }

    boolean isHeldForSwitchover() {
        WatchedDatabase database = followed;
        return database != null && database.isHeldForSwitchover();
    }

    /** Returns the error message about the switchover that has stopped the run; null if none has. */
    @Nullable String switchoverError() {
        return switchoverError;
    }

    /** Prints a message if a commit waits for a synchronous PostgreSQL standby, which would look like a hanging job. */
    void reportSyncStandbyWaits(Database database) {
        scheduleRepeating(POLL_COMMIT, () -> {
            RunStatus status = tracker.status();
            boolean isStalled = status.chunks() == chunksAtLastCommitPoll;
            chunksAtLastCommitPoll = status.chunks();
            if (status.refusal() != null || !isStalled) {
                return;
            }
            try (Connection other = database.connect()) {
                String wait = describeSyncStandbyWait(other);
                if (!wait.isEmpty() && !wait.equals(lastCommitWait)) {
                    view.printLine(wait);
                }
                lastCommitWait = wait;
            } catch (SQLException unreachable) {
                // Ignore a failed poll for waiting commits. If the database is down, the job's own connection reports
                // the error.
            }
        });
    }

    /** Returns a message if a commit of this account waits for a synchronous PostgreSQL standby; otherwise empty. */
    static String describeSyncStandbyWait(Connection other) throws SQLException {
        String standbys = Sql.queryString(other, WAITING_COMMIT_QUERY);
        return standbys.isEmpty()
                ? ""
                : "the commit waits for a synchronous standby: synchronous_standby_names is '" + standbys + "'";
    }

    @Override
    public void close() {
        timers.shutdownNow();
    }
}
