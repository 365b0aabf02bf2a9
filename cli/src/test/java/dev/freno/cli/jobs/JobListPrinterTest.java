package dev.freno.cli.jobs;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;

class JobListPrinterTest {
    private static final String STATEMENT = "DELETE FROM orders\n  WHERE id IN (" + "1234567, ".repeat(100) + "0)";

    private static List<String> formatLines(int columns) {
        ListedJob job =
                new ListedJob("7f3a12", ListedJob.State.RUNNING, "", null, 62, 744_000, "job", "app3", STATEMENT, null);
        return JobListPrinter.formatLines(List.of(job), columns, Instant.EPOCH);
    }

    @Test
    void narrowTerminalGetsAFewLinesForEachJobThatBreakBetweenWords() {
        assertThat(formatLines(60))
                .containsExactly(
                        "7f3a12  runs",
                        "        62 % done, 744,000 changed, by job on app3",
                        "        DELETE FROM orders WHERE id IN (1234567, 1234567,",
                        "        1234567, 1234567, 1234567, 1234567, 1234567,",
                        "        1234567, 1234567, 1234567, 1234567, 1234567, …");
    }

    @Test
    void wideTerminalGetsATableWithShortenedStatements() {
        assertThat(formatLines(90))
                .containsExactly(
                        "ID      STATE  DONE  CHANGED  BY           STATEMENT",
                        "7f3a12  runs   62 %  744,000  job on app3  DELETE FROM orders WHERE id IN (1234567, …");
    }

    @Test
    void pipeGetsTheWholeStatement() {
        assertThat(formatLines(Integer.MAX_VALUE).getLast()).endsWith("1234567, 0)");
    }
}
