package dev.freno.cli.change;

import dev.freno.client.change.RetryPolicy;
import dev.freno.client.change.script.Refusal;
import dev.freno.client.change.script.Script;
import dev.freno.client.change.script.ScriptRun;
import dev.freno.client.change.sql.Sessions;
import dev.freno.client.change.sql.SqlFailure;
import java.sql.SQLException;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The jobs of one command: one for each statement or move of a script, or one for the options. For one thread. */
final class JobList {
    private final Change change;
    private final RunContext run;
    private final Script script;
    private final ScriptRun scriptRun;
    private int begun;

    /**
     * A job that is ready to start.
     *
     * @param sessions with the settings of the script
     * @param name of its checkpoint; null in a dry run
     */
    record Job(Change work, Sessions sessions, @Nullable String name) {}

    private JobList(Change change, RunContext run, Script script) {
        this.change = change;
        this.run = run;
        this.script = script;
        this.scriptRun = new ScriptRun(script, change.mostRows(), run.view()::say);
    }

    /**
     * Checks all statements, and prints the warnings about them. Changes no row.
     *
     * @param command makes the user's command line with other statements
     * @throws IllegalArgumentException with the cause, and with a command that freno accepts if there is one
     */
    static JobList check(Change change, RunContext run, Function<List<String>, String> command)
            throws SQLException, InterruptedException {
        Script script;
        try {
            script = retrying(
                    run, () -> Script.check(change.task(), change.pace().isChildrenFirst(), run.sessions()));
        } catch (Refusal refusal) {
            throw new IllegalArgumentException(refusal.getMessage() + "\n" + advice(refusal, command), refusal);
        }
        script.notices().forEach(run.view()::say);
        for (int i = 0; i < script.jobs().size(); i++) {
            String place = script.jobs().size() == 1 ? "" : " for job " + (i + 1);
            script.jobs().get(i).warnings().forEach(warning -> run.view().say("Warning" + place + ": " + warning));
        }
        return new JobList(change, run, script);
    }

    private static String advice(Refusal refusal, Function<List<String>, String> command) {
        if (!refusal.advice().isEmpty()) {
            return "Nothing was changed. freno has checked this command, and accepts it:\n"
                    + command.apply(refusal.advice());
        }
        return String.valueOf(refusal.getMessage()).contains("\nfreno change ")
                ? "Nothing was changed. After these commands, repeat this one."
                : "Nothing was changed. freno knows no command that it would accept instead.";
    }

    boolean hasNext() {
        return begun < script.jobs().size();
    }

    /**
     * Executes the settings before the next job, and applies {@code --at-most}.
     *
     * @param schema as for {@link Change#name(String)}; null in a dry run
     */
    Job next(@Nullable String schema) throws SQLException, InterruptedException {
        Script.Job job = script.jobs().get(begun);
        begun++;
        if (script.jobs().size() > 1) {
            run.view().say("Job " + begun + " of " + script.jobs().size() + ": " + job.sql());
        }
        String name = schema == null ? null : change.name(schema, job.identity());
        Sessions sessions = retrying(run, () -> scriptRun.begin(name, run.sessions()));
        return new Job(change.with(job.task()), sessions, name);
    }

    /**
     * Prefixes a statement with the script's current {@code SET} statements, so that the statement can run on its own.
     */
    String withSettings(String statement) {
        return statement.isEmpty() ? "" : scriptRun.settingsAsScript() + statement;
    }

    /** Ends the script's run. Call it after the last job, and before any checkpoint is marked as reported. */
    void end() throws SQLException {
        scriptRun.end();
    }

    private interface Attempt<T> {
        T get() throws SQLException;
    }

    /**
     * Retries a preparatory query after a transient error, such as a failover or a locked table, as a chunk would be
     * retried.
     */
    private static <T> T retrying(RunContext run, Attempt<T> attempt) throws SQLException, InterruptedException {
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
