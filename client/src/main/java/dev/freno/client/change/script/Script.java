package dev.freno.client.change.script;

import dev.freno.client.change.plan.ChangeTask;
import dev.freno.client.change.sql.JobConnectionFactory;
import dev.freno.client.change.sql.RefusedException;
import dev.freno.client.change.sql.SqlTemplate;
import java.sql.SQLException;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * The validated input of {@code freno change}, as a list of jobs that {@link ScriptRun} runs in order.
 *
 * <p>Immutable.
 *
 * @param notices messages for the user, to print before the first job
 * @param firstValues the values of the user variables that are set before the first job, as computed during validation
 */
public record Script(List<Job> jobs, List<String> notices, List<String> firstValues) {
    /**
     * The maximum number of times that suggested SQL is checked and corrected again. For example, a first correction
     * removes a {@code LIMIT}, and a second correction adds a missing {@code WHERE}.
     */
    private static final int MAX_ADVICE_ROUNDS = 20;

    /**
     * One job of a script: a single statement, a move (copy and delete), or all statements that contain
     * {@code {chunk}}.
     *
     * @param settings the {@code SET} and {@code COMMIT} statements between the previous job and this job
     * @param identity a hash of the script up to and including this job, from which the job's name is derived. A later
     *     statement can thus be corrected without repeating this job. Empty if the name is derived from the whole
     *     input, as in earlier releases
     * @param sql the job's statements, abbreviated for messages
     * @param warnings warnings for the user, such as a table scan in every chunk
     */
    public record Job(
            ChangeTask task, List<SqlTemplate> settings, String identity, String sql, List<String> warnings) {}

    /**
     * Validates the whole input without changing any row. If the input is refused, any suggested replacement is
     * validated in the same way before it is shown to the user.
     *
     * @param input the command's options, or statements with or without {@code {chunk}}; each text can hold several
     *     statements
     * @throws RefusedException if the input cannot run in chunks
     * @throws SQLException if the database rejects a statement as written
     */
    public static Script validate(ChangeTask input, JobConnectionFactory sessions) throws SQLException {
        return validate(input, false, sessions);
    }

    /** Validates the whole input without changing any row, optionally for {@code --children-first}. */
    public static Script validate(ChangeTask input, boolean childrenFirst, JobConnectionFactory sessions)
            throws SQLException {
        try {
            return new ScriptPlanner(sessions, childrenFirst, false).plan(input);
        } catch (RefusedException refusal) {
            throw validateSuggestedRewrite(refusal, childrenFirst, sessions);
        }
    }

    private static RefusedException validateSuggestedRewrite(
            RefusedException refusal, boolean childrenFirst, JobConnectionFactory sessions) throws SQLException {
        Set<String> causes = new LinkedHashSet<>(List.of(String.valueOf(refusal.getMessage())));
        List<String> advice = refusal.advice();
        for (int round = 0; round < MAX_ADVICE_ROUNDS && !advice.isEmpty(); round++) {
            try {
                new ScriptPlanner(sessions, childrenFirst, true).plan(new ChangeTask.Statements(null, advice));
                return new RefusedException(refusal.reason(), String.join("\n", causes), advice);
            } catch (RefusedException next) {
                causes.add(String.valueOf(next.getMessage()));
                advice = next.advice().equals(advice) ? List.of() : next.advice();
            } catch (SQLException refused) {
                ChunkedStatementRewriter.rethrowIfRetryable(refused);
                causes.add(String.valueOf(refused.getMessage()));
                break;
            }
        }
        return new RefusedException(refusal.reason(), String.join("\n", causes), List.of());
    }
}
