package dev.freno.server;

import static dev.freno.lab.Eventually.eventually;

import dev.freno.lab.PostgresCluster;
import dev.freno.lab.TestClusterConfig;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.postgresql.PGConnection;

/** Runs {@link PrimarySessionsContract} on PostgreSQL, and overloads that primary. */
@Tag("slow")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class PrimarySessionsPostgresIT extends PrimarySessionsContract {
    private static final int APPS = 6;
    private static final int POOL = 8;
    private static final int REQUEST_INTERVAL_MILLIS = 50;

    private PostgresCluster lab;

    @BeforeAll
    void start() {
        lab = PostgresCluster.start(TestClusterConfig.ofReplicas(0));
        primary = lab.primary();
        primary.execute(
                "create user watcher password 'secret' in role pg_monitor", "create user blind password 'secret'");
        startNode("PostgreSQL", "\"Database\": \"postgres\"");
    }

    @AfterAll
    void stop() {
        stopNode();
        lab.close();
    }

    @Override
    String storeType() {
        return "postgresql";
    }

    @Override
    String sleepStatement() {
        return "select pg_sleep(1)";
    }

    @Override
    String namedLockStatement() {
        return "select pg_advisory_lock(1)";
    }

    @Override
    String slowNumber() {
        return "length(pg_sleep(0.2 + 0 * txid_current())::text)";
    }

    @Override
    void startUnreadQuery(Statement session) throws SQLException {
        var _ = session.getConnection()
                .unwrap(PGConnection.class)
                .getCopyAPI()
                .copyOut("copy (select generate_series(1, 100000), repeat('x', 10000)) to stdout");
    }

    @Test
    void transactionCountsBetweenTwoStatementsUntilItIsIdle() throws SQLException {
        awaitCount("one", 0);
        Statement session = openSession();
        session.execute("begin; select txid_current()");

        eventually(
                "a full primary",
                () -> session.execute("select 1") && node.get(checkPath("one")).status() == 429);
        awaitCount("one", 0);
    }

    @Test
    void transactionsThatHaveOnlyReadDoNotCountBetweenTwoStatements() throws SQLException {
        awaitCount("one", 0);
        Statement reader = openSession();
        Statement writer = openSession();
        reader.execute("begin");
        writer.execute("begin; select txid_current()");

        eventually(
                "only the writer in the count",
                () -> reader.execute("select 1")
                        && writer.execute("select 1")
                        && node.get(checkPath("one")).stringField("Message").contains("full: 1 active"));
    }

    /**
     * A lock stands for a disk. The application sends 20 requests a second. If all six apps kept working, it could serve
     * only 8 requests in each 1.2 seconds.
     */
    @Test
    @Order(1) // the sessions of the other tests would count as usual
    void appsWithOneWorkerEachLetTheQueueOfTheApplicationDrain() throws Exception {
        node.awaitStatus(checkPath("free"), 200);
        Semaphore requests = new Semaphore(0);
        AtomicInteger served = new AtomicInteger();
        AtomicInteger chunks = new AtomicInteger();
        ScheduledExecutorService load = Executors.newScheduledThreadPool(1 + POOL + APPS);
        try {
            var _ = load.scheduleAtFixedRate(requests::release, 0, REQUEST_INTERVAL_MILLIS, TimeUnit.MILLISECONDS);
            for (int i = 0; i < POOL; i++) {
                startDiskUser(load, 0.002, () -> requests.tryAcquire(1, TimeUnit.SECONDS), served);
            }
            eventually("some seconds of the usual load", () -> served.get() >= 80);
            for (int i = 0; i < APPS; i++) {
                String turn = "/check/job%d/postgresql/free?wait=3s&worker=w%d".formatted(i, i);
                startDiskUser(load, 0.2, () -> node.get(turn).status() == 200, chunks);
            }
            eventually("the jobs at work", () -> chunks.get() >= APPS);
            requests.release(100);

            eventually("an empty queue", () -> requests.availablePermits() == 0);
            int chunksBefore = chunks.get();
            eventually("further chunks", () -> chunks.get() >= chunksBefore + APPS);
        } finally {
            load.shutdownNow();
        }
    }

    private void startDiskUser(ExecutorService load, double seconds, Callable<Boolean> mayStart, AtomicInteger finished)
            throws SQLException {
        Statement session = openSession();
        var _ = load.submit(() -> {
            while (true) {
                if (mayStart.call()) {
                    session.execute("select txid_current(), pg_advisory_xact_lock(2), pg_sleep(" + seconds + ")");
                    finished.incrementAndGet();
                }
            }
        });
    }
}
