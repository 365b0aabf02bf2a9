package dev.freno.server;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.lab.Eventually;
import dev.freno.lab.NeedsProgram;
import dev.freno.lab.Patroni;
import dev.freno.lab.Program;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tests switchovers and failovers by Patroni while a job writes. {@code -Dfailovers=10} repeats each scenario ten
 * times, and the log shows the timings.
 */
@Tag("slow")
@NeedsProgram({Program.PATRONI, Program.ETCD, Program.POSTGRES})
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class PatroniIT {
    private static final Logger LOG = LoggerFactory.getLogger(PatroniIT.class);
    private static final int ROUNDS = Integer.getInteger("failovers", 1);
    private static final int MEMBERS = 3;
    private static final long PAUSE_NANOS = Duration.ofMillis(20).toNanos();

    /** The highest true lag that is acceptable with a 200: the threshold plus this test's measurement delay. */
    private static final long ALLOWED_NANOS = Duration.ofMillis(1500).toNanos();

    /** The timeout for the cluster to recover. Recloning a server takes minutes on a busy machine. */
    private static final Duration TOGETHER_AGAIN = Duration.ofMinutes(5);

    private static final double NANOS = 1e9;

    private static Patroni cluster;
    private static LocalNode node;
    private static Witness witness;
    private static Job job;

    /**
     * One poll of a server, or one write to it.
     *
     * @param newest the timestamp of the newest test write that the server had at that time
     */
    private record Seen(int member, long beganNanos, long doneNanos, boolean wrote, long newest) {}

    /**
     * Polls all servers independently of freno, and records which of them accept writes and which writes the others
     * have replayed.
     */
    private static final class Witness implements AutoCloseable {
        final Queue<Seen> seen = new ConcurrentLinkedQueue<>();
        /** The time at which each server was first seen to reject writes. */
        private final Map<Integer, Long> gone = new ConcurrentHashMap<>();

        private final List<Thread> threads;

        Witness() {
            threads = IntStream.range(0, MEMBERS)
                    .mapToObj(member -> Thread.ofPlatform()
                            .daemon()
                            .name("witness " + member)
                            .start(() -> watch(member)))
                    .toList();
        }

        private void watch(int member) {
            while (!Thread.currentThread().isInterrupted()) {
                try (Connection connection = connect(cluster.address(member), "");
                        Statement statement = connection.createStatement()) {
                    while (!Thread.currentThread().isInterrupted()) {
                        pollMember(member, statement);
                        LockSupport.parkNanos(PAUSE_NANOS);
                    }
                } catch (SQLException down) {
                    gone.putIfAbsent(member, System.nanoTime());
                    LockSupport.parkNanos(PAUSE_NANOS);
                }
            }
        }

        private void pollMember(int member, Statement statement) throws SQLException {
            long began = System.nanoTime();
            boolean leads;
            long newest;
            try (ResultSet row = statement.executeQuery("select not pg_is_in_recovery(), at from beat")) {
                row.next();
                leads = row.getBoolean(1);
                newest = row.getLong(2);
            }
            if (leads) {
                statement.execute("update beat set at = " + began);
                gone.remove(member);
            }
            seen.add(new Seen(member, began, System.nanoTime(), leads, newest));
        }

        /** Waits for the first write after {@code sinceNanos} on a server other than {@code notBy}. */
        Seen awaitWrite(int notBy, long sinceNanos) {
            return Eventually.eventually(
                            "a new primary",
                            Eventually.DEFAULT_TIMEOUT,
                            () -> seen.stream()
                                    .filter(each -> each.wrote && each.member != notBy && each.beganNanos > sinceNanos)
                                    .findFirst(),
                            Optional::isPresent)
                    .orElseThrow();
        }

        long lastWriteNanos(int member) {
            return seen.stream()
                    .filter(each -> each.wrote && each.member == member)
                    .mapToLong(Seen::doneNanos)
                    .max()
                    .orElseThrow();
        }

        /** Returns the last instant at which the server of this write is known to have been a standby. */
        long lastStandbyNanos(Seen write) {
            return seen.stream()
                    .filter(each -> !each.wrote && each.member == write.member && each.beganNanos < write.beganNanos)
                    .mapToLong(Seen::beganNanos)
                    .max()
                    .orElseThrow();
        }

        /** Returns the time from which the member certainly accepted no more writes. */
        long writesEndedNanos(int member) {
            return Eventually.eventually(
                    "the end of the old primary", Eventually.DEFAULT_TIMEOUT, () -> gone.get(member), Objects::nonNull);
        }

        /** Returns the time by which all the given standbys had replayed the write. */
        long replayedNanos(Seen write, int... followers) {
            return IntStream.of(followers)
                    .mapToLong(member -> seen.stream()
                            .filter(each -> each.member == member && each.newest >= write.beganNanos)
                            .mapToLong(Seen::doneNanos)
                            .findFirst()
                            .orElse(Long.MAX_VALUE))
                    .max()
                    .orElseThrow();
        }

        /** Waits until each of the members has been polled once more. */
        void awaitPolls(int... members) {
            long fromNanos = System.nanoTime();
            Eventually.eventually(
                    "a look at all",
                    () -> IntStream.of(members)
                            .allMatch(member -> seen.stream()
                                    .anyMatch(each -> each.member == member && each.beganNanos > fromNanos)));
        }

        /**
         * Returns whether a member was unreachable after a check, or still lacked a write that the primary had made
         * long before the check.
         */
        boolean wasBehind(int member, int primary, CheckPoller.RecordedResponse check) {
            long written = seen.stream()
                    .filter(each ->
                            each.wrote && each.member == primary && each.doneNanos < check.sentNanos() - ALLOWED_NANOS)
                    .mapToLong(Seen::beganNanos)
                    .max()
                    .orElse(0);
            return seen.stream()
                    .filter(each -> each.member == member && each.beganNanos > check.answeredNanos())
                    .findFirst()
                    .map(next -> !next.wrote && next.newest < written)
                    .orElse(true);
        }

        @Override
        public void close() {
            threads.forEach(Thread::interrupt);
        }
    }

    /** A job that checks freno before each chunk, and writes to any server that reports being the primary. */
    private static final class Job implements AutoCloseable {
        /** The server and the time of each chunk. A chunk begins when freno allows it. */
        final Queue<Seen> chunks = new ConcurrentLinkedQueue<>();

        private final Thread thread = Thread.ofPlatform().daemon().name("job").start(this::run);

        private void run() {
            String servers =
                    IntStream.range(0, MEMBERS).mapToObj(cluster::address).collect(Collectors.joining(","));
            while (!Thread.currentThread().isInterrupted()) {
                try (Connection connection = connect(servers, "&targetServerType=primary");
                        Statement statement = connection.createStatement()) {
                    while (!Thread.currentThread().isInterrupted()) {
                        long asked = System.nanoTime();
                        if (node.get("/check/job/postgresql/orders").status() == 200) {
                            write(statement, asked);
                        }
                        LockSupport.parkNanos(PAUSE_NANOS);
                    }
                } catch (SQLException gone) {
                    LockSupport.parkNanos(PAUSE_NANOS);
                }
            }
        }

        private void write(Statement statement, long asked) throws SQLException {
            try (ResultSet row = statement.executeQuery(
                    "with chunk as (insert into work select n, repeat('x', 200) from generate_series(1, 50) n returning n)"
                            + " select inet_server_port(), count(*) from chunk")) {
                row.next();
                int port = row.getInt(1);
                int member = IntStream.range(0, MEMBERS)
                        .filter(each -> cluster.address(each).endsWith(":" + port))
                        .findFirst()
                        .orElseThrow();
                chunks.add(new Seen(member, asked, System.nanoTime(), true, 0));
            }
        }

        @Override
        public void close() {
            thread.interrupt();
        }
    }

    private static Connection connect(String servers, String more) throws SQLException {
        return DriverManager.getConnection("jdbc:postgresql://" + servers
                + "/postgres?user=postgres&sslmode=disable&connectTimeout=30&socketTimeout=30" + more);
    }

    @BeforeAll
    static void start() throws SQLException {
        cluster = Patroni.start("", "", "");
        try (Connection connection = connect(cluster.address(cluster.leader()), "");
                Statement statement = connection.createStatement()) {
            statement.execute("create table beat (at bigint); insert into beat values (0);"
                    + " create table work (n int, x text); create role freno login in role pg_monitor");
        }
        node = LocalNode.prepareConfigWithKeys("", """
                "PostgreSQL": {"User": "freno", "Clusters": {"orders": {
                  "PatroniSettings": {"Addresses": ["%s", "%s", "%s"]}}}}
                """.formatted(cluster.api(0), cluster.api(1), cluster.api(2)))
                .start();
        awaitAllowed();
        witness = new Witness();
        job = new Job();
    }

    @AfterAll
    static void stop() {
        job.close();
        witness.close();
        node.close();
        cluster.close();
    }

    /**
     * The timings of one change of the primary, in seconds.
     *
     * @param withoutPrimary from the last write on the old primary to the first write on the new primary
     * @param untilFollowed from that first write until all remaining standbys had replayed it
     * @param untilAllowed from that first write until the first 200
     * @param wrong a description of each check that was wrongly allowed
     */
    private record Change(double withoutPrimary, double untilFollowed, double untilAllowed, List<String> wrong) {}

    /** @param comesBack whether the old primary ends up as a standby of the new primary */
    private static Change change(boolean comesBack, Runnable begin) {
        awaitAllowed();
        int old = cluster.leader();
        try (CheckPoller watch = CheckPoller.start(node.port(), "/check/watch/postgresql/orders")) {
            // Record some checks of the healthy cluster first.
            watch.awaitResponseCount(200);
            witness.awaitPolls(IntStream.range(0, MEMBERS).toArray());
            long beganNanos = System.nanoTime();
            begin.run();
            Seen first = witness.awaitWrite(old, beganNanos);
            CheckPoller.RecordedResponse allowed = Eventually.eventually(
                            "a permission after the change",
                            TOGETHER_AGAIN,
                            () -> watch.responsesBetween(first.doneNanos, System.nanoTime()).stream()
                                    .filter(each -> each.status() == 200)
                                    .findFirst(),
                            Optional::isPresent)
                    .orElseThrow();
            watch.awaitResponseCount(200, allowed.answeredNanos());

            long goneNanos = witness.writesEndedNanos(old);
            int[] followers = IntStream.range(0, MEMBERS)
                    .filter(member -> member != first.member && (comesBack || member != old))
                    .toArray();
            List<CheckPoller.RecordedResponse> checks = watch.responses();
            witness.awaitPolls(followers);
            Change change = new Change(
                    (first.doneNanos - witness.lastWriteNanos(old)) / NANOS,
                    (witness.replayedNanos(first, followers) - first.doneNanos) / NANOS,
                    (allowed.answeredNanos() - first.doneNanos) / NANOS,
                    checks.stream()
                            .filter(each -> each.status() == 200)
                            .map(each -> whyWrong(each, goneNanos, first, followers))
                            .filter(why -> !why.isEmpty())
                            .toList());
            LOG.warn("{}", change);
            return change;
        }
    }

    /**
     * Returns why a check should have been refused, or an empty string if allowing it was correct at some instant
     * between request and response.
     */
    private static String whyWrong(CheckPoller.RecordedResponse check, long goneNanos, Seen first, int... followers) {
        if (check.sentNanos() > goneNanos + ALLOWED_NANOS && check.answeredNanos() < witness.lastStandbyNanos(first)) {
            return "nobody had taken writes for " + (check.sentNanos() - goneNanos) / NANOS + " s";
        }
        return IntStream.of(followers)
                .filter(member -> check.sentNanos() > first.doneNanos)
                .filter(member -> witness.wasBehind(member, first.member, check))
                .mapToObj(member -> "member " + member + " was behind")
                .collect(Collectors.joining(", "));
    }

    /** Waits until the cluster has recovered and freno allows writes. */
    private static void awaitAllowed() {
        Eventually.eventually(
                "a permission",
                TOGETHER_AGAIN,
                () -> node.get("/check/job/postgresql/orders").status() == 200);
    }

    private static void awaitHosts(int count) {
        var _ = Eventually.eventually(
                "hosts of the store",
                LocalNode.AWAIT_TIMEOUT,
                () -> node.get("/stores/postgresql/orders")
                        .body()
                        .at("/Inventory/Hosts")
                        .asInt(),
                hosts -> hosts == count);
    }

    private static void repeat(Supplier<Change> change) {
        List<Change> changes = Stream.generate(change).limit(ROUNDS).toList();
        assertThat(changes).allMatch(each -> each.wrong.isEmpty());
    }

    @Test
    @Order(1)
    void switchoverRefusesWritesUntilAllStandbysReplicateFromTheNewPrimary() {
        repeat(() -> change(true, cluster::switchover));
    }

    @Test
    @Order(2)
    void failoverRefusesWritesUntilTheSurvivorsReplicateFromTheNewPrimary() {
        repeat(() -> {
            int leader = cluster.leader();
            awaitHosts(MEMBERS);
            Change change = change(false, () -> cluster.kill(leader));
            awaitHosts(MEMBERS - 1);
            cluster.restart(leader);
            awaitHosts(MEMBERS);
            return change;
        });
    }

    /** The old primary accepts writes until its Patroni demotes it, and these writes are lost. */
    @Test
    @Order(3)
    void splitBrainRefusesWrites() {
        for (int round = 0; round < ROUNDS; round++) {
            awaitAllowed();
            int old = cluster.leader();
            try (CheckPoller watch = CheckPoller.start(node.port(), "/check/watch/postgresql/orders")) {
                watch.awaitStatus(200, System.nanoTime());
                long beganNanos = System.nanoTime();
                cluster.freeze(old);
                long fromNanos = witness.awaitWrite(old, beganNanos).doneNanos + ALLOWED_NANOS;
                watch.awaitResponseCount(300, fromNanos);
                witness.awaitPolls(old);
                long toNanos = witness.lastWriteNanos(old);
                List<CheckPoller.RecordedResponse> checks = watch.responsesBetween(fromNanos, toNanos);
                LOG.warn("{} checks in {} s", checks.size(), (toNanos - fromNanos) / NANOS);
                assertThat(checks).isNotEmpty().noneMatch(each -> each.status() == 200);
                assertThat(job.chunks).noneMatch(each -> each.beganNanos > fromNanos && each.beganNanos < toNanos);
            } finally {
                cluster.thaw(old);
            }
        }
    }
}
