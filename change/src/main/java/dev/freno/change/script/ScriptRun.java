package dev.freno.change.script;

import dev.freno.change.ChangeJob;
import dev.freno.change.checkpoint.UserVariableStore;
import dev.freno.change.script.Script.Job;
import dev.freno.change.session.JobConnectionFactory;
import dev.freno.change.sql.RefusedException;
import dev.freno.change.sql.RefusedException.Reason;
import dev.freno.change.sql.ResumeQuestion;
import dev.freno.change.syntax.SqlTemplate;
import dev.freno.change.task.ResumeMode;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One run of a script. First call {@link #checkSavedVariables}. Then, for each job in turn, call {@link #beginNextJob}, and
 * run a {@code ChangeJob} for the {@link #currentJob} with the returned sessions. Call {@link #finishScript}, and mark the
 * jobs as reported, only after the last job. Until then, finished jobs stay marked as finished in {@code freno_jobs}, so that
 * a resumed script does not repeat them.
 *
 * <p>The script's time and its user variables are saved in {@code freno_jobs}, too. {@code --resume} skips finished
 * statements, so it uses the values that those statements had. Any other run computes fresh values, and saves them.
 *
 * <p>Not thread-safe.
 */
public final class ScriptRun {
    private final Script script;
    private final @Nullable Long maxRows;
    private final Consumer<String> notices;
    private final SavedValues saved;
    private SessionSettings settings = SessionSettings.NONE;
    private @Nullable FixedTime time;
    private @Nullable Job currentJob;
    private int startedJobs;

    private final ResumeMode mode;
    private long commandStartNanos = System.nanoTime();

    /** Whether the run uses the time that a concurrent run has saved first. */
    private boolean hasAdoptedTime;

    /** The variables that {@link #checkSavedVariables} has found, by the index of their job. */
    private final Map<Integer, List<String>> examinedVariables = new HashMap<>();

    /** The jobs for which this run computes other values than the examined ones. */
    private final Set<Integer> jobsWithOutdatedVariables = new HashSet<>();

    /** The names of all jobs of the script, if {@link #checkSavedVariables} was called. */
    private List<String> jobNames = List.of();

    /** The index of the first job that stores the time of its chunks; the number of jobs if there is none. */
    private final int firstJobThatStoresTime;

    /** Creates a run that continues a stopped script without a question, as {@code --resume} does. */
    public ScriptRun(Script script, @Nullable Long maxRows, Consumer<String> notices) {
        this(script, maxRows, ResumeMode.RESUME, notices);
    }

    /**
     * Creates a run of a script, without accessing the database.
     *
     * @param maxRows the maximum number of rows that each statement may match ({@code --at-most}); null for no limit
     */
    public ScriptRun(Script script, @Nullable Long maxRows, ResumeMode mode, Consumer<String> notices) {
        this(script, maxRows, mode, notices, true);
    }

    private ScriptRun(
            Script script, @Nullable Long maxRows, ResumeMode mode, Consumer<String> notices, boolean savesValues) {
        this.script = script;
        this.maxRows = maxRows;
        this.mode = mode;
        this.notices = notices;
        this.saved = new SavedValues(savesValues, notices);
        this.time = script.startMicros() == null ? null : new FixedTime(script.startMicros());
        this.firstJobThatStoresTime = (int) script.jobs().stream()
                .takeWhile(job -> job.task().changes().stream()
                        .allMatch(
                                change -> FixedTime.findReadings(change, false).isEmpty()))
                .count();
    }

    /**
     * Returns another run of the same script and with the same time, which writes nothing and prints nothing. It gives the
     * statements and the sessions of all jobs to a check that must precede the script's first change.
     */
    public ScriptRun newPreview() {
        return new ScriptRun(script, null, mode, notice -> {}, false);
    }

    /**
     * Compares the user variables that a stopped run has saved with their values now. Writes nothing.
     *
     * @param names the name of each job of the script
     * @throws ResumeQuestion if the user has not decided, and a variable that depends on more than the clock has changed
     */
    public void checkSavedVariables(List<String> names, JobConnectionFactory sessions) throws SQLException {
        jobNames = List.copyOf(names);
        if (mode != ResumeMode.AUTOMATIC) {
            return;
        }
        SessionSettings before = SessionSettings.NONE;
        for (int i = 0; i <= findLastJobWithVariables(); i++) {
            List<SqlTemplate> statements = settingsOf(i);
            boolean hasVariables = SessionSettings.assignsVariables(statements);
            List<String> earlier = hasVariables ? readVariables(before, i, names.get(i), sessions) : null;
            if (earlier != null) {
                examinedVariables.put(i, earlier);
            }
            if (hasVariables && earlier == null) {
                return; // No earlier run has reached this job.
            }
            SessionSettings.EvaluationResult fresh =
                    before.evaluateSetStatements(sessions, statements, i == 0 ? script.firstValues() : null);
            before = fresh.settings();
            if (earlier != null && !earlier.equals(fresh.values())) {
                jobsWithOutdatedVariables.add(i);
                try (Connection connection = before.applyTo(sessions).open()) {
                    UserVariables.requireOnlyClockHasChanged(
                            connection, statements, earlier, fresh.values(), script.jobs());
                }
            }
        }
    }

    private int findLastJobWithVariables() {
        int last = script.jobs().size() - 1;
        while (last >= 0
                && !SessionSettings.assignsVariables(script.jobs().get(last).settings())) {
            last--;
        }
        return last;
    }

    /** A {@code SET @now = NOW()} after a job that stores the time can be meant to include the rows of that job. */
    private List<SqlTemplate> settingsOf(int job) {
        List<SqlTemplate> statements = script.jobs().get(job).settings();
        return time == null || job > firstJobThatStoresTime ? statements : time.writeIntoSettings(statements);
    }

    private @Nullable List<String> readVariables(
            SessionSettings before, int job, String name, JobConnectionFactory sessions) throws SQLException {
        try (Connection connection =
                before.connectToSelectedDatabase(script.jobs().get(job).settings(), sessions)) {
            return UserVariableStore.read(connection, name);
        }
    }

    /**
     * Applies the {@code SET} statements that precede the script's next job, and saves their values. Before the first job,
     * also saves the script's time, so any question about resuming must come before this call.
     *
     * @param name the job's name, under which the values are saved; null for a dry run
     * @return the source of connections for the job, with the settings applied
     * @throws RefusedException if more rows match than {@code --at-most} allows. Before the first job, the rows
     *     of all jobs are counted
     */
    public JobConnectionFactory beginNextJob(@Nullable String name, JobConnectionFactory sessions) throws SQLException {
        Job job = script.jobs().get(startedJobs);
        boolean hasVariables = SessionSettings.assignsVariables(job.settings());
        List<String> earlier = name != null && hasVariables && mode == ResumeMode.RESUME
                ? readVariables(settings, startedJobs, name, sessions)
                : null;
        List<SqlTemplate> statements = settingsOf(startedJobs);
        SessionSettings.EvaluationResult evaluated = settings.evaluateSetStatements(
                sessions,
                statements,
                earlier == null && startedJobs == 0 && !hasAdoptedTime ? script.firstValues() : earlier);
        SessionSettings next = evaluated.settings();
        boolean savesTime = startedJobs == 0 && savesTime();
        if (name != null && savesTime && mode == ResumeMode.RESUME) {
            restoreTime(name, next.applyTo(sessions));
        }
        checkRowLimit(next, sessions);
        Job ready = withFixedTime(job, next.applyTo(sessions));
        if (name != null && startedJobs == 0 && mode != ResumeMode.RESUME) {
            discardLaterVariables(next, sessions);
        }
        if (name != null && savesTime && time != null) {
            FixedTime shared = saved.writeTime(name, job.task(), time, commandStartNanos, next, sessions);
            if (!shared.equals(time)) {
                time = shared;
                hasAdoptedTime = true;
                return beginNextJob(name, sessions);
            }
        }
        if (name != null && hasVariables) {
            // Of two runs that start at once, the first one that arrives here replaces the values of a stopped run.
            boolean replaces = mode == ResumeMode.RESTART
                    || (mode == ResumeMode.AUTOMATIC && !hasAdoptedTime && !examinedVariables.containsKey(startedJobs));
            List<String> values = saved.writeVariables(
                    name, evaluated.values(), replaces, examinedVariables.get(startedJobs), next.applyTo(sessions));
            if (!values.equals(evaluated.values())) {
                next = settings.evaluateSetStatements(sessions, statements, values)
                        .settings();
            }
        }
        if (earlier != null) {
            notices.accept("The variables keep the values that they had when the script was stopped.");
        }
        settings = next;
        currentJob = ready;
        startedJobs++;
        return settings.applyTo(sessions);
    }

    /** Sets the command's start by {@link System#nanoTime}. A time that was saved since then is that of a concurrent run. */
    public void setCommandStart(long nanos) {
        commandStartNanos = nanos;
    }

    /** Returns whether all runs that share the work of this script must use one saved time. */
    public boolean savesTime() {
        return time != null && script.jobs().size() > 1;
    }

    /** Has the {@link #currentJob} stop if another run replaces the script's time. */
    public void guardTime(ChangeJob job) {
        FixedTime own = time;
        SessionSettings ofJob = settings;
        if (own != null) {
            job.requireBeforeContinuing(transactions -> saved.requireTime(own, ofJob, transactions));
        }
    }

    /** Returns the job that has begun last, with the run's time in its conditions. */
    public Job currentJob() {
        return Objects.requireNonNull(currentJob, "a job has begun");
    }

    private Job withFixedTime(Job job, JobConnectionFactory withSettings) throws SQLException {
        return time != null && job.needsFixedTime()
                ? job.withTask(time.writeIntoConditions(job.task(), withSettings))
                : job;
    }

    private void restoreTime(String name, JobConnectionFactory withSettings) throws SQLException {
        FixedTime earlier = saved.readTime(name, withSettings);
        if (earlier != null) {
            time = earlier;
            notices.accept("The conditions keep the time of the stopped run, " + earlier.describe() + ".");
        }
    }

    /** A run that joins or resumes this one must not find the values of the stopped run that this one replaces. */
    private void discardLaterVariables(SessionSettings first, JobConnectionFactory sessions) throws SQLException {
        List<SqlTemplate> statements = new ArrayList<>();
        for (int i = 1; i < jobNames.size(); i++) {
            List<SqlTemplate> ofJob = script.jobs().get(i).settings();
            statements.addAll(ofJob);
            if (jobsWithOutdatedVariables.contains(i)) {
                try (Connection connection = first.connectToSelectedDatabase(statements, sessions)) {
                    UserVariableStore.discardIfUnchanged(
                            connection, jobNames.get(i), Objects.requireNonNull(examinedVariables.get(i)));
                }
            } else if (mode == ResumeMode.RESTART && SessionSettings.assignsVariables(ofJob)) {
                try (Connection connection = first.connectToSelectedDatabase(statements, sessions)) {
                    UserVariableStore.remove(connection, jobNames.get(i));
                }
            }
        }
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

    private void checkRowLimit(SessionSettings ofNextJob, JobConnectionFactory sessions) throws SQLException {
        Long limit = maxRows;
        if (limit == null) {
            return;
        }
        SessionSettings later = ofNextJob;
        for (int i = startedJobs; i < (startedJobs == 0 ? script.jobs().size() : startedJobs + 1); i++) {
            Job job = script.jobs().get(i);
            later = i == startedJobs
                    ? later
                    : later.evaluateSetStatements(sessions, settingsOf(i), null).settings();
            JobConnectionFactory withSettings = later.applyTo(sessions);
            if (RowLimit.isExceeded(withFixedTime(job, withSettings).task(), withSettings, limit)) {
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
        return saved.hasVariables();
    }

    /** Deletes the script's saved time and variables, so that even a run with {@code --resume} computes new values. */
    public void finishScript(Connection connection) throws SQLException {
        saved.removeAll(connection, settings);
    }
}
