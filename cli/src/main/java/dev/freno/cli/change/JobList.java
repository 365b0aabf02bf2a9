package dev.freno.cli.change;

import dev.freno.client.change.ChangeJob;
import dev.freno.client.change.ChangeRunner;
import dev.freno.client.change.RetryPolicy;
import dev.freno.client.change.script.Script;
import dev.freno.client.change.script.ScriptRun;
import dev.freno.client.change.sql.JobConnectionFactory;
import dev.freno.client.change.sql.RefusedException;
import dev.freno.client.change.sql.RefusedException.Reason;
import dev.freno.client.change.sql.SqlFailure;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Iterates over the jobs of one {@code freno change} command. In a script, each statement is a job, and so is a move
 * (an INSERT with its DELETE). Options such as {@code --delete-from} define a single job. Not thread-safe.
 */
final class JobList {
    private final ChangeSettings change;
    private final RunContext run;
    private final Script script;
    private final ScriptRun scriptRun;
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
            JobConnectionFactory sessions,
            @Nullable String name) {}

    private JobList(ChangeSettings change, RunContext run, Script script) {
        this.change = change;
        this.currentWork = change;
        this.run = run;
        this.script = script;
        this.scriptRun = new ScriptRun(script, change.maxRows(), run.view()::printLine);
    }

    /**
     * Validates all statements of the script, and prints the warnings about them. Changes no row.
     *
     * @param command builds the user's command line with other statements, to suggest it in an error
     * @throws IllegalArgumentException with the reason, and with a command that freno would accept if there is one
     */
    static JobList validateScript(ChangeSettings change, RunContext run, Function<List<String>, String> command)
            throws SQLException, InterruptedException {
        Script script;
        try {
            script = runWithRetries(
                    run, () -> Script.validate(change.task(), change.timing().isChildrenFirst(), run.sessions()));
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
            return "Nothing was changed. freno has checked this command, and accepts it:\n"
                    + command.apply(refusal.advice());
        }
        return refusal.reason() == Reason.UNCOPIED_CHILD_ROWS
                ? "Nothing was changed. After these commands, repeat this one."
                : "Nothing was changed. freno knows no command that it would accept instead.";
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
        Script.Job job = script.jobs().get(startedJobs);
        startedJobs++;
        if (script.jobs().size() > 1) {
            run.view().printLine("Job " + startedJobs + " of " + script.jobs().size() + ": " + job.sql());
        }
        String name = schema == null ? null : change.checkpointName(schema, job.identity());
        JobConnectionFactory sessions = runWithRetries(run, () -> scriptRun.beginNextJob(name, run.sessions()));
        currentWork = change.withTask(job.task());
        return new PreparedJob(currentWork, sessions, name);
    }

    /** Returns the settings and the statements of the job that was prepared last. */
    ChangeSettings currentWork() {
        return currentWork;
    }

    /** Returns the remaining jobs in the form that a {@link ChangeRunner} needs. */
    ChangeRunner.Jobs asRunnerJobs(String schema, Function<PreparedJob, ChangeJob> newJob) {
        return new ChangeRunner.Jobs() {
            @Override
            public boolean hasNext() {
                return JobList.this.hasNext();
            }

            @Override
            public ChangeJob startNext() throws SQLException, InterruptedException {
                return newJob.apply(next(schema));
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

    private interface SqlQuery<T> {
        T get() throws SQLException;
    }

    /**
     * Retries a preparatory query after a transient error, such as a failover or a locked table, as a chunk would be
     * retried.
     */
    private static <T> T runWithRetries(RunContext run, SqlQuery<T> attempt) throws SQLException, InterruptedException {
        RetryPolicy retries = new RetryPolicy();
        while (true) {
            try {
                return attempt.get();
            } catch (SQLException failed) {
                SqlFailure failure = SqlFailure.of(failed);
                run.pauseBeforeRetry(retries, failure, "trying again: " + failure.message());
            }
        }
    }
}
