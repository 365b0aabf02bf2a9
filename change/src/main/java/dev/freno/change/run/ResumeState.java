package dev.freno.change.run;

import dev.freno.change.checkpoint.Checkpoint;
import dev.freno.change.checkpoint.RowNames;
import dev.freno.change.plan.ChangePlan;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** What one run of a job has decided about its checkpoint, and what the job's script adds to that. Not thread-safe. */
public final class ResumeState {
    private boolean mayHaveGainedRows;
    private Set<String> runIdsOfEarlierJobs = Set.of();
    private @Nullable Checkpoint examinedByScript;
    private String checkpointAtWork = "";

    private @Nullable Checkpoint found;
    private @Nullable Checkpoint chosen;
    private boolean isShared;
    private boolean keepsRange;

    /** Names the checkpoints of the script's earlier jobs, while those jobs have only been examined. */
    public void followExaminedJobs(Set<String> earlierRunIds) {
        runIdsOfEarlierJobs = earlierRunIds;
    }

    /** Names the checkpoint on which another run of the command is at work; empty if there is none. */
    public void followRunAtWork(String checkpointName) {
        checkpointAtWork = checkpointName;
    }

    /** Lets a finished delete search for matching rows, and ask if it finds one; see {@link dev.freno.change.resume.DeleteOrder}. */
    public void suspectNewMatches() {
        mayHaveGainedRows = true;
    }

    /** Sets the checkpoint that has needed no question when the script began. */
    public void acceptExamination(@Nullable Checkpoint checkpoint) {
        examinedByScript = checkpoint;
    }

    /** Returns the checkpoint that makes each later run visit the job's rows again; null if the saved one can stay. */
    public @Nullable Checkpoint chooseReset(ChangePlan plan) {
        if (found == null || found.state() == Checkpoint.State.REPORTED) {
            return null;
        }
        if (chosen == null || (plan.canRestartFromFirstRow() && chosen.list() != null)) {
            return found.discarded();
        }
        // A stopped delete without a key always ends with a search of the whole table.
        boolean hasRange = plan.key().isUnique() || found.position().finished();
        return plan.canRestartFromFirstRow() && hasRange ? chosen.reopened() : null;
    }

    /** Returns the checkpoint as it was in {@code freno_jobs} when the job decided; null if there was none. */
    public @Nullable Checkpoint found() {
        return found;
    }

    /** Whether another run of the command is at work, whose job this run has joined. */
    public boolean isShared() {
        return isShared;
    }

    boolean mayHaveGainedRows() {
        return mayHaveGainedRows;
    }

    Set<String> runIdsOfEarlierJobs() {
        return runIdsOfEarlierJobs;
    }

    boolean wasExaminedByScript(Checkpoint checkpoint) {
        return checkpoint.equals(examinedByScript);
    }

    void recordDecision(@Nullable Checkpoint saved, @Nullable Checkpoint start) {
        found = saved;
        chosen = start;
    }

    /** Returns the checkpoint at which the job has decided to begin; null for a new job. */
    @Nullable Checkpoint chosen() {
        return chosen;
    }

    /** Only a planned job has its full name, because a tenant has a checkpoint of its own. */
    void joinRunAtWorkOn(String ownCheckpoint) {
        if (RowNames.hasName(checkpointAtWork, RowNames.withoutOrigin(ownCheckpoint))) {
            joinOtherRun();
        }
    }

    void joinOtherRun() {
        isShared = true;
        keepsRange = true;
    }

    /** Keeps the job from extending its range of keys to the rows that were added since, or from returning to its first row. */
    void keepRange() {
        keepsRange = true;
    }

    boolean keepsRange() {
        return keepsRange;
    }
}
