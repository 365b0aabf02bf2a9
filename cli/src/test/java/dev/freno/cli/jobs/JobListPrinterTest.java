package dev.freno.cli.jobs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneId;
import java.time.ZonedDateTime;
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
    void manualShowsWhatIsPrinted() throws IOException {
        ZonedDateTime today = ZonedDateTime.now(ZoneId.systemDefault());
        List<ListedJob> jobs = List.of(
                new ListedJob(
                        "7f3a12",
                        ListedJob.State.WAITING,
                        "for db2",
                        today.withHour(14).withMinute(2).toInstant(),
                        62,
                        744_000,
                        "job",
                        "app3",
                        "DELETE FROM orders WHERE created < current_date - 90",
                        null),
                new ListedJob(
                        "91c0e5",
                        ListedJob.State.STOPPED,
                        "by its time limit",
                        today.withHour(6).withMinute(0).toInstant(),
                        18,
                        216_000,
                        "job",
                        "app1",
                        "UPDATE users SET mail = lower(mail) WHERE true",
                        null));
        List<String> lines = JobListPrinter.formatLines(jobs, Integer.MAX_VALUE, today.toInstant());
        assumeTrue(
                today.toLocalDate().equals(LocalDate.now(ZoneId.systemDefault())), "after midnight, times have a date");
        assertThat(Files.readString(Path.of("../docs/jobs.md"))).contains(String.join("\n", lines));
    }

    @Test
    void pipeGetsTheWholeStatement() {
        assertThat(formatLines(Integer.MAX_VALUE).getLast()).endsWith("1234567, 0)");
    }
}
