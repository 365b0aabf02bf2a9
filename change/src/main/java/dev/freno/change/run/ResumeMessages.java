package dev.freno.change.run;

import dev.freno.change.checkpoint.Checkpoint;
import dev.freno.change.checkpoint.CheckpointStore.SavedCheckpoint;
import dev.freno.change.checkpoint.JobPosition;
import dev.freno.change.checkpoint.JobStatus;
import dev.freno.change.plan.ChangePlan;
import dev.freno.change.resume.RestartComparison;
import dev.freno.change.sql.JobStoppedException;
import dev.freno.change.sql.ResumeQuestion;
import dev.freno.change.sql.Sql.Parameter;
import dev.freno.change.table.RowKey;
import dev.freno.change.table.TableKey;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Types;
import java.util.Locale;
import java.util.stream.Collectors;

/** Words the questions and refusals about one checkpoint: how far its job has come, and what each answer would do to the rows. */
record ResumeMessages(Connection connection, ChangePlan plan, SavedCheckpoint saved) {
    ResumeQuestion askAboutIncrement() throws SQLException {
        return ask("Its changes can add up, so freno does not guess from the rows whether they are still there");
    }

    ResumeQuestion askAbout(RestartComparison.Result difference) throws SQLException {
        if (difference == RestartComparison.Result.UNKNOWN) {
            return ask("No query of this account can tell whether its statement would change the processed rows again");
        }
        if (isFinished()) {
            return ask("Its statement would now change rows again");
        }
        return ask(
                saved.checkpoint().list() == null
                        ? "Its statement would now also change rows before that key, as after a restore or after writes of the application"
                        : "Other rows match now than are left in its key list");
    }

    /**
     * For a new job, whose writes another statement has begun. The saved checkpoint is that of the other statement.
     *
     * @param runningId the id of the other job if that job is at work; otherwise empty
     */
    ResumeQuestion askAboutOtherJob(String otherSql, String runningId, boolean followsOtherJobs) throws SQLException {
        String subject = String.format(Locale.ROOT, "Another job (%.200s)", otherSql.replaceAll("\\s+", " "));
        return new ResumeQuestion(
                runningId.isEmpty()
                        ? describeProgress(subject, "at its last checkpoint")
                        : subject + " is still running, or was killed less than " + JobStatus.SILENCE.toSeconds()
                                + " s ago",
                "The changes of both jobs add up in the same columns",
                "works only with that job's own statement, and finishes that job",
                (followsOtherJobs
                                ? "runs the whole script again, also its finished statements. To skip those, give --restart to a command"
                                        + " that has only this statement and the later ones. That "
                                : "")
                        + "runs this statement from the first row, also for the rows that the other job has changed"
                        + adviseOnRowsOfOtherJob(runningId));
    }

    /** The key of a running job is outdated before the user can put it into a condition. */
    private String adviseOnRowsOfOtherJob(String runningId) throws SQLException {
        if (!runningId.isEmpty()) {
            return " or will change. If no row may get both changes, first end that job with freno jobs stop "
                    + runningId + ", and then repeat this command without an option";
        }
        String rest = describeRemainingRows();
        return rest.isEmpty()
                ? ""
                : ". To leave those out, make sure that the other job has not run since that checkpoint and will not run"
                        + " again, and add to the condition that " + rest;
    }

    JobStoppedException explainUnusableCheckpoint(String problem, boolean mayUseLastKey, JobOptions options)
            throws SQLException {
        String rest = mayUseLastKey ? describeRemainingRows() : "";
        String formerKey = mayUseLastKey ? "" : quoteLastKey();
        // Without a saved key order, a text key that has gained a shorter number looks like a migrated key.
        boolean mayBeUnchanged = !mayUseLastKey && saved.checkpoint().keyOrder().isEmpty();
        return new JobStoppedException("the job that was stopped on " + saved.savedAt() + " cannot resume: " + problem
                + (formerKey.isEmpty() ? "" : ". The job had followed the former order up to (" + formerKey + ")")
                + ". Nothing was changed now. "
                + (mayBeUnchanged
                        ? "If no migration has changed the key, finish the job with the earlier release of freno. "
                        : "")
                + "To start at the first row, "
                + (options.isCommand() ? "add --restart" : "give the job another name")
                + (plan.repeatSafety().mayAccumulate()
                        ? ". First undo this job's remaining changes, or the new job makes them a second time"
                        : "")
                + (rest.isEmpty() ? "" : ". To change only the other rows, also add to the condition that " + rest));
    }

    private ResumeQuestion ask(String reason) throws SQLException {
        String resume = isFinished()
                ? "changes no further row for this job"
                : saved.checkpoint().list() == null
                        ? "changes only the rows after that key, and leaves out the rows that were added since the job began"
                                + warnOfUnknownKeyOrder()
                        : "changes only the rows that are left in the key list";
        String processedRows = plan.repeatSafety().mayAccumulate()
                ? ", so a processed row that still matches gets the job's change a second time"
                : plan.isDelete() ? "" : ", which overwrites what was written to them since";
        return new ResumeQuestion(
                describeProgress("The job", "when it was stopped"),
                reason,
                resume,
                "starts at the first row, and " + (plan.isDelete() ? "deletes" : "changes") + " all rows that match now"
                        + processedRows);
    }

    private String describeProgress(String subject, String moment) throws SQLException {
        JobPosition position = saved.checkpoint().position();
        String rows = String.format(Locale.ROOT, "%,d row%s", position.changed(), position.changed() == 1 ? "" : "s");
        if (isFinished()) {
            return subject + " had changed " + rows + " when it finished on " + saved.savedAt()
                    + ", but its command did not end";
        }
        String key = formatLastKey();
        return subject + " had changed " + rows + " " + moment + " on " + saved.savedAt()
                + (key.isEmpty() ? "" : ", after the key " + key);
    }

    private String describeRemainingRows() throws SQLException {
        Checkpoint checkpoint = saved.checkpoint();
        String key = checkpoint.postponed().isEmpty() ? formatLastKey() : "";
        return key.isEmpty() || ResumeCheck.hasKeyOfOtherOrder(connection, saved, plan)
                ? ""
                : "(" + ResumeCheck.keyColumns(checkpoint, plan) + ") is above (" + key + ")" + warnOfUnknownKeyOrder();
    }

    private String warnOfUnknownKeyOrder() {
        Checkpoint checkpoint = saved.checkpoint();
        return checkpoint.keyOrder().isEmpty() && !checkpoint.keyColumns().equals(TableKey.NO_KEY)
                ? ". That is right only if no migration has reordered the key since, as by another type or collation,"
                        + " which a checkpoint from before freno 2.0 does not record"
                : "";
    }

    private String formatLastKey() throws SQLException {
        Checkpoint checkpoint = saved.checkpoint();
        String doneTo = checkpoint.position().doneTo();
        return doneTo == null
                        || isFinished()
                        || checkpoint.list() != null
                        || checkpoint.keyColumns().equals(TableKey.NO_KEY)
                ? ""
                : PositionFormatter.formatSavedKey(connection, plan, saved, RowKey.decode(doneTo));
    }

    /** Formats the checkpoint's last key as quoted text, because a migration has changed the key column's type or collation. */
    private String quoteLastKey() {
        String doneTo = saved.checkpoint().position().doneTo();
        return doneTo == null || !saved.checkpoint().postponed().isEmpty()
                ? ""
                : RowKey.decode(doneTo).parts().stream()
                        .map(part -> plan.literals().format(new Parameter(Types.VARCHAR, part)))
                        .collect(Collectors.joining(", "));
    }

    private boolean isFinished() {
        return saved.checkpoint().position().finished();
    }
}
