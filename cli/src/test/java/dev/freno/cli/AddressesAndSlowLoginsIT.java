package dev.freno.cli;

import static dev.freno.lab.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.lab.DatabaseServer;
import dev.freno.lab.FaultProxy;
import dev.freno.lab.FreePorts;
import dev.freno.lab.MariaDbCluster;
import dev.freno.lab.PostgresCluster;
import dev.freno.lab.TestClusterConfig;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** The command logs in wherever {@code mysql} and {@code psql} can. */
@Tag("slow")
@Execution(ExecutionMode.CONCURRENT)
class AddressesAndSlowLoginsIT {
    @TempDir
    private Path home;

    private FrenoProcess startFreno(String... arguments) {
        List<String> environment = List.of(
                "env",
                "HOME=" + home,
                "XDG_STATE_HOME=" + home,
                "MYSQL_PWD=secret",
                "PGPASSWORD=secret",
                "JAVA_TOOL_OPTIONS=-Djdk.net.hosts.file=" + home.resolve("hosts"));
        return FrenoProcess.start(environment, home, arguments);
    }

    private void resolveTo(String... addresses) throws IOException {
        Files.writeString(
                home.resolve("hosts"), "127.0.0.1 localhost\n" + String.join(" db1.test\n", addresses) + " db1.test\n");
    }

    private static void createShop(DatabaseServer mariaDb) {
        mariaDb.execute(
                "create database shop",
                "create table shop.orders (id int primary key)",
                "insert into shop.orders values (1), (2)",
                "create user job identified by 'secret'",
                "grant all on shop.* to job",
                "grant replica monitor, replication master admin, process on *.* to job");
    }

    private void assertJobEnds(String url, int status, String output) {
        try (FrenoProcess job = startFreno("change", "--database", url, "delete from orders where id = 1")) {
            assertThat(job.awaitExit()).as(job.logs()).isEqualTo(status);
            assertThat(job.logs().replaceAll("\\s+", " ")).contains(output);
        }
    }

    /** Only the first address of a name was tried. */
    @Test
    void jobTriesEachAddressOfAName() throws IOException {
        resolveTo("127.0.0.9", "127.0.0.1");
        try (MariaDbCluster cluster = MariaDbCluster.start(TestClusterConfig.ofReplicas(0))) {
            createShop(cluster.primary());
            assertJobEnds("mysql://job@db1.test:" + cluster.primary().port() + "/shop", 0, "1 row deleted");
        }
    }

    @Test
    void serviceStaysWithOneOfTwoLiveAddresses() throws IOException {
        resolveTo("127.0.0.2", "127.0.0.3");
        int port = FreePorts.allocate();
        try (MariaDbCluster cluster = MariaDbCluster.start(TestClusterConfig.ofReplicas(0));
                FaultProxy first = forward("127.0.0.2", port, cluster.primary());
                FaultProxy second = forward("127.0.0.3", port, cluster.primary())) {
            createShop(cluster.primary());
            try (FrenoProcess node = startFreno(
                    "serve",
                    "--database",
                    "mysql://job@db1.test:" + port + "/shop",
                    "--http-port",
                    "" + FreePorts.allocate())) {
                eventually("the node's connections", () -> first.openConnectionCount() >= 2);
                resolveTo("127.0.0.3", "127.0.0.2");
                int logins = first.acceptedConnectionCount();
                eventually(
                        "further logins",
                        () -> first.acceptedConnectionCount() + second.acceptedConnectionCount() >= logins + 4);
                assertThat(second.acceptedConnectionCount()).as(node.logs()).isZero();
            }
        }
    }

    private static FaultProxy forward(String host, int port, DatabaseServer server) {
        return FaultProxy.start(new InetSocketAddress(host, port), new InetSocketAddress(server.host(), server.port()));
    }

    /** A login of 6 s ended the job with "The connection attempt failed". */
    @Test
    void slowLoginWorksByDefaultAndATimeoutNamesItsSetting() throws IOException {
        resolveTo("127.0.0.1");
        try (PostgresCluster cluster = PostgresCluster.start(TestClusterConfig.ofReplicas(0))) {
            DatabaseServer server = cluster.primary();
            server.execute(
                    "create role job login superuser password 'secret'",
                    "create table orders (id int primary key)",
                    "insert into orders values (1), (2)");
            String url = "postgresql://job@" + server.address() + "/" + server.queryText("select current_database()");
            cluster.primary().alterSystemSetting("pre_auth_delay", "6");
            assertJobEnds(
                    url + "?connect_timeout=1",
                    1,
                    "no answer to the login within 1 s; if logins there are slow, raise connect_timeout in the address");
            assertJobEnds(url, 0, "1 row deleted");
        }
    }
}
