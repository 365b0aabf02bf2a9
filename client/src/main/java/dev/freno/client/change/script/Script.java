package dev.freno.client.change.script;

import dev.freno.client.change.plan.Task;
import dev.freno.client.change.sql.Sessions;
import dev.freno.client.change.sql.Template;
import java.sql.SQLException;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * The input of {@code freno change} as a list of jobs, all of which the engine accepts. {@link ScriptRun} runs them.
 *
 * <p>Immutable.
 *
 * @param notices sentences for the user, before the first job
 * @param firstValues the values of the variables that are set before the first job, which the check has computed
 */
public record Script(List<Job> jobs, List<String> notices, List<String> firstValues) {
    /** Advice can be refused in turn, with better advice: first for a LIMIT, and then for the missing WHERE. */
    private static final int MOST_ROUNDS = 20;

    /**
     * One statement, one move, or all statements with {@code {chunk}}.
     *
     * @param settings the {@code SET} and {@code COMMIT} statements between the previous job and this one
     * @param identity a hash of the script up to and including this job, from which the name of the job is made. So a
     *     later statement can be corrected without repeating this one. Empty if the input itself gives the job its
     *     name, as in earlier releases
     * @param sql the job's statements, abbreviated for people
     * @param warnings what will make the job slow
     */
    public record Job(Task task, List<Template> settings, String identity, String sql, List<String> warnings) {}

    /**
     * Checks the whole input, and changes no row. This is the only place that gives advice: a statement that another
     * class proposes is checked here in the same way as the input.
     *
     * @param input options, or statements with or without {@code {chunk}}. Each text can have several statements
     * @throws Refusal if the input cannot run in chunks
     * @throws SQLException if the database refuses a statement as it is
     */
    public static Script check(Task input, Sessions sessions) throws SQLException {
        return check(input, false, sessions);
    }

    /** The same for jobs that may have the option {@code --children-first}. */
    public static Script check(Task input, boolean childrenFirst, Sessions sessions) throws SQLException {
        try {
            return new ScriptPlanner(sessions, childrenFirst, false).plan(input);
        } catch (Refusal refusal) {
            throw withCheckedAdvice(refusal, childrenFirst, sessions);
        }
    }

    private static Refusal withCheckedAdvice(Refusal refusal, boolean childrenFirst, Sessions sessions)
            throws SQLException {
        Set<String> causes = new LinkedHashSet<>(List.of(String.valueOf(refusal.getMessage())));
        List<String> advice = refusal.advice();
        for (int round = 0; round < MOST_ROUNDS && !advice.isEmpty(); round++) {
            try {
                new ScriptPlanner(sessions, childrenFirst, true).plan(new Task.Statements(null, advice));
                return new Refusal(String.join("\n", causes), advice);
            } catch (Refusal next) {
                causes.add(String.valueOf(next.getMessage()));
                advice = next.advice().equals(advice) ? List.of() : next.advice();
            } catch (SQLException refused) {
                StatementSplitter.throwUnlessFinal(refused);
                causes.add(String.valueOf(refused.getMessage()));
                break;
            }
        }
        return new Refusal(String.join("\n", causes), List.of());
    }
}
