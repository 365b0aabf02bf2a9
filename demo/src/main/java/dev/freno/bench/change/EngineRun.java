package dev.freno.bench.change;

import dev.freno.client.change.ChangeJob;
import dev.freno.client.change.Step;
import dev.freno.client.change.plan.Task;
import dev.freno.client.change.script.Refusal;
import dev.freno.client.change.script.Script;
import dev.freno.client.change.script.ScriptRun;
import dev.freno.client.change.sql.Sessions;
import dev.freno.client.change.sql.SqlFailure;
import dev.freno.client.change.sql.TableCount;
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
final class EngineRun implements AutoCloseable {
    /** The number of consecutive failures that {@code freno change} tolerates. */
    private static final int MOST_FAILURES = 10;

    private final Task input;
    private final boolean deletesChildrenFirst;
    private final String name;
    private final long typedNanos;
    private final int chunkRows;
    private final FaultyNetwork network;
    private final Sessions sessions;

    private final List<ChangeJob> finishedJobs = new ArrayList<>();
    private final Map<String, Long> counts = new TreeMap<>();
    private @Nullable CheckedScript checked;
    private @Nullable ChangeJob job;
    private Step.AfterStop afterStop = Step.AfterStop.RESUMES;
    private boolean wasAccepted;
    private boolean hasResumed;
    private boolean hasWorked;
    private int failures;

    private record CheckedScript(List<Script.Job> jobs, ScriptRun run) {}

    /**
     * Creates a simulated run of {@code freno change} with the given command-line arguments.
     *
     * @param typedNanos when the user started the command, by {@link System#nanoTime}
     */
    EngineRun(List<String> arguments, String name, long typedNanos, int chunkRows, FaultyNetwork network) {
        this.input = task(arguments);
        this.deletesChildrenFirst = arguments.contains("--children-first");
        this.name = name;
        this.typedNanos = typedNanos;
        this.chunkRows = chunkRows;
        this.network = network;
        this.sessions = network::connect;
    }

    private static Task task(List<String> words) {
        return switch (words.getFirst()) {
            case "--delete-from" ->
                new Task.Delete(words.get(1), words.get(3), words.contains("--move-to") ? words.getLast() : null);
            case "--update" -> new Task.Update(words.get(1), words.get(3), words.get(5));
            case "--table" -> new Task.Statements(words.get(1), words.subList(2, words.size()));
            default -> new Task.Statements(null, words);
        };
    }

    /** Advances the job by one step, which executes at most one transaction. */
    Progress next() {
        try {
            ChangeJob current = job == null ? startNextJob() : job;
            return switch (current.next()) {
                case Step.Ready ready -> begin(current, ready);
                case Step.Noted noted -> new Progress.Running("listed " + noted.rows() + " keys " + noted.reason());
                case Step.Housekeeping _ -> new Progress.Running("housekeeping");
                case Step.Done done -> {
                    failures = 0;
                    hasWorked = true;
                    yield done.isLast() ? finish(current, done.tables(), done.kept()) : new Progress.Running("chunk");
                }
                case Step.Failed(SqlFailure failure) -> retry(failure);
            };
        } catch (SQLException failure) {
            // The real command would exit here. Retrying simulates a user who runs the command again.
            return retry(SqlFailure.of(failure));
        } catch (Refusal refusal) {
            return new Progress.Refused(String.valueOf(refusal.getMessage()), refusal.advice());
        } catch (NumberFormatException crash) {
            return new Progress.Failed(crash.toString());
        } catch (IllegalArgumentException | IllegalStateException refusal) {
            return new Progress.Refused(String.valueOf(refusal.getMessage()), List.of());
        } catch (RuntimeException crash) {
            return new Progress.Failed(crash + " at " + crash.getStackTrace()[0]);
        }
    }

    private ChangeJob startNextJob() throws SQLException {
        if (checked == null) {
            Script script = Script.check(input, deletesChildrenFirst, sessions);
            checked = new CheckedScript(script.jobs(), new ScriptRun(script, null, _ -> {}));
        }
        String jobName = name + " " + finishedJobs.size();
        Sessions withSettings = checked.run().begin(jobName, sessions);
        ChangeJob.Options options =
                new ChangeJob.Options(jobName, typedNanos, Duration.ofSeconds(1), chunkRows, deletesChildrenFirst);
        job = new ChangeJob(checked.jobs().get(finishedJobs.size()).task(), options, withSettings, _ -> {});
        return job;
    }

    private Progress begin(ChangeJob current, Step.Ready ready) throws SQLException {
        wasAccepted = true;
        afterStop = ready.afterStop();
        hasResumed |= finishedJobs.isEmpty() && !ready.since().isEmpty();
        return ready.isDone() ? finish(current, ready.tables(), 0) : new Progress.Running("ready, " + afterStop);
    }

    private Progress finish(ChangeJob current, List<TableCount> tables, long keptRows) throws SQLException {
        network.cancelFault();
        tables.forEach(count -> counts.merge(count.table(), count.rows(), Long::sum));
        Optional<String> advice =
                Optional.of(keptRows > 0 ? current.keptRowsStatement() : "").filter(sql -> !sql.isEmpty());
        finishedJobs.add(current);
        current.close();
        job = null;
        CheckedScript script = Objects.requireNonNull(checked);
        if (keptRows == 0 && finishedJobs.size() < script.jobs().size()) {
            return new Progress.Running("the next statement");
        }
        if (keptRows == 0 || tables.stream().anyMatch(count -> count.action() == TableCount.Action.DELETED)) {
            script.run().end();
            for (ChangeJob finished : finishedJobs) {
                finished.report();
            }
        }
        return new Progress.Finished(hasWorked ? Optional.of(counts) : Optional.empty(), keptRows, advice);
    }

    private Progress retry(SqlFailure failure) {
        boolean givesUp = failure.kind() == SqlFailure.Kind.FINAL
                || (failure.kind() != SqlFailure.Kind.BUSY && ++failures > MOST_FAILURES);
        return givesUp ? new Progress.Failed(failure.message()) : new Progress.Running("retry: " + failure.message());
    }

    /** Returns true if the final message of a stopped job advises the user to run the same command again. */
    boolean advisesSameCommand() {
        return afterStop != Step.AfterStop.STARTS_OVER;
    }

    boolean hasCheckpoint() {
        return afterStop == Step.AfterStop.RESUMES;
    }

    boolean wasAccepted() {
        return wasAccepted;
    }

    /** Returns true if this run's first statement has resumed from the checkpoint of an earlier run. */
    boolean hasResumed() {
        return hasResumed;
    }

    static boolean advisesAnotherName(String message) {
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
