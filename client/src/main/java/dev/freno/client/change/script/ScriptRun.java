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
 * One run of a script. For each job in turn, the caller calls {@link #begin}, and runs a {@code ChangeJob} with the
 * sessions that it returns. After the last job, and not before, the caller calls {@link #end} and reports all jobs.
 * Until then, a finished job remains finished in {@code freno_jobs}, so a resumed script does not repeat it.
 *
 * <p>Confined to a thread.
 */
public final class ScriptRun {
    private final Script script;
    private final @Nullable Long mostRows;
    private final Consumer<String> notices;
    private final List<Saved> saved = new ArrayList<>();
    private SessionSettings settings = SessionSettings.NONE;
    private int begun;

    /** Where the variables of a job are saved. */
    private record Saved(Sessions sessions, String job) {}

    /** @param mostRows how many rows each statement may match; null for any number */
    public ScriptRun(Script script, @Nullable Long mostRows, Consumer<String> notices) {
        this.script = script;
        this.mostRows = mostRows;
        this.notices = notices;
    }

    /**
     * Executes the settings before the next job.
     *
     * @param name of the job, under which the values of its variables are saved; null for a dry run
     * @return the sessions for the job
     * @throws IllegalArgumentException if too many rows match. Before the first job, the rows of all jobs are counted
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

    /** Returns the values of another run, if that has saved its own first. */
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

    /** Statements, each with its semicolon, that give another script the settings of the current job. */
    public String settingsAsScript() {
        return settings.asScript();
    }

    /** Forgets the values of the variables, so that the next run computes new ones. */
    public void end() throws SQLException {
        for (Saved values : saved) {
            try (Connection connection = values.sessions().open()) {
                SavedVariables.remove(connection, values.job());
            }
        }
    }
}
