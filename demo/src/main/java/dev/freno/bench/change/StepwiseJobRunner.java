package dev.freno.bench.change;

import dev.freno.client.change.ChangeJob;
import dev.freno.client.change.StepResult;
import dev.freno.client.change.plan.ChangeTask;
import dev.freno.client.change.script.Script;
import dev.freno.client.change.script.ScriptRun;
import dev.freno.client.change.sql.JobConnectionFactory;
import dev.freno.client.change.sql.RefusedException;
import dev.freno.client.change.sql.SqlFailure;
import dev.freno.client.change.sql.TableRowCount;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Simulates one run of {@code freno change}, step by step. Calls the same classes as the real command, but with a fixed
 * chunk size, and without pauses, throttling or output.
 */
final class StepwiseJobRunner implements AutoCloseable {
    /** The number of consecutive failures that {@code freno change} tolerates. */
    private static final int MAX_FAILURES = 10;

    private final ChangeTask input;
    private final boolean deletesChildrenFirst;
    private final String name;
    private final long typedNanos;
    private final int chunkRows;
    private final JdbcFaultInjector network;
    private final JobConnectionFactory sessions;

    private final List<ChangeJob> finishedJobs = new ArrayList<>();
    private final Map<String, Long> counts = new TreeMap<>();
    private @Nullable ValidatedSqlScript checked;
    private @Nullable ChangeJob job;
    private StepResult.RestartBehavior afterStop = StepResult.RestartBehavior.RESUMES;
    private boolean wasAccepted;
    private boolean hasResumed;
    private boolean hasWorked;
    private int failures;

    private record ValidatedSqlScript(List<Script.Job> jobs, ScriptRun run) {}

    /**
     * Creates a simulated run of {@code freno change} with the given command-line arguments.
     *
     * @param typedNanos when the user started the command, by {@link System#nanoTime}
     */
    StepwiseJobRunner(List<String> arguments, String name, long typedNanos, int chunkRows, JdbcFaultInjector network) {
        this.input = parseTask(arguments);
        this.deletesChildrenFirst = arguments.contains("--children-first");
        this.name = name;
        this.typedNanos = typedNanos;
        this.chunkRows = chunkRows;
        this.network = network;
        this.sessions = network::connect;
    }

    private static ChangeTask parseTask(List<String> words) {
        return switch (words.getFirst()) {
            case "--delete-from" ->
                new ChangeTask.Delete(words.get(1), words.get(3), words.contains("--move-to") ? words.getLast() : null);
            case "--update" -> new ChangeTask.Update(words.get(1), words.get(3), words.get(5));
            case "--table" -> new ChangeTask.Statements(words.get(1), words.subList(2, words.size()));
            default -> new ChangeTask.Statements(null, words);
        };
    }

    /** Advances the job by one step, which executes at most one transaction. */
    JobStepResult runNextStep() {
        try {
            ChangeJob current = job == null ? startNextJob() : job;
            return switch (current.runNextStep()) {
                case StepResult.JobReady ready -> onJobReady(current, ready);
                case StepResult.MatchingRowsFound noted ->
                    new JobStepResult.Running("listed " + noted.rows() + " keys " + noted.reason());
                case StepResult.HousekeepingDone _ -> new JobStepResult.Running("housekeeping");
                case StepResult.ChunkDone done -> {
                    failures = 0;
                    hasWorked = true;
                    yield done.isLast()
                            ? onJobFinished(current, done.tables(), done.kept())
                            : new JobStepResult.Running("chunk");
                }
                case StepResult.Failed(SqlFailure failure) -> retryOrFail(failure);
            };
        } catch (SQLException failure) {
            // After this error, a real "freno change" process would exit. The test retries, like a user who runs the
            // command again.
            return retryOrFail(SqlFailure.of(failure));
        } catch (RefusedException refusal) {
            return new JobStepResult.Refused(String.valueOf(refusal.getMessage()), refusal.advice());
        } catch (NumberFormatException crash) {
            return new JobStepResult.Failed(crash.toString());
        } catch (IllegalArgumentException | IllegalStateException refusal) {
            return new JobStepResult.Refused(String.valueOf(refusal.getMessage()), List.of());
        } catch (RuntimeException crash) {
            return new JobStepResult.Failed(crash + " at " + crash.getStackTrace()[0]);
        }
    }

    private ChangeJob startNextJob() throws SQLException {
        if (checked == null) {
            Script script = Script.validate(input, deletesChildrenFirst, sessions);
            checked = new ValidatedSqlScript(script.jobs(), new ScriptRun(script, null, _ -> {}));
        }
        String jobName = name + " " + finishedJobs.size();
        JobConnectionFactory withSettings = checked.run().beginNextJob(jobName, sessions);
        ChangeJob.Options options =
                new ChangeJob.Options(jobName, typedNanos, Duration.ofSeconds(1), chunkRows, deletesChildrenFirst);
        job = new ChangeJob(checked.jobs().get(finishedJobs.size()).task(), options, withSettings, _ -> {});
        return job;
    }

    private JobStepResult onJobReady(ChangeJob current, StepResult.JobReady ready) throws SQLException {
        wasAccepted = true;
        afterStop = ready.restartBehavior();
        hasResumed |= finishedJobs.isEmpty() && !ready.savedAt().isEmpty();
        return ready.isDone()
                ? onJobFinished(current, ready.tables(), 0)
                : new JobStepResult.Running("ready, " + afterStop);
    }

    private JobStepResult onJobFinished(ChangeJob current, List<TableRowCount> tables, long keptRows)
            throws SQLException {
        network.cancelFault();
        tables.forEach(count -> counts.merge(count.table(), count.rows(), Long::sum));
        Optional<String> advice = Optional.of(keptRows > 0 ? current.sqlToChangeSkippedRows() : "")
                .filter(sql -> !sql.isEmpty());
        finishedJobs.add(current);
        current.close();
        job = null;
        ValidatedSqlScript script = Objects.requireNonNull(checked);
        if (keptRows == 0 && finishedJobs.size() < script.jobs().size()) {
            return new JobStepResult.Running("the next statement");
        }
        if (keptRows == 0 || tables.stream().anyMatch(count -> count.action() == TableRowCount.Action.DELETED)) {
            script.run().finishScript();
            for (ChangeJob finished : finishedJobs) {
                finished.markResultShownToUser();
            }
        }
        return new JobStepResult.Finished(hasWorked ? Optional.of(counts) : Optional.empty(), keptRows, advice);
    }

    private JobStepResult retryOrFail(SqlFailure failure) {
        boolean givesUp = failure.kind() == SqlFailure.Kind.FINAL
                || (failure.kind() != SqlFailure.Kind.BUSY && ++failures > MAX_FAILURES);
        return givesUp
                ? new JobStepResult.Failed(failure.message())
                : new JobStepResult.Running("retry: " + failure.message());
    }

    /** Returns true if the final message of a stopped job advises the user to run the same command again. */
    boolean isSafeToRerun() {
        return afterStop != StepResult.RestartBehavior.STARTS_OVER;
    }

    boolean hasCheckpoint() {
        return afterStop == StepResult.RestartBehavior.RESUMES;
    }

    boolean wasJobAccepted() {
        return wasAccepted;
    }

    /** Returns true if this run's first statement has resumed from the checkpoint of an earlier run. */
    boolean hasResumed() {
        return hasResumed;
    }

    static boolean errorSuggestsNewJobName(String message) {
        return message.contains("another name") || message.contains("--name");
    }

    /** Splits the SQL that freno advises into statements at semicolons, which no generated key value contains. */
    static List<String> splitStatements(String advice) {
        return List.of(advice.strip().split(";\\s*", 0));
    }

    @Override
    public void close() {
        if (job != null) {
            job.close();
        }
    }
}
