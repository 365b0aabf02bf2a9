package dev.freno.cli.change;

import dev.freno.cli.login.Database;
import dev.freno.cli.login.DatabaseUrl;
import dev.freno.cli.terminal.Terminal;
import dev.freno.cli.watch.ServerRoles;
import dev.freno.client.Answer;
import dev.freno.client.Freno;
import dev.freno.client.NotPermittedException;
import dev.freno.client.ThrottleListener;
import dev.freno.client.change.ChangeJob;
import dev.freno.client.change.Step.AfterStop;
import dev.freno.client.change.sql.Sql;
import dev.freno.client.change.sql.SqlFailure;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One run of {@code freno change}: logs in, watches the replicas, runs the jobs and prints the summary. Not
 * thread-safe, but any thread may call {@link #stop}.
 */
public final class ChangeRun {
    private final Change change;
    private final long typedNanos;
    private final Output output;
    private final ChangeLog log;
    private final ChangeView view;
    private final StopSwitch stop = new StopSwitch();
    private Database database;
    private boolean isFinished;
    private long keptRows;
    private @Nullable String error;

    /** The rows that a dry run has changed and rolled back; null in a real run. */
    private @Nullable RowTotals tried;

    /**
     * The output settings of a {@code freno change} run.
     *
     * @param isQuiet whether lines are only printed if the run fails or is interrupted
     * @param command builds a command line to suggest to the user, for the same database and the given statements
     */
    public record Output(Terminal terminal, boolean isQuiet, Function<List<String>, String> command) {
        /** Returns an output that prints every line to the terminal, as without {@code --quiet}. */
        public static Output to(Terminal terminal) {
            return new Output(terminal, false, work -> "freno change " + String.join(" ", work));
        }
    }

    /**
     * Prepares a run without connecting to the database.
     *
     * @param url the database's address, including the account
     * @param age how long ago the command was started
     */
    public ChangeRun(Change change, DatabaseUrl url, Duration age, boolean isDryRun, Output output) {
        this.change = change;
        this.typedNanos = System.nanoTime() - age.toNanos();
        this.database = new Database(url);
        this.tried = isDryRun ? RowTotals.NONE : null;
        this.output = output;
        this.log = new ChangeLog(output.terminal(), output.isQuiet(), System::currentTimeMillis);
        this.view = new ChangeView(log, change.verb(), System::currentTimeMillis);
    }

    /** Asks the run to stop because of Ctrl-C or SIGTERM, and returns without waiting. Thread-safe. */
    public void stop() {
        stop.request(StopSwitch.Cause.SIGNAL);
    }

    /**
     * Logs in to the database before {@link #run}, and prompts for the password if one is needed and none was found.
     *
     * @throws IOException with a message for the user
     */
    public void logIn() throws IOException {
        try {
            database = database.loggedIn();
        } catch (SQLException refused) {
            throw failure(database.explain(refused, change.task().text()));
        }
    }

    /**
     * Runs all jobs of the command. In a dry run, changes one chunk of each job and rolls it back.
     *
     * @return false if the deadline or {@link #stop} has ended the run early
     * @throws IOException with a message for the user
     */
    public boolean run() throws IOException {
        try {
            watchAndRun();
        } catch (SQLException refused) {
            throw failure(database.explain(refused, change.task().text()));
        } catch (NotPermittedException | IllegalArgumentException | IllegalStateException wrong) {
            throw failure(new IOException(wrong.getMessage(), wrong));
        } catch (IOException failed) {
            throw failure(failed);
        }
        if (!isFinished && stop.cause() == StopSwitch.Cause.SIGNAL) {
            log.printHeldBack();
        }
        return isFinished;
    }

    private IOException failure(IOException failure) {
        error = String.valueOf(failure.getMessage());
        log.printHeldBack();
        return failure;
    }

    /** Returns the run's outcome as one line of JSON. Also works after {@link #logIn} or {@link #run} has thrown. */
    public String json() {
        return view.result(stoppedBy(), error, tried, keptRows).json();
    }

    private StopSwitch.@Nullable Cause stoppedBy() {
        if (isFinished) {
            return null;
        }
        if (keptRows > 0) {
            return StopSwitch.Cause.KEPT_ROWS;
        }
        StopSwitch.Cause requested = stop.cause();
        boolean isRequested = requested == StopSwitch.Cause.NEW_REPLICA || (requested != null && error == null);
        return isRequested ? requested : StopSwitch.Cause.ERROR;
    }

    private void watchAndRun() throws SQLException, IOException {
        Change.Guard guard = change.guard();
        ServerRoles.require(database, guard);
        if (guard.service() == null) {
            try (WatchedDatabase node = WatchedDatabase.start(database, guard, view::say)) {
                runAsking(node.freno(), node.store(), node::newcomer);
            }
            return;
        }
        try (Connection connection = database.connect()) {
            view.say(database.title(connection) + ": asking " + guard.service().replaceFirst("//.*@", "//") + " about "
                    + guard.store());
        }
        runAsking(service(guard.service()), guard.store(), () -> null);
    }

    /** Creates a client for the service of {@code --freno}, which logs in with {@code FRENO_TOKEN} if that is set. */
    private static Freno service(String url) {
        String token = System.getenv().getOrDefault("FRENO_TOKEN", "").strip();
        return token.isEmpty() ? Freno.at(url) : Freno.at(url).withToken(token);
    }

    private void runAsking(Freno unobserved, String store, Supplier<@Nullable String> findNewReplica)
            throws SQLException, IOException {
        String app = change.guard().app();
        Freno freno = tried == null
                ? unobserved.withListener(view)
                : unobserved.withListener(view).withListener(new FirstRefusal());
        try (RunMonitor monitor = new RunMonitor(view, stop);
                JobSessions sessions = new JobSessions(database, change.pace(), view::say)) {
            stop.whenRequested(() -> sessions.canceller().stopJob(change.pace().statement()));
            if (change.pace().limit() != null) {
                monitor.stopAfter(change.pace().limit());
            }
            RunContext run =
                    new RunContext(sessions, freno.throttler(app, store), view, stop, isPostgres(), !output.isQuiet());
            if (tried != null) {
                tryJobs(run);
                return;
            }
            monitor.checkWhileHeld(
                    () -> {
                        var _ = freno.checkAsync(app, store);
                    },
                    change.guard().service() == null);
            monitor.stopForNewReplicas(findNewReplica);
            if (isPostgres()) {
                monitor.explainWaitingCommits(database);
            }
            runJobs(run);
            if (!isFinished && monitor.newReplica() != null) {
                throw new IOException(monitor.newReplica());
            }
        }
    }

    private boolean isPostgres() {
        return database.url().kind() == DatabaseUrl.Kind.POSTGRESQL;
    }

    private ChangeJob newJob(JobList.Job job) {
        return new ChangeJob(
                job.work().task(),
                new ChangeJob.Options(
                        job.name(),
                        typedNanos,
                        change.pace().chunk(),
                        0,
                        change.pace().isChildrenFirst()),
                job.sessions(),
                view::say);
    }

    /**
     * Returns PostgreSQL's {@code current_schema()}, or empty on MySQL. The schema is part of a checkpoint's name,
     * because the same statement changes other tables under another search path.
     */
    private String currentSchema() throws SQLException {
        if (!isPostgres()) {
            return "";
        }
        try (Connection connection = database.connect()) {
            return Sql.text(connection, "SELECT current_schema()");
        }
    }

    /**
     * Runs the jobs one after the other, and stops at the first job that does not finish. The checkpoints are marked as
     * reported only after the final summary, so that a run that is stopped or killed before then does not repeat the
     * finished jobs when it is started again.
     */
    private void runJobs(RunContext run) throws SQLException, IOException {
        List<ChangeJob> jobs = new ArrayList<>();
        List<ChangeLoop> loops = new ArrayList<>();
        JobList list;
        try {
            String schema = currentSchema();
            list = JobList.check(change, run, output.command());
            while (list.hasNext()) {
                JobList.Job next = list.next(schema);
                try (ChangeJob job = newJob(next)) {
                    jobs.add(job);
                    loops.add(new ChangeLoop(next.work(), job, run));
                    keptRows = loops.getLast().run();
                    if (keptRows > 0) {
                        throw endWithKeptRows(next.work().table(), list, jobs);
                    }
                }
            }
        } catch (InterruptedException stopped) {
            view.endStopped(advice(loops, "The"));
            return;
        } catch (SQLException | IllegalArgumentException | IllegalStateException failed) {
            if (isCausedByStop(failed)) {
                view.endStopped(advice(loops, "The"));
                return;
            }
            // Advise repeating the command only after an SQL error. The other exceptions carry their own advice.
            boolean isFixable = failed instanceof SQLException && view.hasChangedRows();
            if (view.hasChangedRows() || !(failed instanceof IllegalArgumentException)) {
                view.endStopped(isFixable ? advice(loops, "When that is fixed, the") : "");
            }
            throw failed;
        }
        run.sessions().canceller().jobIsOver();
        view.endFinished();
        isFinished = true;
        list.end();
        for (ChangeJob job : jobs) {
            job.report();
        }
    }

    /**
     * Prints the summary of a job that had to leave matching rows unchanged, and returns the error to throw.
     *
     * <p>The checkpoints of deletes and moves are marked as reported, so that a nightly purge starts a new job next
     * time. Other jobs stay finished, because a scheduler that retries after exit status 1 would otherwise update or
     * insert all other rows a second time.
     */
    private IOException endWithKeptRows(String table, JobList list, List<ChangeJob> jobs) throws SQLException {
        String statement = list.withSettings(jobs.getLast().keptRowsStatement());
        if (list.hasNext()) {
            view.say("The remaining statements of the script were not run.");
        }
        boolean startsAnew = view.onlyRemovesRows();
        view.endStopped(
                startsAnew
                        ? "The same command would start a new job."
                        : "The same command changes no row again. With another --name, it would start over.");
        if (startsAnew) {
            list.end();
            for (ChangeJob job : jobs) {
                job.report();
            }
        }
        return new IOException(KeptRows.message(keptRows, table, statement, output.command()));
    }

    /**
     * Whether a failure was caused by the requested stop: a cancelled validation query can look like a rejected
     * statement.
     */
    private boolean isCausedByStop(Exception failed) {
        Throwable cause = failed instanceof SQLException ? failed : failed.getCause();
        return stop.cause() != null
                && cause instanceof SQLException sql
                && SqlFailure.of(sql).kind() != SqlFailure.Kind.FINAL;
    }

    /**
     * Returns a sentence on whether repeating the command resumes or starts over. For a script, the riskiest case among
     * its jobs applies.
     */
    private static String advice(List<ChangeLoop> loops, String opening) {
        List<AfterStop> answers = loops.stream().map(ChangeLoop::afterStop).toList();
        if (answers.contains(AfterStop.STARTS_OVER)) {
            return "There is no checkpoint: the same command would start over, and could change other rows, or the same"
                    + " rows a second time.";
        }
        return opening
                + (answers.contains(AfterStop.REPEATS_SAFELY)
                        ? " same command changes the remaining rows."
                        : " same command continues from here.");
    }

    private void tryJobs(RunContext run) throws SQLException {
        try {
            RowTotals rows = RowTotals.NONE;
            JobList list = JobList.check(change, run, output.command());
            while (list.hasNext()) {
                JobList.Job next = list.next(null);
                stop.interruptibly(() -> run.throttler().awaitPermission(Duration.ZERO));
                try (ChangeJob job = newJob(next)) {
                    rows = rows.plus(new ChangeTrial(next.work(), job, run).run());
                    tried = rows;
                }
            }
            isFinished = true;
        } catch (InterruptedException stopped) {
            // The dry run was stopped, which the message below reports.
        } catch (SQLException | IllegalArgumentException failed) {
            if (!isCausedByStop(failed)) {
                throw failed;
            }
        }
        if (!isFinished) {
            view.say("Stopped before the end of the dry run. Nothing was changed.");
        }
    }

    /** Prints the reason for the first refused check of a dry run, because a dry run has no progress line for that. */
    private final class FirstRefusal implements ThrottleListener {
        private boolean isPrinted;

        @Override
        public synchronized void refused(Answer answer) {
            if (!isPrinted) {
                isPrinted = true;
                view.say("waiting: " + HeldBecause.of(answer));
            }
        }

        @Override
        public void failed(Answer answer) {
            refused(answer);
        }
    }
}
