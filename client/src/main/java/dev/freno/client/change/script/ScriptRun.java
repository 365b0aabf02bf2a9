package dev.freno.client.change.script;

import dev.freno.client.change.checkpoint.SavedVariables;
import dev.freno.client.change.script.Script.Job;
import dev.freno.client.change.sql.Sessions;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One run of a script. For each job in turn, call {@link #begin}, and run a {@code ChangeJob} with the returned
 * sessions. Call {@link #end}, and mark the jobs as reported, only after the last job. Until then, finished jobs stay
 * marked as finished in {@code freno_jobs}, so that a resumed script does not repeat them.
 *
 * <p>Not thread-safe.
 */
public final class ScriptRun {
    private final Script script;
    private final @Nullable Long mostRows;
    private final Consumer<String> notices;
    private final List<Saved> saved = new ArrayList<>();
    private SessionSettings settings = SessionSettings.NONE;
    private int begun;

    /** Identifies the row of {@code freno_jobs} that holds the saved user variables of one job. */
    private record Saved(Sessions sessions, String job) {}

    /**
     * Creates a run of a script, without accessing the database.
     *
     * @param mostRows the maximum number of rows that each statement may match ({@code --at-most}); null for no limit
     */
    public ScriptRun(Script script, @Nullable Long mostRows, Consumer<String> notices) {
        this.script = script;
        this.mostRows = mostRows;
        this.notices = notices;
    }

    /**
     * Applies the {@code SET} statements that precede the script's next job.
     *
     * @param name the job's name, under which the values of its user variables are saved; null for a dry run
     * @return the source of connections for the job, with the settings applied
     * @throws IllegalArgumentException if more rows match than {@code --at-most} allows. Before the first job, the rows
     *     of all jobs are counted
     */
    public Sessions begin(@Nullable String name, Sessions sessions) throws SQLException {
        Job job = script.jobs().get(begun);
        boolean savesValues = name != null && SessionSettings.assignsVariables(job.settings());
        List<String> earlier = null;
        if (name != null && savesValues) {
            try (Connection connection = settings.inDatabaseAfter(job.settings(), sessions)) {
                earlier = SavedVariables.read(connection, name);
            }
        }
        SessionSettings before = settings;
        SessionSettings.Evaluated evaluated = before.evaluate(
                sessions, job.settings(), earlier == null && begun == 0 ? script.firstValues() : earlier);
        settings = evaluated.settings();
        checkRowLimit(sessions);
        if (name != null && savesValues) {
            List<String> values = earlier == null ? save(name, evaluated.values(), sessions) : earlier;
            settings = before.evaluate(sessions, job.settings(), values).settings();
            saved.add(new Saved(settings.applyTo(sessions), name));
            if (earlier != null) {
                notices.accept("The variables keep the values that they had when the script was first started.");
            }
        }
        begun++;
        return settings.applyTo(sessions);
    }

    /** Saves the values of a job's variables, and returns the stored values, which may be from a concurrent run. */
    private List<String> save(String name, List<String> values, Sessions sessions) throws SQLException {
        try (Connection connection = settings.applyTo(sessions).open()) {
            return SavedVariables.writeIfAbsent(connection, name, values, notices);
        }
    }

    private void checkRowLimit(Sessions sessions) throws SQLException {
        Long limit = mostRows;
        if (limit == null) {
            return;
        }
        SessionSettings later = settings;
        for (int i = begun; i < (begun == 0 ? script.jobs().size() : begun + 1); i++) {
            Job job = script.jobs().get(i);
            later = i == begun
                    ? later
                    : later.evaluate(sessions, job.settings(), null).settings();
            if (RowLimit.isExceeded(job.task(), later.applyTo(sessions), limit)) {
                throw new IllegalArgumentException(String.format(
                        Locale.ROOT,
                        "more rows match than --at-most %,d allows, so %s:\n  %s",
                        limit,
                        begun == 0 ? "nothing was changed" : "the script stops before this statement",
                        job.sql()));
            }
        }
    }

    /** Returns the current job's session settings as SQL statements, each terminated by a semicolon. */
    public String settingsAsScript() {
        return settings.asScript();
    }

    /** Deletes the saved values of the script's variables, so that the next run computes new values. */
    public void end() throws SQLException {
        for (Saved values : saved) {
            try (Connection connection = values.sessions().open()) {
                SavedVariables.remove(connection, values.job());
            }
        }
    }
}
