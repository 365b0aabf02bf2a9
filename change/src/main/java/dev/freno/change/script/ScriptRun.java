package dev.freno.change.script;

import dev.freno.change.checkpoint.UserVariableStore;
import dev.freno.change.script.Script.Job;
import dev.freno.change.session.JobConnectionFactory;
import dev.freno.change.sql.RefusedException;
import dev.freno.change.sql.RefusedException.Reason;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One run of a script. For each job in turn, call {@link #beginNextJob}, and run a {@code ChangeJob} with the returned
 * sessions. Call {@link #finishScript}, and mark the jobs as reported, only after the last job. Until then, finished jobs stay
 * marked as finished in {@code freno_jobs}, so that a resumed script does not repeat them.
 *
 * <p>Not thread-safe.
 */
public final class ScriptRun {
    private final Script script;
    private final @Nullable Long maxRows;
    private final Consumer<String> notices;
    private final List<SavedVariablesRow> saved = new ArrayList<>();
    private SessionSettings settings = SessionSettings.NONE;
    private int startedJobs;

    /** Identifies the row of {@code freno_jobs} that holds the saved user variables of one job. */
    private record SavedVariablesRow(String database, String job) {}

    /**
     * Creates a run of a script, without accessing the database.
     *
     * @param maxRows the maximum number of rows that each statement may match ({@code --at-most}); null for no limit
     */
    public ScriptRun(Script script, @Nullable Long maxRows, Consumer<String> notices) {
        this.script = script;
        this.maxRows = maxRows;
        this.notices = notices;
    }

    /**
     * Applies the {@code SET} statements that precede the script's next job.
     *
     * @param name the job's name, under which the values of its user variables are saved; null for a dry run
     * @return the source of connections for the job, with the settings applied
     * @throws RefusedException if more rows match than {@code --at-most} allows. Before the first job, the rows
     *     of all jobs are counted
     */
    public JobConnectionFactory beginNextJob(@Nullable String name, JobConnectionFactory sessions) throws SQLException {
        Job job = script.jobs().get(startedJobs);
        boolean savesValues = name != null && SessionSettings.assignsVariables(job.settings());
        List<String> earlier = null;
        String database = null;
        if (name != null && savesValues) {
            try (Connection connection = settings.connectToSelectedDatabase(job.settings(), sessions)) {
                earlier = UserVariableStore.read(connection, name);
                database = connection.getCatalog();
            }
        }
        SessionSettings before = settings;
        SessionSettings.EvaluationResult evaluated = before.evaluateSetStatements(
                sessions, job.settings(), earlier == null && startedJobs == 0 ? script.firstValues() : earlier);
        settings = evaluated.settings();
        checkRowLimit(sessions);
        if (name != null && savesValues) {
            List<String> values = earlier == null ? saveVariables(name, evaluated.values(), sessions) : earlier;
            settings = before.evaluateSetStatements(sessions, job.settings(), values)
                    .settings();
            if (database != null) {
                saved.add(new SavedVariablesRow(database, name));
            }
            if (earlier != null) {
                notices.accept("The variables keep the values that they had when the script was first started.");
            }
        }
        startedJobs++;
        return settings.applyTo(sessions);
    }

    /** Returns the side statements that precede the next job, or that follow the last job once it has begun. */
    public List<SideStatement> nextSideStatements() {
        return startedJobs < script.jobs().size()
                ? script.jobs().get(startedJobs).sideStatements()
                : script.finalStatements();
    }

    /** Executes one of the {@link #nextSideStatements}, and logs a bounded part of its result. */
    public void runSideStatement(SideStatement statement, JobConnectionFactory sessions) throws SQLException {
        SessionSettings current = settings.evaluateSetStatements(
                        sessions, statement.settings(), startedJobs == 0 ? script.firstValues() : null)
                .settings();
        statement.execute(current.applyTo(sessions), sessions, notices);
    }

    /** Saves the values of a job's variables, and returns the stored values, which may be from a concurrent run. */
    private List<String> saveVariables(String name, List<String> values, JobConnectionFactory sessions)
            throws SQLException {
        try (Connection connection = settings.applyTo(sessions).open()) {
            return UserVariableStore.writeIfAbsent(connection, name, values, notices);
        }
    }

    private void checkRowLimit(JobConnectionFactory sessions) throws SQLException {
        Long limit = maxRows;
        if (limit == null) {
            return;
        }
        SessionSettings later = settings;
        for (int i = startedJobs; i < (startedJobs == 0 ? script.jobs().size() : startedJobs + 1); i++) {
            Job job = script.jobs().get(i);
            later = i == startedJobs
                    ? later
                    : later.evaluateSetStatements(sessions, job.settings(), null)
                            .settings();
            if (RowLimit.isExceeded(job.task(), later.applyTo(sessions), limit)) {
                throw new RefusedException(
                        Reason.TOO_MANY_ROWS,
                        String.format(
                                Locale.ROOT,
                                "more rows match than --at-most %,d allows, so %s:\n  %s"
                                        + "\nTo count the rows, replace --at-most with --dry-run.",
                                limit,
                                startedJobs == 0 ? "nothing was changed" : "the script stops before this statement",
                                job.sql()));
            }
        }
    }

    /** Returns the current job's session settings as SQL statements, each terminated by a semicolon. */
    public String settingsAsScript() {
        return settings.toSqlScript();
    }

    /** Returns whether the script has set user variables, whose values are kept for a resumed run. */
    public boolean hasSavedVariables() {
        return !saved.isEmpty();
    }

    /** Deletes the saved values of the script's variables, so that the next run computes new values. */
    public void finishScript(Connection connection) throws SQLException {
        for (SavedVariablesRow values : saved) {
            connection.setCatalog(values.database());
            UserVariableStore.remove(connection, values.job());
        }
    }
}
