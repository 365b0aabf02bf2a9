package dev.freno.cli.change.status;

import dev.freno.cli.terminal.DisplayFormat;
import dev.freno.client.Answer;
import java.time.Duration;
import java.util.List;

/** Formats the last line of a run: the changed rows, the duration, and the causes of waiting. */
record RunSummary(RunStatus status) {
    /** The summary leaves out waits that are shorter than this. */
    private static final long SHOWN_WAIT_MILLIS = 100;

    /** The summary names the longest causes. {@code --json} also has the others. */
    private static final int SHOWN_CAUSES = 5;

    String describeFinishedRun() {
        if (status.repeatsEarlierResult()) {
            return "An earlier run finished this job: " + describe(status.rowsOfEarlierRuns())
                    + ". Nothing was changed now. Run the same command again for a new job.";
        }
        RowTotals rows = status.rowsOfThisRun();
        return "Done: " + describe(rows) + (rows.tables().size() > 1 ? "," : "") + " in "
                + ProgressPrinter.formatJobTime(status.elapsed()) + "." + describeRowsAboveCount() + describeWaits()
                + describeEarlierRuns();
    }

    String describeStoppedRun() {
        double share = status.jobs().size() == 1 && status.hasUnfinishedJob()
                ? status.currentJob().completedShare()
                : -1;
        return "Stopped" + (share < 0 ? "" : " at " + DisplayFormat.formatPercent(share)) + ": "
                + describe(status.rowsOfThisRun()) + "." + describeTouchedKeys() + describeRowsAboveCount()
                + describeWaits()
                + (status.refusal() == null ? "" : " The job was waiting: " + describeRefusal() + ".")
                + describeEarlierRuns();
    }

    private String describe(RowTotals rows) {
        return rows.describe("", status.verb());
    }

    private String describeRefusal() {
        Answer refusal = status.refusal();
        return refusal == null ? "" : WaitReasons.describeRefusal(refusal);
    }

    private String describeEarlierRuns() {
        RowTotals earlier = status.rowsOfEarlierRuns();
        return earlier.totalRows() == 0 ? "" : " Earlier runs: " + describe(earlier) + ".";
    }

    private String describeTouchedKeys() {
        if (!status.hasUnfinishedJob() || status.currentJob().touchedKeys().isEmpty()) {
            return "";
        }
        JobProgress job = status.currentJob();
        boolean isOnlyJob = status.jobs().size() == 1;
        boolean namesTable = !job.table().isEmpty()
                && (!isOnlyJob || status.rowsOfThisRun().tables().size() > 1);
        return (isOnlyJob ? " This run" : " In this run, the last job") + " has only touched rows"
                + (namesTable ? " of " + job.table() : "") + " with " + job.touchedKeys() + ".";
    }

    private String describeRowsAboveCount() {
        long rows = status.jobs().stream()
                .mapToLong(JobProgress::rowsChangedAboveFirstCount)
                .sum();
        return rows == 0
                ? ""
                : " That is more than were counted: " + RowTotals.formatRows(rows)
                        + " began to match while the job ran.";
    }

    private String describeWaits() {
        Duration held = status.holds().total();
        String text = held.toMillis() < SHOWN_WAIT_MILLIS
                ? ""
                : " Held for " + ProgressPrinter.formatJobTime(held) + describeCausesOfHolds();
        String slowdowns = status.slowdowns().describeAll();
        if (!slowdowns.isEmpty()) {
            text += (text.isEmpty() ? " Slowed" : ", slowed") + " down " + slowdowns;
        }
        return text.isEmpty() ? "" : text + ".";
    }

    private String describeCausesOfHolds() {
        List<Holds.Hold> holds = status.holds().longestFirst();
        List<String> causes = holds.stream()
                .filter(hold -> hold.time().toMillis() >= SHOWN_WAIT_MILLIS)
                .limit(SHOWN_CAUSES)
                .map(hold -> ProgressPrinter.formatJobTime(hold.time()) + ": " + hold.description())
                .toList();
        String text =
                causes.size() > 1 ? String.join("; ", causes) : holds.getFirst().description();
        // The next sentence names the cause for which a stopped job was waiting.
        return text.equals(describeRefusal()) ? "" : " (" + text + ")";
    }
}
