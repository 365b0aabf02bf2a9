package dev.freno.cli.change.run;

import dev.freno.change.ChangeJob;
import dev.freno.change.ChangeRunner;
import dev.freno.change.checkpoint.JobStatus;
import dev.freno.change.checkpoint.JobsTable;
import dev.freno.change.run.JobOptions;
import dev.freno.change.run.StepResult.RestartBehavior;
import dev.freno.change.script.Script;
import dev.freno.change.script.ScriptExamination;
import dev.freno.change.session.JobSessions;
import dev.freno.change.sql.ResumeQuestion;
import dev.freno.change.sql.SqlFailure;
import dev.freno.change.task.ResumeMode;
import dev.freno.change.watch.Watcher;
import dev.freno.cli.change.settings.ChangeSettings;
import dev.freno.cli.change.settings.Deadline;
import dev.freno.cli.change.settings.JobIdentity;
import dev.freno.cli.change.status.ChangeResult;
import dev.freno.cli.change.status.DeadlineAdvice;
import dev.freno.cli.change.status.ProgressPrinter;
import dev.freno.cli.change.status.RowTotals;
import dev.freno.cli.change.status.RunLog;
import dev.freno.cli.change.status.RunStatus;
import dev.freno.cli.change.status.RunTracker;
import dev.freno.cli.change.status.StopCause;
import dev.freno.cli.change.status.WaitReasons;
import dev.freno.cli.change.stop.JobWaits;
import dev.freno.cli.change.stop.RunClock;
import dev.freno.cli.change.stop.StopSwitch;
import dev.freno.cli.change.throttle.FrenoService;
import dev.freno.cli.change.throttle.StoreCheck;
import dev.freno.cli.change.throttle.WatchedDatabase;
import dev.freno.cli.login.Database;
import dev.freno.cli.login.DatabaseUrl;
import dev.freno.cli.terminal.Terminal;
import dev.freno.cli.watch.PrimaryCheck;
import dev.freno.cli.watch.SeededStore;
import dev.freno.client.Answer;
import dev.freno.client.Freno;
import dev.freno.client.NotPermittedException;
import dev.freno.client.ThrottleListener;
import dev.freno.client.Throttler;
import dev.freno.core.reading.ReadingExplanation;
import dev.freno.server.net.ConnectionBudget;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One run of {@code freno change}: logs in, watches the replicas, runs the jobs and prints the summary. Not
 * thread-safe, but any thread may call {@link #stop}.
 */
public final class ChangeRun {
    private static final LongSupplier CLOCK = System::nanoTime;

    private final ChangeSettings change;
    private final JobIdentity identity;
    private final long commandStartNanos;
    private final OutputSettings output;
    private final ConnectionBudget.Share connections;
    private final RunLog log;
    private final ProgressPrinter view;
    private final RunTracker tracker;
    private final StopSwitch stop = new StopSwitch();
    private final RunClock runClock = RunClock.ofThisProcess();
    private Database database;

    /** The size of all chunks in tests whose duration must not depend on the machine's load; otherwise 0. */
    private int fixedChunkRows = Integer.getInteger("freno.test.chunkRows", 0);

    private Runnable afterChunk = () -> {};

    /** The session of {@link #logIn}, on which the servers are verified and the first job runs; null before the login. */
    private @Nullable Connection firstSession;

    /**
     * PostgreSQL's {@code current_schema()}, or empty on MySQL. The schema is part of a checkpoint's name, because the
     * same statement changes other tables under another search path.
     */
    private String schema = "";

    /** The checkpoint on which another run with this job's id is at work; usually empty. */
    private String checkpointAtWork = "";

    private @Nullable Deadline deadline;
    private boolean isFinished;
    private long keptRows;

    /** Whether the run was stopped before it could change a locked row, which even {@code --quiet} must report. */
    private boolean isHeldUpByLocks;

    private @Nullable String error;
    private @Nullable ResumeQuestion question;

    /** Why the deadline has ended the run before it made progress, and what to do; otherwise null. */
    private @Nullable String advice;

    /** Null unless the job asks a freno service, as is {@link #storeCheck}. */
    private @Nullable FrenoService service;

    private @Nullable StoreCheck storeCheck;

    /** Null until the run can write its status for {@code freno jobs}. */
    private @Nullable StatusExchange exchange;

    /** Prints the line of {@code --json}; null without that flag, and once the line is printed. */
    private @Nullable Consumer<String> jsonPrinter;

    /** The rows that a dry run has changed and rolled back; null in a real run. */
    private @Nullable RowTotals dryRunRows;

    /**
     * The output settings of a {@code freno change} run.
     *
     * @param isQuiet whether lines are only printed if the run fails or is interrupted
     * @param command builds a command line to suggest to the user, for the same database and the given statements
     */
    public record OutputSettings(Terminal terminal, boolean isQuiet, Function<List<String>, String> command) {
        /** Returns an output that prints every line to the terminal, as without {@code --quiet}. */
        public static OutputSettings toTerminal(Terminal terminal) {
            return new OutputSettings(terminal, false, Script.Listener.NONE::commandWith);
        }
    }

    /**
     * Prepares a run without connecting to the database.
     *
     * @param url the database's address, including the account
     * @param age how long ago the command was started
     */
    public ChangeRun(ChangeSettings change, DatabaseUrl url, Duration age, boolean isDryRun, OutputSettings output) {
        this.change = change;
        this.commandStartNanos = System.nanoTime() - age.toNanos();
        this.identity = JobIdentity.of(change, url.kind() == DatabaseUrl.DatabaseProduct.POSTGRESQL);
        this.database = new Database(url.withSessionName(isDryRun ? "freno dry run" : identity.sessionName()));
        this.dryRunRows = isDryRun ? RowTotals.NONE : null;
        this.connections = SeededStore.shareOfJob(database);
        this.output = output;
        this.log = new RunLog(output.terminal(), output.isQuiet(), runClock::epochMillis);
        this.view = new ProgressPrinter(log);
        this.tracker = new RunTracker(view, change.pastTenseVerb(), runClock::epochMillis);
    }

    /** Sets the deadline of {@code --until}. Call it before {@link #run}. */
    public void stopAt(Deadline end) {
        deadline = end;
    }

    /**
     * Makes the run repeatable for a test: all chunks have the given size, and the action runs on the job's thread after each
     * commit of a chunk, where it can {@link #stop} the run. Call it before {@link #run}.
     */
    public void useFixedChunks(int rows, Runnable action) {
        fixedChunkRows = rows;
        afterChunk = action;
    }

    /** Sets what prints and flushes the line of {@code --json}. Call it before {@link #run}. */
    public void printJsonWith(Consumer<String> printer) {
        jsonPrinter = printer;
    }

    /** Prints the line of {@code --json}, unless a finished run has printed it already. */
    public void printJsonOnce() {
        if (jsonPrinter != null) {
            jsonPrinter.accept(resultAsJson());
            jsonPrinter = null;
        }
    }

    /** Asks the run to stop because of Ctrl-C, SIGTERM or SIGHUP, and returns without waiting. Thread-safe. */
    public void stop() {
        stop.requestStop(StopCause.SIGNAL);
    }

    /**
     * Logs in to the database before {@link #run}, and prompts for the password if one is needed and none was found.
     *
     * @throws IOException with a message for the user
     */
    public void logIn() throws IOException {
        try {
            Database.OpenSession login = database.logIn();
            database = login.database();
            firstSession = login.session();
        } catch (SQLException refused) {
            throw recordFailure(database.explainError(refused, change.task().text()));
        }
    }

    /**
     * Runs all jobs of the command. In a dry run, changes a few chunks of each job and rolls them back.
     *
     * @return false if the deadline or {@link #stop} has ended the run early
     * @throws IOException with a message for the user
     */
    public boolean run() throws IOException {
        try {
            return runAndExplainFailure();
        } finally {
            recordEarlyEnd();
        }
    }

    /** A run that a person has stopped leaves the earlier status alone, because that person knows what has happened. */
    private void recordEarlyEnd() {
        boolean hasStatus = exchange != null && exchange.hasWrittenStatus();
        if (dryRunRows != null || hasStatus || tracker.status().chunks() > 0) {
            return;
        }
        EarlyEndRecorder recorder = new EarlyEndRecorder(database, change, identity);
        if (stoppedBy() == StopCause.ERROR) {
            recorder.record(JobStatus.State.FAILED, "before its first chunk");
        } else if (stoppedBy() == StopCause.DEADLINE) {
            recorder.record(JobStatus.State.STOPPED, StatusExchange.BY_DEADLINE);
        }
    }

    private boolean runAndExplainFailure() throws IOException {
        try (Connection session = firstSession == null ? database.connect() : firstSession) {
            watchReplicasAndRun(session);
        } catch (SQLException refused) {
            throw recordFailure(nameTypingMistake(
                    database.explainError(refused, change.task().text()), refused));
        } catch (ResumeQuestion asked) {
            question = asked;
            throw recordFailure(new IOException(asked.getMessage(), asked));
        } catch (NotPermittedException | IllegalArgumentException | IllegalStateException failure) {
            throw recordFailure(nameTypingMistake(new IOException(failure.getMessage(), failure), failure));
        } catch (IOException failed) {
            throw recordFailure(failed);
        }
        String stoppedFromOutside = stop.outsideMessage();
        if (!isFinished && stoppedFromOutside != null) {
            throw recordFailure(new IOException(stoppedFromOutside));
        }
        // A nightly job that is held each night would otherwise change nothing for weeks, without a mail from cron.
        if (!isFinished
                && (advice != null || hasRunInVain() || isHeldUpByLocks || stop.stopCause() == StopCause.SIGNAL)) {
            log.printBufferedLines();
        }
        return isFinished;
    }

    private boolean hasRunInVain() {
        return stop.stopCause() == StopCause.DEADLINE && !tracker.status().hasChangedRows();
    }

    private void explainRunInVain(
            RunContext run, @Nullable WatchedDatabase node, Supplier<CompletableFuture<Answer>> check) {
        boolean wasAwaitingPermission = run.waits().wasStoppedAwaitingPermission();
        if (wasAwaitingPermission && tracker.status().refusal() == null) {
            // The job's own check is a long poll, which may not have returned yet. The tracker receives this answer.
            var _ = check.get()
                    .orTimeout(1, TimeUnit.SECONDS)
                    .exceptionally(_ -> null)
                    .join();
        }
        RunStatus status = tracker.status();
        Answer refusal = status.refusal();
        ReadingExplanation diagnosis = node == null || refusal == null
                ? null
                : ProgressTimer.findDiagnosis(node.report(), refusal.host().orElse(""));
        advice = new DeadlineAdvice(
                        status,
                        database.url().server().toString(),
                        diagnosis == null ? "" : diagnosis.text(),
                        service == null ? null : service.explainCommand(),
                        wasAwaitingPermission)
                .text();
        view.printLine(advice);
    }

    private IOException nameTypingMistake(IOException explained, Exception cause) {
        boolean isPostgres = database.url().kind() == DatabaseUrl.DatabaseProduct.POSTGRESQL;
        return TypingMistakes.explain(cause, change.task(), isPostgres)
                .map(mistake -> new IOException(explained.getMessage() + "\n" + mistake, cause))
                .orElse(explained);
    }

    private IOException recordFailure(IOException failure) {
        isFinished = false;
        error = String.valueOf(failure.getMessage());
        log.printBufferedLines();
        return failure;
    }

    /** Returns the run's outcome as one line of JSON. Also works after {@link #logIn} or {@link #run} has thrown. */
    public String resultAsJson() {
        return new ChangeResult(tracker.status(), stoppedBy(), error, question, advice, dryRunRows, keptRows).toJson();
    }

    private @Nullable StopCause stoppedBy() {
        if (isFinished) {
            return null;
        }
        if (keptRows > 0) {
            return StopCause.KEPT_ROWS;
        }
        StopCause requested = stop.stopCause();
        return requested != null && Objects.equals(error, stop.outsideMessage()) ? requested : StopCause.ERROR;
    }

    private void watchReplicasAndRun(Connection session) throws SQLException, IOException {

        ChangeSettings.ThrottleOptions guard = change.throttling();
        if (guard.service() == null) {
            try (WatchedDatabase node =
                    WatchedDatabase.start(database, session, connections.budget(), guard, view::printLine)) {
                if (!output.isQuiet()) {
                    FrenoService.noteUnaskedService(System.getenv()).ifPresent(view::printLine);
                }
                runThrottled(
                        session,
                        node.throttleClient(),
                        guard.app(),
                        node.storeName(),
                        node,
                        timer -> timer.explainHolds(node::report));
            }
            return;
        }
        String server = new PrimaryCheck(database, guard).requirePrimaryAndIdentify(session);
        StoreCheck membership =
                new StoreCheck(guard.service(), guard.store(), database.url().server(), server);
        storeCheck = membership;
        FrenoService service = FrenoService.connect(guard.service(), guard.app(), guard.store(), identity.id());
        view.printLine(database.describeServer(session) + ": " + service.describe());
        this.service = service;
        membership.verify();
        runThrottled(
                session,
                service.client(),
                service.app(),
                guard.store(),
                null,
                timer -> timer.printAfterLongHold(service.suggestExplainCommand()));
    }

    /** @param node null if the job asks a freno service */
    private void runThrottled(
            Connection session,
            Freno client,
            String app,
            String store,
            @Nullable WatchedDatabase node,
            Consumer<ProgressTimer> explainHolds)
            throws SQLException, IOException {

        ReplicaChunkSizer chunkSizer = new ReplicaChunkSizer(node, change.throttling());
        Freno freno = dryRunRows == null
                ? client.withListener(tracker).withListener(chunkSizer)
                : client.withListener(tracker).withListener(new FirstThrottleReasonPrinter());
        Throttler normal = node == null ? freno.throttler(app, store).asSelfPaced() : freno.throttler(app, store);
        Throttler throttler = change.throttling().isLowPriority() ? normal.withLowPriority() : normal;
        JobDatabase target = JobDatabase.of(database);
        schema = target.sessionKind().readCurrentSchema(session);
        try (ProgressTimer timer = new ProgressTimer(view, tracker);
                JobSessions sessions = target.createSessions(change.timing(), connections, CLOCK);
                Watcher watcher = new Watcher(sessions, change.timing().statementTimeout(), CLOCK, view::printLine)) {
            sessions.adopt(session);
            watcher.start();
            RunContext run = new RunContext(
                    target,
                    sessions,
                    watcher,
                    throttler,
                    chunkSizer,
                    view,
                    tracker,
                    stop,
                    new JobWaits(stop, chunkSizer::lookForOvershoot),
                    runClock,
                    !output.isQuiet(),
                    log.hasProgressLine());
            connectStopSwitch(run);
            if (storeCheck != null) {
                run.waits().afterFirstPermission(storeCheck::verifyAfterFirstPermission);
                timer.warnOfMissingTurn(run.waits(), app, store);
            }
            if (dryRunRows != null) {
                dryRunJobs(run);
                return;
            }
            timer.refreshLagWhileThrottled(() -> {
                var _ = freno.checkAsync(app, store);
            });
            explainHolds.accept(timer);
            runWithStatus(run, session, new ServerFollower(node, run));
            if (!isFinished
                    && hasRunInVain()
                    && (advice == null || tracker.status().refusal() != null)) {
                explainRunInVain(run, node, () -> freno.checkAsync(app, store));
            }
        } finally {
            throttler.endTurn();
        }
    }

    /** Lets a killed session and the time limits stop the run, and lets a stop cancel the run's statements. */
    private void connectStopSwitch(RunContext run) {
        run.sessions()
                .killedSessionDetector()
                .whenKilled(() -> stop.requestStopFromOutside(
                        StopCause.KILLED_SESSION,
                        "an administrator has ended the job's session in the database, so the job has stopped"));
        if (change.timing().runTimeLimit() != null) {
            stop.requestStopAfter(change.timing().runTimeLimit(), runClock);
        }
        if (deadline != null) {
            view.printLine(deadline.describe(change.timing().runTimeLimit()));
            stop.requestStopAfter(deadline.timeLeft(), runClock);
        }
        stop.onStopRequested(
                () -> run.watcher().canceller().startCancelling(change.timing().statementTimeout()));
    }

    /** Runs the jobs so that {@code freno jobs} can list and stop them. */
    private void runWithStatus(RunContext run, Connection session, ServerFollower servers)
            throws SQLException, IOException {
        run.watcher().addDuty((_, _) -> servers.review());
        view.printLine("The job's id is " + identity.id() + ".");
        exchange = new StatusExchange(identity, database.url().user(), run, servers::isHeldForSwitchover);
        try (StatusPoller status = new StatusPoller(run, exchange, CLOCK)) {
            status.start(session);
            OtherRunDetector otherRun = new OtherRunDetector(run, exchange, session);
            if (stop.outsideMessage() == null) {
                runJobs(run, status, servers, otherRun);
            }
        }
        if (!isFinished && servers.switchoverError() != null) {
            throw new IOException(servers.switchoverError());
        }
    }

    private ChangeJob newJob(JobList.PreparedJob job) {
        return newJob(job, view::printLine);
    }

    /** The job that runs afterwards prints the same notices, except that it finds {@code freno_jobs} already there. */
    private ChangeJob newJobForExamination(JobList.PreparedJob job) {
        return newJob(job, notice -> {
            if (notice.equals(JobsTable.CREATED)) {
                view.printLine(notice);
            }
        });
    }

    private ChangeJob newJob(JobList.PreparedJob job, Consumer<String> notices) {
        ChangeJob created = new ChangeJob(
                job.work().task(),
                job.plan(),
                new JobOptions(
                        job.name(),
                        commandStartNanos,
                        change.timing().chunkTime(),
                        fixedChunkRows,
                        change.jobFlags(),
                        job.resumeMode()),
                job.sessions(),
                notices);
        created.resumeState().followRunAtWork(checkpointAtWork);
        return created;
    }

    /**
     * Runs the jobs one after the other, and stops at the first job that does not finish. The checkpoints are marked as
     * reported only after the last job, so that a run that is stopped or killed before then does not repeat the
     * finished jobs when it is started again.
     */
    private void runJobs(RunContext run, StatusPoller status, ServerFollower servers, OtherRunDetector otherRun)
            throws SQLException, IOException {
        JobList list;
        try {
            list = JobList.validateScript(change, run, schema, output.command());
        } catch (InterruptedException stopped) {
            view.printStoppedSummary(tracker.status(), describeEffectOfRerun(RestartBehavior.RESUMES, "The"));
            return;
        } catch (SQLException | IllegalArgumentException | IllegalStateException failed) {
            if (printSummaryAfterFailure(failed, RestartBehavior.RESUMES)) {
                return;
            }
            throw failed;
        }
        status.onScriptChecked(list);
        JobLeftovers leftovers = new JobLeftovers(list, run);
        StepReporter reporter = new StepReporter(list, run, leftovers, status, servers, afterChunk);
        ScriptExamination examination = new ScriptExamination(reporter);
        try (ChangeRunner runner = new ChangeRunner(list.asRunnerJobs(examination, schema, this::newJob), reporter);
                status) {
            try (reporter) {
                list.requireNoOtherRunForRestart(otherRun, schema);
                checkpointAtWork = list.joinRunAtWork(otherRun, schema);
                list.examine(examination, schema, commandStartNanos, this::newJobForExamination);
                runner.runToEnd();
            } catch (InterruptedException stopped) {
                reportLockedRows(runner);
                view.printStoppedSummary(tracker.status(), describeEffectOfRerun(runner.restartBehavior(), "The"));
                return;
            } catch (SQLException | IllegalArgumentException | IllegalStateException failed) {
                reportLockedRows(runner);
                if (printSummaryAfterFailure(failed, runner.restartBehavior())) {
                    return;
                }
                throw failed;
            } finally {
                boolean isRepeatingWork = reporter.isComparing() || examination.isCatchingUp();
                if (stop.stopCause() == StopCause.DEADLINE
                        && change.resumeMode() == ResumeMode.AUTOMATIC
                        && isRepeatingWork) {
                    advice = DeadlineAdvice.ADD_RESUME;
                    view.printLine(advice);
                }
            }
            keptRows = runner.keptRows();
            run.watcher().canceller().stopCancelling();
            if (keptRows > 0) {
                throw reportSkippedRows(list, runner);
            }
            view.printNoteOnFreedSpace(tracker.status(), run.upkeep());
            leftovers.printVacuumCommand();
            view.printFinishedSummary(tracker.status());
            isFinished = true;
            status.reportFinishedRun();
            boolean isMarked = new RunEnding(list, run, leftovers, runner).complete(this::printJsonOnce);
            // With --quiet, a night in which a job does nothing must not pass without a mail from cron.
            if (!isMarked || tracker.status().repeatsEarlierResult()) {
                log.printBufferedLines();
            }
        }
    }

    private void reportLockedRows(ChangeRunner runner) {
        String lockedRows = runner.describeLockedRows();
        if (!lockedRows.isEmpty()) {
            view.printLine(lockedRows);
            isHeldUpByLocks = true;
        }
    }

    /** Prints the summary of a run that has ended with an exception. Returns true if the requested stop has caused it. */
    private boolean printSummaryAfterFailure(Exception failed, RestartBehavior restart) {
        if (isCausedByStop(failed)) {
            view.printStoppedSummary(tracker.status(), describeEffectOfRerun(restart, "The"));
            return true;
        }
        // Advise repeating the command only after an SQL error. The other exceptions carry their own advice.
        boolean isFixable = failed instanceof SQLException && tracker.status().hasChangedRows();
        boolean isRefusal = failed instanceof IllegalArgumentException || failed instanceof ResumeQuestion;
        if (tracker.status().hasChangedRows() || !isRefusal) {
            view.printStoppedSummary(
                    tracker.status(), isFixable ? describeEffectOfRerun(restart, "When that is fixed, the") : "");
        }
        return false;
    }

    /** Prints the summary of a job that had to leave matching rows unchanged, and returns the error to throw. */
    private IOException reportSkippedRows(JobList list, ChangeRunner runner) throws SQLException {
        String table = list.currentWork().table();
        String statement = list.prependSetStatements(runner.sqlToChangeSkippedRows());
        if (list.hasNext()) {
            view.printLine("The remaining statements of the script were not run.");
        }
        boolean startsAnew = runner.mayStartAnew();
        view.printStoppedSummary(
                tracker.status(),
                startsAnew
                        ? "The same command would start a new job."
                        : "With --resume, the same command changes no row again. With --restart, it would start over.");
        if (startsAnew) {
            runner.markResultShownToUser();
        }
        return new IOException(UnchangedRowsMessage.build(keptRows, table, statement, output.command()));
    }

    /**
     * Whether a failure was caused by the requested stop: a cancelled validation query can look like a rejected
     * statement.
     */
    private boolean isCausedByStop(Exception failed) {
        Throwable cause = failed instanceof SQLException ? failed : failed.getCause();
        return stop.stopCause() != null
                && cause instanceof SQLException sql
                && SqlFailure.of(sql).kind() != SqlFailure.Kind.FINAL;
    }

    /**
     * Returns a sentence that tells the user whether running the command again resumes the job or starts over. For a
     * script with several jobs, the sentence describes the job that is least safe to repeat.
     */
    private static String describeEffectOfRerun(RestartBehavior restart, String opening) {
        if (restart == RestartBehavior.STARTS_OVER) {
            return "There is no checkpoint: the same command would start over, and could change other rows, or the same"
                    + " rows a second time.";
        }
        return opening
                + switch (restart) {
                    case REPEATS_SAFELY -> " same command changes the remaining rows.";
                    case NEEDS_RESUME -> " same command continues from here if you add --resume.";
                    case RESUMES, STARTS_OVER -> " same command continues from here.";
                };
    }

    private void dryRunJobs(RunContext run) throws SQLException {
        try {
            RowTotals rows = RowTotals.NONE;
            JobList list = JobList.validateScript(change, run, schema, output.command());
            JobLeftovers leftovers = new JobLeftovers(list, run);
            while (list.hasNext()) {
                JobList.PreparedJob next = list.next(null);
                run.awaitPermission(Duration.ZERO);
                try (ChangeJob job = newJob(next)) {
                    rows = rows.plus(new JobDryRun(next.work(), job, run, leftovers).run(rows));
                    dryRunRows = rows;
                }
            }
            list.runSideStatements(true);
            isFinished = true;
        } catch (InterruptedException stopped) {
            // The user or the time limit has stopped the dry run. That is reported afterwards, and is not an error.
        } catch (SQLException | IllegalArgumentException failed) {
            if (!isCausedByStop(failed)) {
                throw failed;
            }
        }
        if (!isFinished) {
            view.printLine("Stopped before the end of the dry run. Nothing was changed.");
        }
    }

    /** Prints the reason for the first refused check of a dry run, because a dry run has no progress line for that. */
    private final class FirstThrottleReasonPrinter implements ThrottleListener {
        private boolean isPrinted;

        @Override
        public synchronized void refused(Answer answer) {
            if (!isPrinted) {
                isPrinted = true;
                view.printLine("waiting: " + WaitReasons.describeRefusal(answer));
            }
        }

        @Override
        public void failed(Answer answer) {
            refused(answer);
        }
    }
}
