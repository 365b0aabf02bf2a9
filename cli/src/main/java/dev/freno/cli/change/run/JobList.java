package dev.freno.cli.change.run;

import dev.freno.change.ChangeJob;
import dev.freno.change.ChangeRunner;
import dev.freno.change.checkpoint.NamesInUse;
import dev.freno.change.checkpoint.RowNames;
import dev.freno.change.guard.GuardedPlan;
import dev.freno.change.plan.FiredTriggers;
import dev.freno.change.script.Script;
import dev.freno.change.script.ScriptExamination;
import dev.freno.change.script.ScriptRun;
import dev.freno.change.script.SideStatement;
import dev.freno.change.session.GaveWayException;
import dev.freno.change.session.JobConnectionFactory;
import dev.freno.change.sql.JobStoppedException;
import dev.freno.change.sql.RefusedException;
import dev.freno.change.sql.SqlFailure;
import dev.freno.change.task.ParsedJob;
import dev.freno.change.task.ResumeMode;
import dev.freno.cli.change.settings.ChangeSettings;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CancellationException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Iterates over the jobs of one {@code freno change} command. In a script, each statement is a job, and so is a move
 * (an INSERT with its DELETE). Options such as {@code --delete-from} define a single job. Not thread-safe.
 */
final class JobList {
    private static final Duration PROGRESS_INTERVAL = Duration.ofSeconds(2);

    /** For a longer script from a file, freno names only the changes to the file. */
    private static final int LONGEST_SUGGESTED_COMMAND = 4_000;

    private final ChangeSettings change;
    private final RunContext run;
    private final Script script;
    private ResumeMode resumeMode;
    private ScriptRun scriptRun;
    private int startedJobs;
    private ChangeSettings currentWork;

    /**
     * A job that is ready to start.
     *
     * @param sessions opens connections on which the script's {@code SET} statements are applied
     * @param name the name of the job's checkpoint; null in a dry run
     */
    record PreparedJob(
            ChangeSettings work,
            @Nullable GuardedPlan plan,
            JobConnectionFactory sessions,
            @Nullable String name,
            ResumeMode resumeMode) {}

    private JobList(ChangeSettings change, RunContext run, Script script) {
        this.change = change;
        this.currentWork = change;
        this.run = run;
        this.script = script;
        this.resumeMode = change.resumeMode();
        this.scriptRun = new ScriptRun(script, change.maxRows(), resumeMode, run.view()::printLine);
    }

    /**
     * Validates all statements of the script, and prints the warnings about them. Changes no row.
     *
     * @param schema PostgreSQL's current schema, for the names of checkpoints; empty on MySQL
     * @param command builds the user's command line with other statements, to suggest it in an error
     * @throws IllegalArgumentException with the reason, and with a command that freno would accept if there is one
     */
    static JobList validateScript(
            ChangeSettings change, RunContext run, String schema, Function<List<String>, String> command)
            throws SQLException, InterruptedException {
        Script script;
        try {
            Script.Listener listener = new CheckProgress(change, run, schema, command);
            script = run.retry(() -> Script.validate(change.task(), change.jobFlags(), run.sessions(), listener));
        } catch (CancellationException stopped) {
            throw new InterruptedException(stopped.getMessage());
        } catch (RefusedException refusal) {
            throw new RefusedException(
                    refusal.reason(),
                    refusal.getMessage() + "\n" + explainRejectedStatement(refusal, command),
                    refusal);
        }
        script.notices().forEach(run.view()::printLine);
        for (int i = 0; i < script.jobs().size(); i++) {
            String place = script.jobs().size() == 1 ? "" : " for job " + (i + 1);
            script.jobs()
                    .get(i)
                    .warnings()
                    .forEach(warning -> run.view().printLine("Warning" + place + ": " + warning));
        }
        return new JobList(change, run, script);
    }

    private static String explainRejectedStatement(RefusedException refusal, Function<List<String>, String> command) {
        if (!refusal.advice().isEmpty()) {
            boolean isLongFile =
                    refusal.advice().stream().mapToLong(String::length).sum() > LONGEST_SUGGESTED_COMMAND
                            && !command.apply(List.of()).isEmpty();
            return isLongFile
                    ? "Nothing was changed. freno has checked the changed script, and accepts it."
                    : "Nothing was changed. freno has checked this command, and accepts it:\n"
                            + command.apply(refusal.advice());
        }
        if (String.valueOf(refusal.getMessage()).contains(FiredTriggers.WAY_OUT)) {
            return "Nothing was changed.";
        }
        return switch (refusal.reason()) {
            case UNCOPIED_CHILD_ROWS -> "Nothing was changed. After these commands, repeat this one.";
            case NEEDS_SEPARATE_STEPS, INPUT_TOO_LARGE -> "Nothing was changed.";
            default -> "Nothing was changed. freno knows no command that it would accept instead.";
        };
    }

    /** Shows the progress of a long check, ends the check if the run is stopped, and finds the jobs of earlier releases. */
    private static final class CheckProgress implements Script.Listener {
        private final ChangeSettings change;
        private final RunContext run;
        private final String schema;
        private final Function<List<String>, String> command;
        private long nextLineNanos = System.nanoTime() + PROGRESS_INTERVAL.toNanos();

        CheckProgress(ChangeSettings change, RunContext run, String schema, Function<List<String>, String> command) {
            this.change = change;
            this.schema = schema;
            this.run = run;
            this.command = command;
        }

        @Override
        public void onStatement(int number, int statements) {
            if (run.stop().stopCause() != null) {
                throw new CancellationException("the run was stopped");
            }
            if (System.nanoTime() - nextLineNanos >= 0) {
                nextLineNanos = System.nanoTime() + PROGRESS_INTERVAL.toNanos();
                run.view().printLine(String.format(Locale.ROOT, "Checking statement %,d of %,d", number, statements));
            }
        }

        @Override
        public boolean keepsIdentityAsTyped(Connection connection, String identityAsTyped) throws SQLException {
            String name = change.checkpointName(schema, identityAsTyped);
            return name.equals(change.name()) || NamesInUse.contains(connection, name);
        }

        @Override
        public String commandWith(List<String> arguments) {
            return command.apply(arguments);
        }
    }

    /**
     * Runs the queries, {@code ANALYZE} and {@code VACUUM} before the next job, or after the last job. A dry run runs only
     * the queries. Only a query that the server rejects before a job stops the script, as it may be a guard.
     */
    void runSideStatements(boolean isDryRun) throws SQLException, InterruptedException {
        for (SideStatement statement : scriptRun.nextSideStatements()) {
            run.stop().throwIfStopRequested();
            if (isDryRun && !statement.isQuery()) {
                run.view().printLine("A dry run skips " + statement.quotation());
                continue;
            }
            run.view().printLine("Running " + statement.quotation());
            try {
                if (!statement.isQuery()) {
                    run.awaitPermission(Duration.ZERO);
                }
                runWithRetries(statement);
            } catch (SQLException failed) {
                run.stop().throwIfStopRequested();
                SqlFailure failure = SqlFailure.of(failed);
                if (statement.isQuery() && hasNext() && failure.kind() == SqlFailure.Kind.FINAL) {
                    throw failed;
                }
                run.view().printLine("Warning: this statement has failed: " + failure.message());
            }
        }
    }

    /**
     * Repeats a side statement that has given way to a migration, and has then had to wait for its locks. After the last job,
     * also waits for a free connection, because the job's own connection is then given up.
     */
    private void runWithRetries(SideStatement statement) throws SQLException, InterruptedException {
        AtomicBoolean hasGivenWay = new AtomicBoolean();
        Predicate<SqlFailure> isWorthRetrying = failure -> {
            if (failure.cause() instanceof GaveWayException) {
                hasGivenWay.set(true);
            }
            return (hasGivenWay.get() && failure.kind() == SqlFailure.Kind.BUSY)
                    || (!hasNext() && failure.isConnectionLimit());
        };
        run.newRetries(RunContext::describeRetry).run(isWorthRetrying, () -> {
            scriptRun.runSideStatement(statement, run.sessions());
            return true;
        });
    }

    /** Returns the statements that change rows. Settings, queries and comments are left out, as they can hold secrets. */
    String describeChanges() {
        return script.jobs().stream().map(job -> describeChanges(job.task())).collect(Collectors.joining(";\n"));
    }

    private static String describeChanges(ParsedJob job) {
        boolean hasSettings = job.changes().size() < job.statements().size();
        return (hasSettings ? ParsedJob.UserText.ofPlainStatements(job.changes()) : job.userText()).sql();
    }

    boolean hasSavedVariables() {
        return scriptRun.hasSavedVariables();
    }

    /** Whether the script itself ends with {@code VACUUM} or {@code ANALYZE}. */
    boolean endsWithMaintenance() {
        return script.finalStatements().stream().anyMatch(statement -> !statement.isQuery());
    }

    /** Returns the tables that the jobs after the current one change, up to the first job whose SET may select another schema. */
    List<String> findTablesOfLaterJobs() {
        return script.jobs().stream()
                .takeWhile(job -> job.settings().isEmpty())
                .skip(startedJobs)
                .map(job -> change.withTask(job.task()).table())
                .filter(table -> !table.isEmpty())
                .distinct()
                .toList();
    }

    boolean hasNext() {
        return startedJobs < script.jobs().size();
    }

    /**
     * Prepares the next job: executes the script's {@code SET} statements before it, and enforces {@code --at-most}.
     *
     * @param schema PostgreSQL's current schema, for the checkpoint's name; empty on MySQL; null in a dry run
     */
    PreparedJob next(@Nullable String schema) throws SQLException, InterruptedException {
        runSideStatements(schema == null);
        Script.Job job = script.jobs().get(startedJobs);
        startedJobs++;
        if (script.jobs().size() > 1) {
            run.view().printLine("Job " + startedJobs + " of " + script.jobs().size() + ": " + job.sql());
        }
        String name = schema == null ? null : change.checkpointName(schema, job.identity());
        JobConnectionFactory sessions = run.retry(() -> scriptRun.beginNextJob(name, run.sessions()));
        currentWork = change.withTask(scriptRun.currentJob().task());
        return new PreparedJob(currentWork, job.plan(), sessions, name, resumeMode);
    }

    private List<String> listCheckpointNames(String schema) {
        return script.jobs().stream()
                .map(job -> change.checkpointName(schema, job.identity()))
                .toList();
    }

    private void checkSavedVariables(String schema) throws SQLException, InterruptedException {
        List<String> names = listCheckpointNames(schema);
        run.retry(() -> {
            scriptRun.checkSavedVariables(names, run.sessions());
            return true;
        });
    }

    /** Returns the place of the job that was prepared last, such as "job 2 of 5"; empty if it is the only one. */
    String describePlace() {
        return script.jobs().size() == 1
                ? ""
                : "job " + startedJobs + " of " + script.jobs().size();
    }

    /** Returns the settings and the statements of the job that was prepared last. */
    ChangeSettings currentWork() {
        return currentWork;
    }

    /**
     * Asks about all stopped jobs of the script before the first job runs.
     *
     * @param newJob creates a job that prints nothing
     * @throws dev.freno.change.sql.ResumeQuestion if the user must choose between {@code --resume} and {@code --restart}
     */
    void examine(
            ScriptExamination examination,
            String schema,
            long commandStartNanos,
            Function<PreparedJob, ChangeJob> newJob)
            throws SQLException, InterruptedException {
        scriptRun.setCommandStart(commandStartNanos);
        checkSavedVariables(schema);
        ScriptRun preview = scriptRun.newPreview();
        examination.run(script, resumeMode, job -> {
            JobConnectionFactory sessions = run.retry(() -> preview.beginNextJob(null, run.sessions()));
            String name = change.checkpointName(schema, job.identity());
            return newJob.apply(new PreparedJob(
                    change.withTask(preview.currentJob().task()), job.plan(), sessions, name, resumeMode));
        });
        if (examination.isShared()) {
            joinOtherRun();
        }
    }

    /**
     * Joins another run that is at work on one of this command's checkpoints. Call it before the first job.
     *
     * @return the checkpoint of the other run, with which the job of a tenant compares its own; empty if there is none
     */
    String joinRunAtWork(OtherRunDetector otherRun, String schema) throws SQLException, InterruptedException {
        if (!mayNeedAnswer()) {
            return "";
        }
        String checkpoint = findCheckpointAtWork(otherRun, schema);
        if (listCheckpointNames(schema).stream().anyMatch(name -> RowNames.hasName(checkpoint, name))) {
            joinOtherRun();
        }
        return checkpoint;
    }

    private String findCheckpointAtWork(OtherRunDetector otherRun, String schema)
            throws SQLException, InterruptedException {
        List<String> names = listCheckpointNames(schema);
        return otherRun.findCheckpointAtWork(row -> names.stream().anyMatch(name -> RowNames.mayBelongTo(row, name)));
    }

    /** Whether a stopped run can lead to a question or to reset checkpoints. A single plain delete just continues. */
    private boolean mayNeedAnswer() {
        return resumeMode == ResumeMode.AUTOMATIC
                && (script.jobs().size() > 1 || !script.jobs().getFirst().task().isSimpleDelete());
    }

    /**
     * Refuses {@code --restart} beside a run that is at work, which would continue the new jobs with its old time.
     */
    void requireNoOtherRunForRestart(OtherRunDetector otherRun, String schema)
            throws SQLException, InterruptedException {
        if (resumeMode == ResumeMode.RESTART
                && scriptRun.savesTime()
                && !findCheckpointAtWork(otherRun, schema).isEmpty()) {
            throw new JobStoppedException(
                    "another run of this script is at work, and the two runs would not agree about the time. Nothing was"
                            + " changed. Stop that run before --restart, or omit --restart to share its work");
        }
    }

    /** Lets this run share the work of a run that is at work, with that run's time and variables. Call it before the first job. */
    private void joinOtherRun() {
        resumeMode = ResumeMode.RESUME;
        scriptRun = new ScriptRun(script, change.maxRows(), resumeMode, run.view()::printLine);
    }

    /** Returns the remaining jobs in the form that a {@link ChangeRunner} needs. */
    ChangeRunner.Jobs asRunnerJobs(
            ScriptExamination examination, String schema, Function<PreparedJob, ChangeJob> newJob) {
        return new ChangeRunner.Jobs() {
            @Override
            public boolean hasNext() {
                return JobList.this.hasNext();
            }

            @Override
            public ChangeJob startNext() throws SQLException, InterruptedException {
                ChangeJob job = newJob.apply(next(schema));
                scriptRun.guardTime(job);
                examination.prepare(startedJobs - 1, job);
                return job;
            }

            @Override
            public void finish(Connection connection) throws SQLException {
                scriptRun.finishScript(connection);
            }
        };
    }

    /**
     * Prefixes a statement with the script's current {@code SET} statements, so that the statement can run on its own.
     */
    String prependSetStatements(String statement) {
        return statement.isEmpty() ? "" : scriptRun.settingsAsScript() + statement;
    }
}
