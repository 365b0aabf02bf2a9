package dev.freno.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.lab.Eventually;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;

/**
 * Runs {@code freno change} as a process, disturbs it at a random moment, and compares the tables with those that the
 * plain statement leaves. The moments are between the start of the process and its usual end.
 */
final class ChangeFaults implements AutoCloseable {
    private static final String STORE = "main1";

    /** On a busy machine, chunks of 5 ms shrink to a few rows, so a larger table would take minutes. */
    private static final int ROWS = 3_000;

    private static final int TRIES = 5;

    /** Each row shows whether it was changed once. */
    enum Work {
        ALL_ROWS(
                List.of("update accounts set times = times + 1"),
                List.of("UPDATE accounts SET times = times + 1 WHERE {chunk}")),
        BELOW_AVERAGE(
                List.of("update accounts set total = total + 900, times = times + 1"
                        + " where total < (select * from (select avg(total) from accounts) own)"),
                List.of(
                        "--update",
                        "accounts",
                        "--set",
                        "total = total + 900, times = times + 1",
                        "--where",
                        "total < (select * from (select avg(total) from accounts) own)")),
        ALONG_AN_INDEX(
                List.of("update accounts set times = times + 1 where created < '2020-02-01'"),
                List.of("--update", "accounts", "--set", "times = times + 1", "--where", "created < '2020-02-01'")),
        MOVE(
                List.of(
                        "insert into closed select * from accounts where total < 700",
                        "delete from accounts where total < 700"),
                List.of("--delete-from", "accounts", "--where", "total < 700", "--move-to", "closed"));

        private final List<String> plain;
        private final List<String> arguments;

        Work(List<String> plain, List<String> arguments) {
            this.plain = plain;
            this.arguments = arguments;
        }
    }

    private final TwinDatabases databases;
    private final Path directory;
    private final Random random;
    private final FakeFreno service = FakeFreno.ours();

    /** @param directory for what the processes print */
    ChangeFaults(TwinDatabases databases, Path directory, long seed) {
        this.databases = databases;
        this.directory = directory;
        this.random = new Random(seed);
        InstalledProgram.command(); // the first call installs it, which takes long
        hold(false);
    }

    /** Whether the service lets the jobs write. */
    private void hold(boolean isHeld) {
        service.checks("change", databases.storeType() + "/" + STORE, isHeld ? 429 : 200, isHeld ? 5 : 0, 1, "");
    }

    private void fill(Work work) throws SQLException {
        List<String> digits = new ArrayList<>();
        for (int digit = 0; digit < 10; digit++) {
            digits.add("(" + digit + ")");
        }
        String days = databases.kind() == TwinDatabases.Kind.POSTGRESQL ? "n % 60" : "interval n % 60 day";
        String columns = "(id int primary key, total int, created date, times int)";
        databases.fill(List.of(
                "create table digits (d int)",
                "insert into digits values " + String.join(", ", digits),
                "create table accounts " + columns,
                "create table closed " + columns,
                "create index by_created on accounts (created)",
                "insert into accounts select n, n * 7 % 1000, date '2020-01-01' + " + days + ", 0 from"
                        + " (select a.d * 10000 + b.d * 1000 + c.d * 100 + d.d * 10 + e.d as n"
                        + " from digits a, digits b, digits c, digits d, digits e) numbers where n < " + ROWS));
        TwinDatabases.execute(databases.plain(), work.plain);
    }

    private FrenoProcess start(Work work) {
        return FrenoProcess.start(
                directory,
                Stream.of(
                                List.of("change", "--database", databases.url(), "--chunk-time", "5ms"),
                                List.of("--freno", service.url(), "--store", STORE),
                                work.arguments)
                        .flatMap(List::stream)
                        .toArray(String[]::new));
    }

    /** How long the work takes if nothing disturbs it, in nanoseconds. */
    long undisturbed(Work work) throws SQLException {
        fill(work);
        long beganNanos = System.nanoTime();
        try (FrenoProcess job = start(work)) {
            assertThat(job.awaitExit()).as(job.logs()).isZero();
            long nanos = System.nanoTime() - beganNanos;
            compare("undisturbed", job);
            return nanos;
        }
    }

    /**
     * {@code kill -9}, and the same command until it is done.
     *
     * @return false if the first run had reported before that it was done
     */
    boolean kill(Work work, long usualNanos) throws SQLException {
        fill(work);
        long moment = (long) (random.nextDouble() * usualNanos);
        List<FrenoProcess> runs = new ArrayList<>();
        try {
            runs.add(start(work));
            await(moment, runs.getFirst());
            if (!runs.getFirst().isAlive()) {
                return false;
            }
            runs.getFirst().kill();
            if (runs.getFirst().out().contains("Done: ")) {
                return false;
            }
            finish(work, runs);
            compare(work + ", killed after " + moment / 1_000_000 + " ms", runs.toArray(FrenoProcess[]::new));
            return true;
        } finally {
            runs.forEach(FrenoProcess::close);
        }
    }

    /**
     * The same command again, while the first is at work or held.
     *
     * @return false if the first one was done before the second began: that one may then do the work again
     */
    boolean second(Work work, long usualNanos) throws SQLException {
        fill(work);
        long moment = (long) (random.nextDouble() * usualNanos);
        boolean isHeld = random.nextInt(3) == 0;
        List<FrenoProcess> runs = new ArrayList<>();
        try {
            runs.add(start(work));
            await(moment, runs.getFirst());
            hold(isHeld);
            runs.add(start(work));
            if (!runs.getFirst().isAlive() || isDone()) {
                return false;
            }
            await((long) (random.nextDouble() * usualNanos), runs.getLast());
            hold(false);
            runs.forEach(FrenoProcess::awaitExit);
            finish(work, runs);
            compare(
                    work + ", a second run after " + moment / 1_000_000 + " ms" + (isHeld ? ", held" : ""),
                    runs.toArray(FrenoProcess[]::new));
            return true;
        } finally {
            hold(false);
            runs.forEach(FrenoProcess::close);
        }
    }

    /** Runs the command until one of its runs has ended with 0. */
    private void finish(Work work, List<FrenoProcess> runs) {
        for (int tries = 0; runs.stream().allMatch(run -> run.awaitExit() != 0) && tries < TRIES; tries++) {
            runs.add(start(work));
        }
        assertThat(runs).as("one ends with 0").anyMatch(run -> run.awaitExit() == 0);
    }

    private static void await(long nanos, FrenoProcess job) {
        long beganNanos = System.nanoTime();
        Eventually.eventually("the moment has come", () -> System.nanoTime() - beganNanos >= nanos || !job.isAlive());
    }

    /** Whether the plain statement and the job have changed as much. */
    private boolean isDone() throws SQLException {
        return sum(databases.job()) == sum(databases.plain());
    }

    private static long sum(Connection connection) throws SQLException {
        try (Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery("select count(*) + sum(times) from accounts")) {
            row.next();
            return row.getLong(1);
        }
    }

    private void compare(String what, FrenoProcess... runs) throws SQLException {
        String difference =
                ChangeOracle.differences(databases.rows(databases.plain()), databases.rows(databases.job()));
        assertThat(difference)
                .as(() -> databases.kind() + ": " + what + "\n"
                        + String.join(
                                "\n", Stream.of(runs).map(FrenoProcess::logs).toList()))
                .isEmpty();
    }

    @Override
    public void close() {
        service.close();
    }
}
