package dev.freno.server.config;

import static dev.freno.server.config.ConfigFixture.configWithBareCluster;
import static org.assertj.core.api.Assertions.assertThat;

import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the host discovery keys that the original freno added in 2026. */
class HostDiscoverySettingsTest {
    private static final String PLACE = "freno.json:1: Stores.MySQL.Clusters.c.";

    @TempDir
    private Path directory;

    private HostDiscoverySettings source(String source) {
        return new ConfigFixture(directory)
                .loadSingleStore(configWithBareCluster(source))
                .source();
    }

    private List<String> problems(String source) {
        return new ConfigFixture(directory).problemMessages(configWithBareCluster(source));
    }

    private static String vitess(String keys) {
        return "\"VitessSettings\":{\"Keyspace\":\"k\"" + keys + "}";
    }

    @Test
    void vitessGrpcAddressTakesPrecedenceOverTheHttpApi() {
        HostDiscoverySettings wanted = new HostDiscoverySettings.Vitess(
                URI.create("grpc://v:15999"), "k", "", List.of(), Duration.ofSeconds(5));
        String grpc = ",\"GRPCAddress\":\"v:15999\",\"GRPCInsecure\":true";
        assertThat(source(vitess(grpc))).isEqualTo(wanted);
        assertThat(source(vitess(grpc + ",\"API\":\"http://v\""))).isEqualTo(wanted);
    }

    /** In the original freno, this mistake failed every refresh, and showed only in the log. */
    @ParameterizedTest
    @ValueSource(strings = {"", ",\"GRPCInsecure\":false"})
    void vitessGrpcAddressRequiresGrpcInsecure(String insecure) {
        assertThat(problems(vitess(",\"GRPCAddress\":\"v:15999\"" + insecure)))
                .singleElement()
                .asString()
                .startsWith(PLACE + "VitessSettings.GRPCInsecure: must be true where GRPCAddress is set");
    }

    @ParameterizedTest
    @ValueSource(strings = {"v", "http://v:1", "v:0", "v:x", "a b:1"})
    void malformedGrpcAddressIsRejected(String address) {
        assertThat(problems(vitess(",\"GRPCInsecure\":true,\"GRPCAddress\":\"" + address + "\"")))
                .containsExactly(PLACE + "VitessSettings.GRPCAddress: '" + address + "' is not host:port");
    }

    @Test
    void missingVitessAddressErrorNamesBothApiAndGrpcAddress() {
        assertThat(problems(vitess("")))
                .singleElement()
                .asString()
                .startsWith(PLACE + "VitessSettings.API: required, or GRPCAddress with \"GRPCInsecure\": true");
    }

    @Test
    void vitessWithoutAKeyspaceIsRejected() {
        assertThat(problems("\"VitessSettings\":{\"GRPCAddress\":\"v:1\",\"GRPCInsecure\":true}"))
                .containsExactly(PLACE + "VitessSettings.Keyspace: required");
    }

    @Test
    void useServerAddressTakesPortsFromHaProxyInsteadOfTheCluster() {
        String pool = "\"HAProxySettings\":{\"Addresses\":\"p\",\"PoolName\":\"x\",\"UseServerAddress\":%s}";
        List<URI> pages = List.of(URI.create("http://p:80"));
        assertThat(source(pool.formatted("true"))).isEqualTo(new HostDiscoverySettings.HaProxy(pages, "x", null));
        assertThat(source(pool.formatted("false"))).isEqualTo(new HostDiscoverySettings.HaProxy(pages, "x", 3306));
    }

    @Test
    void patroniAddressesAreExpandedToClusterEndpointUrls() {
        assertThat(source(
                        "\"Port\":5432,\"PatroniSettings\":{\"Addresses\":[\"db1\",\"::1\",\"db2:80\",\"https://u:p@db3\","
                                + "\"http://db4:8008/cluster/\"]}"))
                .isEqualTo(new HostDiscoverySettings.Patroni(
                        Stream.of(
                                        "http://db1:8008/cluster",
                                        "http://[::1]:8008/cluster",
                                        "http://db2:80/cluster",
                                        "https://u:p@db3/cluster",
                                        "http://db4:8008/cluster")
                                .map(URI::create)
                                .toList(),
                        5432))
                .asString()
                .doesNotContain("u:p");
    }

    @Test
    void malformedPatroniAddressIsRejected() {
        String place = PLACE + "PatroniSettings.Addresses";
        assertThat(problems("\"PatroniSettings\":{\"Addresses\":[\"a b\",\"ftp://x\",\"http://x/?y\"]}"))
                .containsExactly(
                        place + "[0]: 'a b' is not a host, host:port or URL",
                        place + "[1]: 'ftp://x' is not a URL of http or https",
                        place + "[2]: 'http://x/?y' is not a URL without a query");
    }
}
