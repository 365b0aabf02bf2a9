package dev.freno.examples;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.lab.DatabaseAccount;
import dev.freno.lab.Eventually;
import dev.freno.lab.MariaDbCluster;
import dev.freno.lab.MariaDbTestServer;
import dev.freno.lab.PostgresCluster;
import dev.freno.lab.PostgresServer;
import dev.freno.lab.SharedTestCluster;
import dev.freno.lab.TestClusterConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the example projects, built from the installed artifacts, against a real node and a real database. Each example
 * starts while the replica lags, and must wait for it to catch up.
 */
@Tag("slow")
class ExamplesIT {
    private static final Duration LIMIT = Duration.ofMinutes(5);
    private static final Path PROJECTS = Path.of("target", "projects").toAbsolutePath();
    private static final int ORDERS = 4000;

    @TempDir
    private static Path directory;

    private static MariaDbCluster lab;
    private static MariaDbTestServer database;
    private static RealNode node;

    @BeforeAll
    static void start() {
        lab = SharedTestCluster.reset();
        database = lab.primary();
        node = RealNode.start(lab, directory);
    }

    @AfterAll
    static void stop() {
        node.close();
        SharedTestCluster.reset();
        database.execute("DROP DATABASE IF EXISTS shop");
    }

    /** Creates orders that are spread evenly over the years 2018 to 2021. Half of the orders are unpaid. */
    @BeforeEach
    void fill() {
        database.execute("DROP DATABASE IF EXISTS shop");
        database.execute("CREATE DATABASE shop");
        database.execute(
                "CREATE TABLE shop.orders (id INT PRIMARY KEY, created DATE NOT NULL, status VARCHAR(9) NOT NULL)");
        database.execute(
                "INSERT INTO shop.orders SELECT seq, DATE('2018-06-01') + INTERVAL seq % 4 YEAR, IF(seq % 8 < 4, 'new', 'paid')"
                        + " FROM shop.seq_1_to_" + ORDERS);
        database.execute("CREATE TABLE shop.old_orders LIKE shop.orders");
    }

    /** Starts a program while the replica lags, lets the replica catch up, and returns the program's output. */
    private static String run(String... arguments) throws IOException, InterruptedException {
        RealNode.fallBehind(lab);
        DatabaseAccount root = lab.rootUser();
        String url = "jdbc:mariadb://%s/shop?user=%s&password=%s"
                .formatted(database.address(), root.name(), root.password());
        return run(node, "mysql/main1", url, ExamplesIT::countUnchangedOrders, () -> lab.repairReplica(0), arguments);
    }

    private static long countUnchangedOrders() {
        return orders("created < '2021-01-01' AND status <> 'cancelled'");
    }

    /**
     * Runs a program against the given store, which must already lag, and returns the output.
     *
     * @param old counts the orders that the program is to change
     * @param heal lets the replica catch up
     */
    private static String run(
            RealNode node, String store, String url, LongSupplier old, Runnable heal, String... arguments)
            throws IOException, InterruptedException {
        node.await("/check/test/" + store, 429);
        Path output = Files.createTempFile(directory, "output", ".txt");
        String[] command = new String[arguments.length + 1];
        command[0] = System.getProperty("example.java");
        System.arraycopy(arguments, 0, command, 1, arguments.length);
        ProcessBuilder builder =
                new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(output.toFile());
        builder.environment().putAll(Map.of("FRENO_URL", node.url(), "FRENO_STORE", store, "DB_URL", url));
        Process process = builder.start();
        try {
            Eventually.eventually("it waits", LIMIT, () -> node.waiting() > 0 || !process.isAlive());
            assertThat(process.isAlive()).as(Files.readString(output)).isTrue();
            assertThat(old.getAsLong()).isEqualTo(ORDERS * 3 / 4);

            heal.run();

            assertThat(process.waitFor(LIMIT.toSeconds(), TimeUnit.SECONDS)).isTrue();
            assertThat(process.exitValue()).as(Files.readString(output)).isZero();
            return Files.readString(output);
        } finally {
            process.destroyForcibly();
        }
    }

    private static long orders(String condition) {
        return database.queryLong("SELECT COUNT(*) FROM shop.orders WHERE " + condition);
    }

    private static String[] plain(String name) {
        Path target = PROJECTS.resolve("plain/target");
        return new String[] {
            "-cp", target.resolve("classes") + ":" + target.resolve("lib") + "/*", "com.example." + name
        };
    }

    @Test
    void deleteInALoopExampleDeletesOldOrders() throws Exception {
        assertThat(run(plain("DeleteInALoop"))).contains("500 orders deleted");

        assertThat(orders("created < '2020-01-01'")).isZero();
        assertThat(orders("TRUE")).isEqualTo(ORDERS / 2);
    }

    @Test
    void archiveInChunksExampleMovesOldOrders() throws Exception {
        assertThat(run(plain("ArchiveInChunks"))).contains("archive orders of 2020: done");

        assertThat(orders("TRUE")).isEqualTo(ORDERS / 4);
        assertThat(database.queryLong("SELECT COUNT(*) FROM shop.old_orders")).isEqualTo(ORDERS * 3 / 4);
    }

    @Test
    void archiveInChunksExampleMovesOldOrdersOnPostgres() throws Exception {
        try (PostgresCluster postgres = PostgresCluster.start(TestClusterConfig.ofReplicas(1));
                RealNode watching = RealNode.start(postgres, directory)) {
            PostgresServer primary = postgres.primary();
            primary.execute(
                    "CREATE TABLE orders (id UUID PRIMARY KEY DEFAULT gen_random_uuid(), created DATE NOT NULL)");
            primary.execute(
                    "INSERT INTO orders (created) SELECT '2018-06-01'::date + n %% 4 * interval '1 year' FROM generate_series(1, %d) n"
                            .formatted(ORDERS));
            primary.execute("CREATE TABLE old_orders (LIKE orders)");
            postgres.standby(0).pauseReplay();
            primary.execute("ANALYZE orders");
            String url = "jdbc:postgresql://%s/postgres?user=%s&password=%s"
                    .formatted(
                            primary.address(),
                            postgres.rootUser().name(),
                            postgres.rootUser().password());

            run(
                    watching,
                    "postgresql/orders",
                    url,
                    () -> primary.queryLong("SELECT count(*) FROM orders WHERE created < '2021-01-01'"),
                    postgres.standby(0)::resumeReplay,
                    plain("ArchiveInChunks"));

            assertThat(primary.queryLong("SELECT count(*) FROM orders")).isEqualTo(ORDERS / 4);
            assertThat(primary.queryLong("SELECT count(*) FROM old_orders")).isEqualTo(ORDERS * 3 / 4);
        }
    }

    @Test
    void springExampleRunsItsBatchJobAndItsPurgeLoop() throws Exception {
        String output = run(
                "-jar",
                PROJECTS.resolve("spring/target/freno-example-spring-1.jar").toString());

        assertThat(output).contains("purged " + ORDERS / 2 + " orders");
        assertThat(orders("status = 'new'")).isZero();
        assertThat(orders("status = 'cancelled'")).isEqualTo(ORDERS / 4);
    }
}
