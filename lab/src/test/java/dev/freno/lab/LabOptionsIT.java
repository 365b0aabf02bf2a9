package dev.freno.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Properties;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the options of a MariaDB test cluster, and the cleanup when the cluster is closed. */
@Tag("slow")
final class LabOptionsIT {

    private static final List<String> HUNDREDS =
            IntStream.rangeClosed(1, 200).mapToObj(i -> "127.0.1." + i).toList();

    private static MariaDbCluster lab = SharedTestCluster.cluster();

    @BeforeAll
    static void start() {
        lab = MariaDbCluster.start(TestClusterConfig.ofReplicas(1)
                .withExtraBindAddresses(HUNDREDS)
                .withSetting("max-connections", "321")
                .withTls());
    }

    @AfterAll
    static void close() {
        lab.close();
    }

    @Test
    void replicaListensOnAllItsExtraAddresses() throws SQLException {
        for (String address : HUNDREDS) {
            try (Connection connection = connect(address, "sslMode=disable")) {
                assertThat(text(connection, "select @@port, @@server_id")).isEqualTo("2");
            }
        }
    }

    @Test
    void configuredMaxConnectionsIsApplied() {
        assertThat(lab.replica(0).queryLong("select @@max_connections")).isEqualTo(321);
    }

    @Test
    void tlsVerifiesForLocalhostAndLoopbackWithTheRightCa() throws SQLException {
        for (String host : List.of("localhost", "127.0.0.1")) {
            try (Connection connection = connect(host, verifyFull(certificates().authority()))) {
                assertThat(text(connection, "show status like 'Ssl_version'")).startsWith("TLSv1");
            }
        }
    }

    @Test
    void tlsFailsWithAnUnrelatedCa() {
        assertThatThrownBy(() -> connect("127.0.0.1", verifyFull(certificates().unrelatedAuthority())))
                .isInstanceOf(SQLException.class);
    }

    @Test
    void tlsFailsForAHostNameThatIsNotInTheCertificate() {
        assertThatThrownBy(() -> connect("127.0.1.1", verifyFull(certificates().authority())))
                .isInstanceOf(SQLException.class);
    }

    @Test
    void tlsFailsAgainstAServerWithoutTls() {
        MariaDbTestServer plain = SharedTestCluster.cluster().primary();
        assertThatThrownBy(() -> DriverManager.getConnection(
                        "jdbc:mariadb://" + plain.address() + "/?sslMode=trust",
                        credentials(SharedTestCluster.cluster().probeUser())))
                .isInstanceOf(SQLException.class);
    }

    @Test
    void closedClusterLeavesNoFilesOrProcesses() {
        MariaDbCluster closed = MariaDbCluster.start(TestClusterConfig.ofReplicas(1));
        Path directory = closed.directory();
        assertThat(directory).isDirectory();
        closed.freezeReplica(0);
        closed.close();
        closed.close();
        assertThat(Files.exists(directory)).isFalse();
        assertThat(closed.servers()).noneMatch(MariaDbTestServer::isAlive);
        Eventually.eventually("processes", Eventually.DEFAULT_TIMEOUT, () -> commandsNaming(directory), List::isEmpty);
    }

    private static List<String> commandsNaming(Path directory) {
        return ProcessHandle.allProcesses()
                .flatMap(process -> process.info().commandLine().stream())
                .filter(command -> command.contains(directory.toString()))
                .toList();
    }

    private static LabCertificates certificates() {
        return lab.certificates().orElseThrow();
    }

    private static String verifyFull(Path authority) {
        return "sslMode=verify-full&serverSslCert=" + authority;
    }

    private static Connection connect(String host, String options) throws SQLException {
        String url = "jdbc:mariadb://" + host + ":" + lab.replica(0).port() + "/?" + options;
        return DriverManager.getConnection(url, credentials(lab.probeUser()));
    }

    private static Properties credentials(DatabaseAccount user) {
        Properties credentials = new Properties();
        credentials.setProperty("user", user.name());
        credentials.setProperty("password", user.password());
        return credentials;
    }

    /** Runs a query, and returns the second column of its first row. */
    private static String text(Connection connection, String sql) throws SQLException {
        try (Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery(sql)) {
            assertThat(rows.next()).isTrue();
            return rows.getString(2);
        }
    }
}
