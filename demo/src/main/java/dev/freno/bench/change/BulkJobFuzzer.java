package dev.freno.bench.change;

import dev.freno.bench.change.JobTestCaseRunner.JobOutcome;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;

/**
 * A randomized test of {@code freno change}: runs generated jobs on a private database server, verifies their effects,
 * and counts the outcomes. Not thread-safe.
 */
public final class BulkJobFuzzer implements AutoCloseable {
    /**
     * The minimum fraction of generated jobs that must change rows and finish. Below it, the test proves too little.
     */
    private static final double MIN_FINISHED_FRACTION = 0.7;

    private static final int LONGEST_STORY = 60;
    private static final int LONGEST_LINE = 400;
    private static final int LONGEST_REFUSAL = 90;

    private final DatabaseProduct kind;
    private final TestDatabaseServer server;
    private final Map<JobOutcome, Integer> outcomes = new EnumMap<>(JobOutcome.class);
    private final Map<JobDisturbance, Integer> events = new EnumMap<>(JobDisturbance.class);
    private final Map<String, Integer> refusals = new TreeMap<>();
    private final Map<String, List<Long>> violatingSeeds = new TreeMap<>();
    private int jobs;
    private int executed;

    /**
     * The result of testing one generated job.
     *
     * @param caseLog a log of the job, its steps, and the events between the steps
     */
    public record TestCaseResult(boolean isViolation, String caseLog) {}

    /**
     * Starts the database server for the test, which takes a few seconds.
     *
     * @param mySqlRoot the directory in which MySQL is installed; only read for {@link DatabaseProduct#MYSQL}
     */
    public BulkJobFuzzer(DatabaseProduct kind, Path mySqlRoot) throws SQLException {
        this.kind = kind;
        this.server = TestDatabaseServer.start(kind, mySqlRoot);
    }

    /** Generates the job for this seed, runs the job, and verifies its effects. */
    public TestCaseResult run(long seed) throws SQLException {
        JobTestCase job = JobTestCaseGenerator.generate(kind, seed);
        jobs++;
        try (JobTestCaseRunner scenario = new JobTestCaseRunner(server, job, seed)) {
            try {
                JobOutcome outcome = scenario.runCase();
                recordOutcome(scenario, outcome);
                return new TestCaseResult(false, formatCaseLog(seed, job, scenario, outcome.name()));
            } catch (BulkJobGuarantee.Violation violation) {
                violatingSeeds
                        .computeIfAbsent(violation.kind, _ -> new ArrayList<>())
                        .add(seed);
                return new TestCaseResult(
                        true, formatCaseLog(seed, job, scenario, String.valueOf(violation.getMessage())));
            } catch (SQLException failure) {
                throw new SQLException(formatCaseLog(seed, job, scenario, "the oracle has failed"), failure);
            }
        }
    }

    private void recordOutcome(JobTestCaseRunner scenario, JobOutcome outcome) {
        outcomes.merge(outcome, 1, Integer::sum);
        if (outcome == JobOutcome.REFUSED || outcome == JobOutcome.GAVE_UP) {
            String message = scenario.refusalMessage().replaceAll("\\d+", "N").replaceAll("\\s+", " ");
            refusals.merge(truncateText(message, LONGEST_REFUSAL), 1, Integer::sum);
        } else if (scenario.changedOrderCount() > 0) {
            executed++;
            scenario.injectedDisturbances().forEach(event -> events.merge(event, 1, Integer::sum));
        }
    }

    private String formatCaseLog(long seed, JobTestCase job, JobTestCaseRunner scenario, String end) {
        StringBuilder text = new StringBuilder("%s, seed %d: %s\n  %s\n".formatted(kind, seed, end, job));
        scenario.eventLog().stream()
                .limit(LONGEST_STORY)
                .forEach(line -> text.append("  ")
                        .append(truncateText(line, LONGEST_LINE))
                        .append('\n'));
        return text.toString();
    }

    private static String truncateText(String text, int length) {
        return text.length() <= length ? text : text.substring(0, length) + "…";
    }

    /** Returns how many of the generated jobs have violated a guarantee of {@code freno change}. */
    public int violationCount() {
        return violatingSeeds.values().stream().mapToInt(List::size).sum();
    }

    /** Returns whether enough generated jobs were accepted, changed rows and finished for the test to be meaningful. */
    public boolean haveEnoughJobsFinished() {
        return executed >= MIN_FINISHED_FRACTION * jobs;
    }

    /** Returns a multi-line summary of the outcomes of all jobs so far. */
    public String summary() {
        StringBuilder text = new StringBuilder(String.format(
                Locale.ROOT,
                "%s: %,d jobs, %,d broke a property, %,d changed rows and reached their end\n",
                kind,
                jobs,
                violationCount(),
                executed));
        text.append("  outcomes: ").append(outcomes).append('\n');
        text.append("  events in the jobs that reached their end: ")
                .append(events)
                .append('\n');
        refusals.forEach((message, times) -> text.append("  ended " + times + " times with: " + message + "\n"));
        violatingSeeds.forEach((violation, seeds) -> text.append("  BROKEN " + seeds.size() + " times: " + violation
                + "; first seeds " + seeds.stream().limit(8).toList() + "\n"));
        return text.toString();
    }

    @Override
    public void close() throws SQLException {
        server.close();
    }
}
