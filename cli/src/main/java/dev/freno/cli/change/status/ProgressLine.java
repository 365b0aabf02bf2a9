package dev.freno.cli.change.status;

import dev.freno.cli.terminal.DisplayFormat;
import dev.freno.client.Answer;
import dev.freno.server.events.DurationText;
import java.time.Duration;

/** Formats the progress of a run's current job, as in "50 %  600,000 deleted  10,000/s  done at 14:32". */
final class ProgressLine {
    private static final int BAR_WIDTH = 24;

    private ProgressLine() {}

    static String formatWithBar(RunStatus status) {
        double share = status.currentJob().completedShare();
        int filled = (int) (share * BAR_WIDTH);
        return (share < 0 ? "" : "[" + "#".repeat(filled) + ".".repeat(BAR_WIDTH - filled) + "]  ") + format(status);
    }

    static String format(RunStatus status) {
        String share = formatShare(status.currentJob());
        Answer refusal = status.refusalLasting(RunStatus.NOTICEABLE_WAIT);
        if (refusal != null) {
            return share + "held for "
                    + DurationText.formatDuration(status.timeInWait().toMillis()) + ": "
                    + WaitReasons.describeRefusal(refusal);
        }
        return share
                + formatRows(status)
                + formatEstimatedEnd(status)
                + (status.recentSlowdown().isEmpty() ? "" : "  slowed " + status.recentSlowdown());
    }

    private static String formatShare(JobProgress job) {
        if (job.completedShare() < 0) {
            return job.searchedShare() < 0 ? "" : DisplayFormat.formatPercent(job.searchedShare()) + " searched  ";
        }
        String percent = DisplayFormat.formatPercent(job.completedShare());
        return " ".repeat("100 %".length() - percent.length()) + percent + "  ";
    }

    private static String formatRows(RunStatus status) {
        RowTotals rows = status.currentJob().rowsOfAllRuns();
        boolean hasOneNumber = rows.tables().size() <= 1 || rows.isArchiveMove();
        return hasOneNumber
                ? RowTotals.formatNumber(rows.distinctRows()) + " " + rows.pastTenseVerb(status.verb()) + "  "
                        + RowTotals.formatNumber(status.speed().rowsPerSecond()) + "/s"
                : rows.describe("", status.verb());
    }

    private static String formatEstimatedEnd(RunStatus status) {
        Duration timeLeft = status.speed().timeLeft();
        return timeLeft == null
                ? ""
                : (status.currentJob().hasMatchesAhead() ? "  done at " : "  done by ")
                        + DisplayFormat.localTime(status.epochMillis() + timeLeft.toMillis())
                                .replaceFirst(":\\d\\d$", "");
    }
}
