package dev.freno.bench.users;

import dev.freno.lab.ChildProcess;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * One way to run the benchmark's job.
 *
 * @param name the label in tables and charts
 */
public record Contender(Kind kind, String name, Starter starter) {
    /** The application alone, which is the baseline of all latencies. */
    public static final Contender NO_JOB = new Contender(Kind.NONE, "no job", (_, _, _) -> RunningJob.NONE);

    private static final int ARCHIVER_CHUNK_ROWS = 1_000;

    /** The values of {@code --contender}, in the order of the report. */
    public enum Kind {
        NONE,
        FRENO,
        BESIDE,
        GENTLE,
        FULL,
        LOOP,
        SLEEP,
        ARCHIVER;

        /** Whether the report's ratios need this kind of contender in a scenario, or the report compares it there. */
        public boolean isUsualIn(LoadScenario scenario) {
            return switch (this) {
                case FRENO -> true;
                case NONE, GENTLE, SLEEP -> scenario.comparesLatency();
                case BESIDE, LOOP, ARCHIVER -> scenario != LoadScenario.BUSY;
                case FULL -> scenario == LoadScenario.BUSY;
            };
        }
    }

    /** Starts the job in the background. */
    interface Starter {
        RunningJob start(LatencyBenchDatabase primary, JobKind job, int version);
    }

    /** Returns a contender that runs {@code freno change} with the given launcher and flags. */
    public static Contender ofCommand(Kind kind, String name, List<String> launcher, String... flags) {
        return new Contender(kind, name, (primary, job, version) -> {
            List<String> command = new ArrayList<>(launcher);
            command.addAll(List.of("change", "--database", primary.jobUrl(), job.statement(version)));
            command.addAll(List.of(flags));
            return RunningJob.ofProcess(ChildProcess.start(command, primary.jobLog()));
        });
    }

    /** Returns a contender that loops over ranges of the primary key, and sleeps for a fixed time after each range. */
    public static Contender ofLoop(int sleepMillis) {
        return new Contender(
                sleepMillis == 0 ? Kind.LOOP : Kind.SLEEP,
                sleepMillis == 0 ? "a plain loop" : "a loop that sleeps " + sleepMillis + " ms",
                (primary, job, version) ->
                        KeyRangeLoop.start(primary, job.statement(version), Duration.ofMillis(sleepMillis)));
    }

    /** Returns a contender that runs pt-archiver, which can only delete, and only on MariaDB. */
    public static Contender ofArchiver(Path program) {
        return new Contender(
                Kind.ARCHIVER,
                "pt-archiver",
                (primary, _, version) -> RunningJob.ofProcess(ChildProcess.start(
                        List.of(
                                program.toString(),
                                "--source",
                                "h=127.0.0.1,P=" + primary.port() + ",u=job,D=bench,t=orders",
                                "--where",
                                JobKind.condition(version),
                                "--purge",
                                "--bulk-delete",
                                "--limit=" + ARCHIVER_CHUNK_ROWS,
                                "--commit-each",
                                "--no-check-charset",
                                "--no-version-check"),
                        primary.jobLog())));
    }
}
