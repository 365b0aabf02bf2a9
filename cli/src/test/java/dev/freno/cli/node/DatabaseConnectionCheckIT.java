package dev.freno.cli.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.lab.DatabaseAccount;
import dev.freno.lab.DatabaseServer;
import dev.freno.lab.Eventually;
import dev.freno.lab.FaultProxy;
import dev.freno.lab.FreePorts;
import dev.freno.lab.MariaDbCluster;
import dev.freno.lab.SharedTestCluster;
import dev.freno.lab.TestClusterConfig;
import dev.freno.server.Features;
import dev.freno.server.config.ConfigLoader;
import dev.freno.server.config.StoreConfig;
import dev.freno.server.sources.StoreHostInventory.DiscoveryStatus;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.io.Writer;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code freno config check --connect}, which finds a wrong password before jobs have to wait because of it. */
@Tag("slow")
class DatabaseConnectionCheckIT {
    private static String store(MariaDbCluster lab, String name, String password, String host) {
        return """
                "%s": {"User": "%s", "Password": "%s", "StaticHostsSettings": {"Hosts": ["%s"]}}""".formatted(name, lab.probeUser().name(), password, host);
    }

    @Test
    void connectionCheckReportsEachFailingServerWithItsCause() throws InterruptedException {
        MariaDbCluster lab = SharedTestCluster.reset();
        String replica = lab.replica(0).address();
        String stores = "{\"MySQL\": {\"ThrottleThreshold\": 60, \"Clusters\": {"
                + store(lab, "fine", lab.probeUser().password(), replica) + ","
                + store(lab, "closed", "another", replica) + ","
                + store(lab, "misspelt", "", "no-such-name.invalid") + "}}}";
        StringWriter out = new StringWriter();
        boolean isFine = DatabaseConnectionCheck.run(
                ConfigLoader.parseStores(stores, Map.of(), Features.PLUGINS), new PrintWriter(out, true));
        assertThat(isFine).isFalse();
        assertThat(out.toString().lines())
                .filteredOn(line -> !line.startsWith("warning: mysql/fine"))
                .hasSize(3)
                .anyMatch("mysql/fine: 1 server answers"::equals)
                .anyMatch(line -> line.startsWith("error: mysql/closed: " + replica + ": access denied")
                        && line.contains("Correct 'User' and 'Password'"))
                .anyMatch(line -> line.startsWith("error: mysql/misspelt: no-such-name.invalid:3306")
                        && line.contains("unknown name"));
    }

    /** Returns one store for each address, with the names shard10, shard11 and so on. */
    private static List<StoreConfig> shards(List<String> addresses, String user, String password) {
        String clusters = IntStream.range(0, addresses.size())
                .mapToObj(i -> "\"shard%d\": {\"StaticHostsSettings\": {\"Hosts\": [\"%s\"]}}"
                        .formatted(10 + i, addresses.get(i)))
                .collect(Collectors.joining(","));
        String stores = """
                {"MySQL": {"User": "%s", "Password": "%s", "MetricQuery": "select 0", "Clusters": {%s}}}""".formatted(user, password, clusters);
        return ConfigLoader.parseStores(stores, Map.of(), Features.PLUGINS);
    }

    /**
     * Regression: all stores logged in at once, and none was reported before the last one had its result. On a busy machine,
     * their probes then timed out, and healthy servers were reported as failing.
     */
    @Test
    void furtherStoresWaitForTheFirstResultsWhileThePollsAreLate() throws InterruptedException {
        MariaDbCluster lab = SharedTestCluster.reset();
        DatabaseAccount account = lab.probeUser();
        try (FaultProxy last = FaultProxy.startForPort(lab.replica(0).port())) {
            // Each of the other stores has no result before its timeout.
            List<String> addresses = new ArrayList<>(Collections.nCopies(8, "127.0.0.1:" + FreePorts.allocate()));
            addresses.add("127.0.0.1:" + last.port());
            List<Integer> loginsAtEachLine = new ArrayList<>();
            PrintWriter out = new PrintWriter(Writer.nullWriter()) {
                @Override
                public void println(String line) {
                    loginsAtEachLine.add(last.acceptedConnectionCount());
                }
            };
            AtomicLong nanos = new AtomicLong();

            var _ = DatabaseConnectionCheck.run(
                    shards(addresses, account.name(), account.password()),
                    out,
                    () -> nanos.addAndGet(Duration.ofSeconds(1).toNanos()));

            assertThat(loginsAtEachLine.getFirst()).isZero();
            assertThat(loginsAtEachLine.getLast()).isPositive();
        }
    }

    @Test
    void storesThatTogetherExceedAConnectionLimitAreAnError() throws InterruptedException {
        DatabaseServer primary = SharedTestCluster.reset().primary();
        StringWriter out = new StringWriter();
        primary.execute("create user limited@'%' identified by 'secret' with max_user_connections 10");
        try {
            assertThat(DatabaseConnectionCheck.run(
                            shards(Collections.nCopies(12, primary.address()), "limited", "secret"),
                            new PrintWriter(out, true)))
                    .isFalse();
        } finally {
            primary.execute("drop user limited@'%'");
        }

        assertThat(out.toString()).contains("1 server answers", "max_user_connections");
    }

    /** Regression: the check ended before the login had timed out, and printed "1 server answers". */
    @Test
    void hangingServerIsAnErrorAlsoWithALongProbeDeadline() throws InterruptedException, IOException {
        try (ServerSocket hanging = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
            String stores = """
                    {"MySQL": {"User": "freno", "ProbeDeadlineMillis": 15000,
                      "Clusters": {"shop": {"StaticHostsSettings": {"Hosts": ["127.0.0.1:%d"]}}}}}""".formatted(hanging.getLocalPort());
            StringWriter out = new StringWriter();

            boolean isFine = DatabaseConnectionCheck.run(
                    ConfigLoader.parseStores(stores, Map.of(), Features.PLUGINS), new PrintWriter(out, true));

            assertThat(isFine).as(out.toString()).isFalse();
            assertThat(out.toString()).startsWith("error: mysql/shop").contains("no answer to the login");
        }
    }

    /** Regression: the command printed a stack trace. */
    @Test
    void fileWithoutACertificateIsAnErrorThatNamesTheStore(@TempDir Path directory)
            throws InterruptedException, IOException {
        Path authorities = Files.writeString(directory.resolve("ca.pem"), "no certificate");
        String stores = """
                {"MySQL": {"User": "freno", "TLS": {"Mode": "verify-ca", "CA": "%s"},
                  "Clusters": {"shop": {"StaticHostsSettings": {"Hosts": ["no-such-name.invalid"]}}}}}""".formatted(authorities);
        StringWriter out = new StringWriter();

        boolean isFine = DatabaseConnectionCheck.run(
                ConfigLoader.parseStores(stores, Map.of(), Features.PLUGINS), new PrintWriter(out, true));

        assertThat(isFine).isFalse();
        assertThat(out.toString()).startsWith("error: store mysql/shop: ").contains("ca.pem");
    }

    @Test
    void ignoredServersAreNotReportedAsAnswering() throws InterruptedException {
        MariaDbCluster lab = SharedTestCluster.reset();
        String stores = """
                {"MySQL": {"User": "%s", "Password": "%s", "ThrottleThreshold": 60, "IgnoreHosts": ["=retired.invalid"],
                  "Clusters": {
                    "shop": {"StaticHostsSettings": {"Hosts": ["%s", "retired.invalid"]}},
                    "old": {"StaticHostsSettings": {"Hosts": ["retired.invalid"]}}}}}""".formatted(
                        lab.probeUser().name(),
                        lab.probeUser().password(),
                        lab.replica(0).address());
        StringWriter out = new StringWriter();

        boolean isFine = DatabaseConnectionCheck.run(
                ConfigLoader.parseStores(stores, Map.of(), Features.PLUGINS), new PrintWriter(out, true));

        assertThat(isFine).isFalse();
        assertThat(out.toString().lines())
                .contains("mysql/shop: 1 server answers", "error: mysql/old has only servers that are in IgnoreHosts");
    }

    /** Regression: the check said that both servers answer, although a node refuses all writes to such a store. */
    @Test
    void metricOfAnUnknownPrimaryIsAnError() throws InterruptedException {
        try (MariaDbCluster other =
                MariaDbCluster.start(TestClusterConfig.ofReplicas(0).withSetting("server-id", "9"))) {
            MariaDbCluster lab = SharedTestCluster.reset();
            other.primary()
                    .execute("alter user %s identified by '%s'"
                            .formatted(other.probeUser().name(), lab.probeUser().password()));
            String stores = """
                    {"MySQL": {"User": "%s", "Password": "%s", "Clusters": {"shop": {
                      "StaticHostsSettings": {"Hosts": ["%s", "%s"]},
                      "Metrics": {"load": {"MetricQuery": "threads-running", "Ask": "primary", "ThrottleThreshold": 40},
                                  "other": {"MetricQuery": "select 0", "ThrottleThreshold": 1}}
                    }}}}""".formatted(
                            lab.probeUser().name(),
                            lab.probeUser().password(),
                            lab.primary().address(),
                            other.primary().address());
            StringWriter out = new StringWriter();

            boolean isFine = DatabaseConnectionCheck.run(
                    ConfigLoader.parseStores(stores, Map.of(), Features.PLUGINS), new PrintWriter(out, true));

            assertThat(isFine).isFalse();
            assertThat(out.toString())
                    .startsWith("error: mysql/shop: no server has returned the metric 'load'")
                    .contains("which server is the primary");
        }
    }

    @Test
    void failedLoginIsNotBlamedOnAnUnknownPrimary() throws InterruptedException {
        MariaDbCluster lab = SharedTestCluster.reset();
        String stores = """
                {"MySQL": {"User": "%s", "Password": "another", "Clusters": {"shop": {
                  "StaticHostsSettings": {"Hosts": ["%s", "%s"]},
                  "Metrics": {
                    "lag": {"ThrottleThreshold": 60},
                    "load": {"MetricQuery": "threads-running", "Ask": "primary", "ThrottleThreshold": 40}}
                }}}}""".formatted(
                lab.probeUser().name(), lab.primary().address(), lab.replica(0).address());
        StringWriter out = new StringWriter();

        boolean isFine = DatabaseConnectionCheck.run(
                ConfigLoader.parseStores(stores, Map.of(), Features.PLUGINS), new PrintWriter(out, true));

        assertThat(isFine).isFalse();
        assertThat(out.toString().lines()).hasSize(2).allMatch(line -> line.contains("access denied"));
    }

    /** Regression: the check passed, although a node refuses all plain checks of such a store. */
    @Test
    void capacityWithoutAKnownPrimaryIsAnErrorWithTheGrantAndTheKey() throws InterruptedException {
        MariaDbCluster lab = SharedTestCluster.reset();
        String stores = """
                {"MySQL": {"User": "reader", "Password": "secret", "MetricQuery": "select 0", "Capacity": 8, "Clusters": {
                  "shop": {"StaticHostsSettings": {"Hosts": ["%1$s"]}},
                  "named": {"Primary": "%2$s", "StaticHostsSettings": {"Hosts": ["%1$s"]}},
                  "unlimited": {"Capacity": 0, "StaticHostsSettings": {"Hosts": ["%1$s"]}}}}}""".formatted(lab.replica(0).address(), lab.primary().address());
        StringWriter out = new StringWriter();
        lab.primary().execute("create user reader@'%' identified by 'secret'");
        try {
            Eventually.eventually(
                    "the account on the replica",
                    () -> lab.replica(0).queryLong("select count(*) from mysql.user where user = 'reader'") == 1);
            assertThat(DatabaseConnectionCheck.run(
                            ConfigLoader.parseStores(stores, Map.of(), Features.PLUGINS), new PrintWriter(out, true)))
                    .isFalse();
        } finally {
            lab.primary().execute("drop user reader@'%'");
        }

        assertThat(out.toString().lines())
                .contains("mysql/named: 1 server answers", "mysql/unlimited: 1 server answers")
                .filteredOn(line -> line.startsWith("error: mysql/shop has a capacity"))
                .singleElement()
                .asString()
                .contains("GRANT REPLICA MONITOR ON *.* TO 'reader'@'%'", "key Primary");
    }

    private static String checkHosts(DatabaseAccount account, DatabaseServer... hosts) throws InterruptedException {
        String stores = """
                {"MySQL": {"User": "%s", "Password": "%s", "ThrottleThreshold": 60,
                  "Clusters": {"shop": {"StaticHostsSettings": {"Hosts": [%s]}}}}}""".formatted(
                        account.name(),
                        account.password(),
                        Stream.of(hosts).map(host -> '"' + host.address() + '"').collect(Collectors.joining(", ")));
        StringWriter out = new StringWriter();
        boolean isFine = DatabaseConnectionCheck.run(
                ConfigLoader.parseStores(stores, Map.of(), Features.PLUGINS), new PrintWriter(out, true));
        assertThat(isFine).as(out.toString()).isTrue();
        return out.toString();
    }

    @Test
    void replicaMissingFromTheStoreCausesAWarning() throws InterruptedException {
        MariaDbCluster lab = SharedTestCluster.reset();
        long unlistedId = lab.replica(1).queryLong("select @@server_id");

        assertThat(checkHosts(lab.rootUser(), lab.primary(), lab.replica(0)))
                .contains("warning: mysql/shop: " + lab.primary().address() + " sends its binary log to ")
                .containsPattern("server_id " + unlistedId + "\\)?, which the store does not list");
        assertThat(checkHosts(lab.rootUser(), lab.primary(), lab.replica(0), lab.replica(1)))
                .doesNotContain("warning");
    }

    @Test
    void replicaThatIsNotNamedIsShownAsCounting() throws InterruptedException {
        MariaDbCluster lab = SharedTestCluster.reset();
        String stores = """
                {"MySQL": {"User": "%s", "Password": "%s", "ThrottleThreshold": 60,
                  "Clusters": {"shop": {"ReplicationSettings": {"Seeds": ["%s"], "Replicas": ["%s"]}}}}}""".formatted(
                        lab.rootUser().name(),
                        lab.rootUser().password(),
                        lab.primary().address(),
                        lab.replica(0).address());
        StringWriter out = new StringWriter();

        var _ = DatabaseConnectionCheck.run(
                ConfigLoader.parseStores(stores, Map.of(), Features.PLUGINS), new PrintWriter(out, true));

        assertThat(out.toString())
                .contains(
                        "mysql/shop: " + lab.replica(0).address() + " counts as a replica",
                        ":" + lab.replica(1).port() + " counts as a replica");
    }

    @Test
    void storeWithoutServersAlwaysHasACause() {
        assertThat(StoreConnectionCheck.explainMissingServers(new DiscoveryStatus("DNS", 0, null, null, null)))
                .contains("(DNS) has not finished");
        assertThat(StoreConnectionCheck.explainMissingServers(new DiscoveryStatus("DNS", 0, 1L, null, null)))
                .contains("(DNS) lists none");
    }

    @Test
    void unlistedReplicasAreCountedIfTheAccountCannotListReplicas() throws InterruptedException {
        MariaDbCluster lab = SharedTestCluster.reset();

        assertThat(checkHosts(lab.probeUser(), lab.replica(0)))
                .containsPattern("warning: mysql/shop: .* sends its binary log to \\d clients, and the store lists 1");
    }
}
