package dev.freno.bench;

import dev.freno.client.Freno;
import dev.freno.client.Throttler;
import dev.freno.lab.DatabaseAccount;
import dev.freno.lab.Eventually;
import dev.freno.lab.LogicalSlotConsumer;
import dev.freno.lab.PostgresCluster;
import dev.freno.lab.PostgresReplicationMonitor;
import dev.freno.lab.PostgresServer;
import dev.freno.lab.TestClusterConfig;
import java.io.IOException;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.SplittableRandom;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.function.Predicate;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Compares ways to throttle a bulk DELETE on PostgreSQL: fixed sleeps and checks with freno. Meanwhile an application
 * writes, the standby is slow at times, and the consumer of a replication slot stalls at times. Reports the job's
 * speed, the standby's lag, and whether the slot was invalidated.
 */
@Command(
        name = "postgresql",
        description = "How a bulk DELETE on PostgreSQL treats a standby and a replication slot, by how it waits.")
final class PostgresBench extends Bench.RepeatedBench {
    private static final int CHUNK = 5_000;
    private static final Duration JOB_TIME_LIMIT = Duration.ofSeconds(40);

    /**
     * The benchmark injects each of its faults (a slow standby, a stalled consumer of a replication slot) once in this
     * period, at a random offset.
     */
    private static final Duration CYCLE = Duration.ofSeconds(40);

    private static final Duration SLOW_DURATION = Duration.ofSeconds(12);

    /**
     * While the benchmark slows down the standby, WAL replay runs for only this fraction of the time. In practice it
     * runs slightly longer, because pausing the process takes time.
     */
    private static final double REPLAY = 0.01;

    private static final Duration STALL_DURATION = Duration.ofSeconds(10);
    private static final Duration BURST_EVERY = Duration.ofSeconds(7);
    private static final Duration BURST = Duration.ofSeconds(2);
    private static final Duration INTERVAL = Duration.ofMillis(10);
    private static final Duration CAUGHT_UP = Duration.ofMillis(100);

    /**
     * The PostgreSQL major version to benchmark, which is the one bundled with freno. The version must support
     * {@code CREATE DATABASE ... STRATEGY file_copy}.
     */
    private static final int VERSION = 18;

    /**
     * Number of rows in the benchmark's table. The default is more than a delete job can remove within its time limit.
     */
    @Option(names = "--rows", description = "How many there are (default: ${DEFAULT-VALUE}).")
    int rows = 6_000_000;

    @Option(names = "--calm", description = "Nothing is slow: what asking costs where all is well.")
    private boolean calm;

    @Option(
            names = "--slot-limit",
            paramLabel = "MB",
            description = "What the slot may keep of the log (default: ${DEFAULT-VALUE}).")
    private int slotLimit = 1_024;

    @Option(
            names = "--sleep",
            paramLabel = "MS",
            split = ",",
            defaultValue = "0,20,50,100,200",
            description = "Pauses of jobs that do not ask, in milliseconds (default: ${DEFAULT-VALUE}).")
    List<Integer> sleeps = List.of();

    @Option(
            names = "--settings",
            paramLabel = "JSON",
            description = "Keys of a further store, whose answers another job goes by, as in"
                    + " --settings '\"Foresight\": true'.")
    List<String> settings = List.of();

    PostgresBench() {
        super(3);
    }

    /** The wait before each chunk of the delete job: a fixed sleep, or waiting for freno's permission. */
    private interface PauseBetweenChunks {
        void waitBeforeChunk() throws InterruptedException;
    }

    private record DeleteJob(String name, PauseBetweenChunks pause, List<DeleteResult> results) {
        DeleteJob(String name, PauseBetweenChunks pause) {
            this(name, pause, new ArrayList<>());
        }
    }

    private record JobThroughput(double rowsPerSecond, double waited) {}

    private record DeleteResult(JobThroughput work, double worstLag, boolean isOverLimit, boolean isLost) {}

    @Override
    void validateOptions() {
        super.validateOptions();
        requireOptionAtLeast(1, "--rows", rows);
        requireOptionAtLeast(1, "--slot-limit", slotLimit);
        sleeps.forEach(sleep -> requireOptionAtLeast(0, "--sleep", sleep));
    }

    @Override
    void measure() throws IOException, InterruptedException, SQLException {
        TestClusterConfig config = TestClusterConfig.ofReplicas(1)
                .withVersion(VERSION)
                .withSetting("max_slot_wal_keep_size", slotLimit + "MB")
                .withSetting("checkpoint_timeout", "30s")
                // Turn off autovacuum, which would run during only some of the measured jobs, and write as much WAL as
                // the job.
                .withSetting("autovacuum", "off");
        try (PostgresCluster lab = PostgresCluster.start(config)) {
            List<String> hosts = StoresConfigJson.hostAddresses(lab.servers());
            List<String> stores = new ArrayList<>(List.of(StoresConfigJson.storeSection("usual", "", hosts)));
            settings.forEach(
                    keys -> stores.add(StoresConfigJson.storeSection("settings-" + stores.size(), keys + ", ", hosts)));
            String all = StoresConfigJson.jsonForDatabaseType(
                    "PostgreSQL", lab.probeUser(), "\"Database\": \"template1\", ", stores);
            try (FrenoNodeProcess node = FrenoNodeProcess.startStandalone(
                    serveCommandLine, lab.directory().resolve("node"), all)) {
                compareThrottlingMethods(lab, node);
            }
        }
    }

    private void compareThrottlingMethods(PostgresCluster lab, FrenoNodeProcess node)
            throws InterruptedException, SQLException {
        List<DeleteJob> jobs = new ArrayList<>();
        sleeps.forEach(millis -> jobs.add(new DeleteJob("sleeps " + millis + " ms", () -> Thread.sleep(millis))));
        jobs.add(new DeleteJob("asks", createThrottler(node, "asks", "usual").withoutPace()::awaitPermission));
        jobs.add(
                new DeleteJob("asks, and rests by the load", createThrottler(node, "rests", "usual")::awaitPermission));
        for (int i = 0; i < settings.size(); i++) {
            Throttler throttler =
                    createThrottler(node, "asks", "settings-" + (i + 1)).withoutPace();
            jobs.add(new DeleteJob("asks, " + settings.get(i), throttler::awaitPermission));
        }
        createTemplateDatabase(lab);
        List<DeleteJob> order = new ArrayList<>(jobs);
        for (int round = 1; round <= rounds; round++) {
            for (DeleteJob job : order) {
                DeleteResult result = run(lab, node, round, job.pause);
                job.results.add(result);
                out.println("round " + round + ": " + formatTableRow(job.name, List.of(result)));
            }
            Collections.rotate(order, 1);
        }
        out.print("""

                | before each chunk | 1,000 rows/s: mean (range) | worst lag: median, worst | waited | slot over its limit | lost |
                |---|---|---|---|---|---|
                """);
        jobs.forEach(job -> out.println(formatTableRow(job.name, job.results)));
    }

    private static Throttler createThrottler(FrenoNodeProcess node, String app, String store) {
        return Freno.at(node.url()).throttler(app, "postgresql/" + store);
    }

    private static String formatTableRow(String name, List<DeleteResult> all) {
        Percentiles speeds = Percentiles.of(all, result -> result.work.rowsPerSecond / 1_000);
        Percentiles lags = Percentiles.of(all, DeleteResult::worstLag);
        return String.format(
                Locale.ROOT,
                "| %s | %.0f (%.0f–%.0f) | %.1f s, %.1f s | %.0f %% | %d | %d |",
                name,
                speeds.mean(),
                speeds.percentile(0),
                speeds.max(),
                lags.median(),
                lags.max(),
                100 * Percentiles.of(all, result -> result.work.waited).median(),
                countMatchingResults(all, DeleteResult::isOverLimit),
                countMatchingResults(all, DeleteResult::isLost));
    }

    private static long countMatchingResults(List<DeleteResult> all, Predicate<DeleteResult> which) {
        return all.stream().filter(which).count();
    }

    /**
     * Creates a template database with the rows to delete, loaded by COPY FREEZE. Each measured job gets a fresh copy.
     */
    private void createTemplateDatabase(PostgresCluster lab) throws SQLException {
        String file = lab.directory().resolve("rows").toString();
        lab.primary().execute("""
                create table sales (id bigserial primary key, what text);
                create publication shop for table sales;
                copy (select id, '2020-01-01', repeat('x', 80) from generate_series(1, %d) id) to '%s';
                begin;
                create table old_rows (id int not null, created date not null, what text not null);
                copy old_rows from '%s' (freeze);
                commit;
                alter table old_rows add primary key (id)
                """.formatted(rows, file, file));
        lab.primary().closeIdleConnection();
        executeOnTemplate1(lab, "alter database postgres rename to old");
        executeOnTemplate1(
                lab,
                "grant execute on function pg_log_standby_snapshot() to "
                        + lab.probeUser().name());
    }

    /** Recreates the job's database from the template by file copy, and waits until the standby has caught up. */
    private static void recreateDatabase(PostgresCluster lab) throws SQLException {
        executeOnTemplate1(lab, "drop database if exists postgres with (force)");
        executeOnTemplate1(lab, "create database postgres template old strategy file_copy");
        lab.awaitCaughtUp(lab.standby(0), lab.primary());
    }

    private static void executeOnTemplate1(PostgresCluster lab, String sql) throws SQLException {
        DatabaseAccount user = lab.rootUser();
        String url = "jdbc:postgresql://" + lab.primary().address() + "/template1";
        try (Connection connection = DriverManager.getConnection(url, user.name(), user.password());
                Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }

    /**
     * Runs and measures one delete job. The round number is the random seed for the timing of the injected faults, so
     * all jobs of a benchmark round meet the same faults.
     */
    private DeleteResult run(PostgresCluster lab, FrenoNodeProcess node, int round, PauseBetweenChunks pause)
            throws InterruptedException, SQLException {
        recreateDatabase(lab);
        SplittableRandom random = new SplittableRandom(round);
        long slowFrom = random.nextLong(CYCLE.toNanos());
        long stallFrom = random.nextLong(CYCLE.toNanos());
        FutureTask<JobThroughput> job = new FutureTask<>(() -> deleteInChunks(lab, pause));
        try (LogicalSlotConsumer reader =
                        LogicalSlotConsumer.startForPublication(lab.primary(), lab.rootUser(), "changes", "shop");
                PostgresReplicationMonitor watch = new PostgresReplicationMonitor(lab)) {
            node.awaitHttp200("/check/bench/postgresql/usual");
            Thread shop =
                    Thread.ofPlatform().daemon().name("shop").start(new FutureTask<>(() -> runApplicationWrites(lab)));
            Thread worker = Thread.ofPlatform().daemon().name("job").start(job);
            try {
                Duration lag = Duration.ZERO;
                Duration worst = Duration.ZERO;
                boolean isOverLimit = false;
                boolean isLost = false;
                boolean isSlow = false;
                boolean isStalled = false;
                for (long begin = System.nanoTime(); !job.isDone() || lag.compareTo(CAUGHT_UP) > 0; ) {
                    long elapsed = System.nanoTime() - begin;
                    if (elapsed > JOB_TIME_LIMIT.toNanos()) {
                        worker.interrupt();
                    }
                    boolean hasTroubles = !calm && !job.isDone();
                    if (isSlow != (hasTroubles && isPeriodicFaultActive(elapsed, slowFrom, SLOW_DURATION))) {
                        isSlow = !isSlow;
                        setStandbySlow(lab, isSlow);
                    }
                    if (isStalled != (hasTroubles && isPeriodicFaultActive(elapsed, stallFrom, STALL_DURATION))) {
                        isStalled = !isStalled;
                        reader.limitMessageRate(isStalled ? 0 : Long.MAX_VALUE);
                    }
                    PostgresReplicationMonitor.ReplicationState state = watch.measure();
                    lag = state.lags().getFirst();
                    worst = worst.compareTo(lag) >= 0 ? worst : lag;
                    isLost |= state.isSlotLost();
                    isOverLimit |= state.isSlotLost() || state.safeWalSize() < 0;
                    Thread.sleep(INTERVAL);
                }
                return new DeleteResult(job.get(), worst.toNanos() / 1e9, isOverLimit, isLost);
            } catch (ExecutionException e) {
                throw new GuaranteeViolatedException("the job failed: " + e.getCause());
            } finally {
                shop.interrupt();
                shop.join();
                setStandbySlow(lab, false);
            }
        } finally {
            dropSlot(lab.primary());
        }
    }

    private static void setStandbySlow(PostgresCluster lab, boolean isSlow) {
        if (isSlow) {
            lab.standby(0).slowDownReplay(REPLAY);
        } else {
            lab.standby(0).resumeProcess();
        }
    }

    /**
     * Returns whether a periodically injected fault, such as a slow standby, is active at the elapsed time. The fault
     * starts at the offset {@code from} in each cycle, and may extend into the next cycle.
     */
    private static boolean isPeriodicFaultActive(long elapsed, long from, Duration length) {
        return Math.floorMod(elapsed - from, CYCLE.toNanos()) < length.toNanos();
    }

    /** Deletes chunk after chunk, until the thread is interrupted or no row is left. */
    private JobThroughput deleteInChunks(PostgresCluster lab, PauseBetweenChunks pause) throws SQLException {
        long begin = System.nanoTime();
        long deleted = 0;
        long waited = 0;
        try (Connection connection = lab.primary().connect();
                PreparedStatement delete =
                        connection.prepareStatement("delete from old_rows where id > ? and id <= ?")) {
            while (deleted < rows) {
                long pauseStartNanos = System.nanoTime();
                try {
                    pause.waitBeforeChunk();
                } finally {
                    waited += System.nanoTime() - pauseStartNanos;
                }
                delete.setLong(1, deleted);
                delete.setLong(2, deleted + CHUNK);
                deleted += delete.executeUpdate();
            }
        } catch (InterruptedException timeIsOver) {
            // The benchmark interrupts the delete job at its time limit. Report the rows deleted so far.
        }
        double nanos = System.nanoTime() - begin;
        return new JobThroughput(deleted * 1e9 / nanos, waited / nanos);
    }

    /** Simulates an application that inserts rows, with periodic bursts, until the thread is interrupted. */
    private static Void runApplicationWrites(PostgresCluster lab) throws SQLException, InterruptedException {
        long begin = System.nanoTime();
        try (Connection connection = lab.primary().connect();
                Statement statement = connection.createStatement()) {
            while (true) {
                boolean isBurst = (System.nanoTime() - begin) % BURST_EVERY.toNanos() < BURST.toNanos();
                statement.execute("insert into sales (what) select repeat('y', 200) from generate_series(1, "
                        + (isBurst ? 200 : 5) + ")");
                Thread.sleep(isBurst ? 5 : 50);
            }
        }
    }

    private static void dropSlot(PostgresServer primary) {
        Eventually.eventually("the end of the slot's reader", () -> {
            primary.execute("select pg_terminate_backend(active_pid) from pg_replication_slots where active");
            return primary.queryLong("select count(*) from pg_replication_slots where active") == 0;
        });
        primary.execute("select pg_drop_replication_slot(slot_name) from pg_replication_slots");
    }
}
