package dev.freno.server.sources;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

class ResolverConfigTest {
    private static final String KUBERNETES = """
            search shop.svc.cluster.local svc.cluster.local cluster.local
            nameserver 10.96.0.10
            options ndots:5
            """;

    private static String parsed(String text) {
        ResolverConfig servers = ResolverConfig.parse(text);
        List<String> addresses = servers.addresses().stream()
                .map(server -> server.getAddress().getHostAddress() + " " + server.getPort())
                .toList();
        return addresses + " " + servers.searchDomains() + " " + servers.ndots();
    }

    @ParameterizedTest
    @MethodSource("files")
    void resolvConfIsParsedAsByTheCLibrary(String text, String expected) {
        assertThat(parsed(text)).isEqualTo(expected);
    }

    static Stream<Arguments> files() {
        return Stream.of(
                Arguments.of(
                        KUBERNETES, "[10.96.0.10 53] [shop.svc.cluster.local, svc.cluster.local, cluster.local] 5"),
                Arguments.of("", "[127.0.0.1 53] [] 1"),
                Arguments.of("# nameserver 1.1.1.1\n;nameserver 1.1.1.2\n\n  \n", "[127.0.0.1 53] [] 1"),
                Arguments.of(
                        "  nameserver\t10.0.0.1 # main\r\nnameserver fd00::1",
                        "[10.0.0.1 53, fd00:0:0:0:0:0:0:1 53] [] 1"),
                Arguments.of("nameserver\nnameserver x.example\nnameserver 10.0.0.1", "[10.0.0.1 53] [] 1"),
                Arguments.of("nameserver 10.0.0.1\n".repeat(9), "[10.0.0.1 53, 10.0.0.1 53, 10.0.0.1 53] [] 1"),
                Arguments.of("search a.example\ndomain b.example.", "[127.0.0.1 53] [b.example] 1"),
                Arguments.of("search a..b -x ok " + "l".repeat(64), "[127.0.0.1 53] [ok] 1"),
                Arguments.of("options rotate ndots:0 timeout:1", "[127.0.0.1 53] [] 0"),
                Arguments.of("options ndots:99\noptions ndots:x ndots:-1", "[127.0.0.1 53] [] 15"));
    }

    @Test
    void numberOfSearchDomainsIsBounded() {
        assertThat(ResolverConfig.parse("search" + " a.example".repeat(1000)).searchDomains())
                .hasSize(ResolverConfig.MAX_SEARCH_DOMAINS);
    }

    @Test
    void searchDomainsAreAppliedAccordingToNdots() {
        ResolverConfig servers = ResolverConfig.parse(KUBERNETES);
        assertThat(servers.candidateNames("mysql-replicas"))
                .containsExactly(
                        "mysql-replicas.shop.svc.cluster.local.",
                        "mysql-replicas.svc.cluster.local.",
                        "mysql-replicas.cluster.local.",
                        "mysql-replicas.");
        assertThat(servers.candidateNames("a.b.c.d.e.f")).hasSize(4).startsWith("a.b.c.d.e.f.");
        assertThat(servers.candidateNames("db.example.")).containsExactly("db.example.");
        assertThat(ResolverConfig.parse("").candidateNames("db")).containsExactly("db.");
    }

    @Test
    void searchDomainIsSkippedWhenTheNameWouldBeTooLong() {
        String longName = "a.".repeat(120) + "b";
        assertThat(new ResolverConfig(ResolverConfig.parse("").addresses(), List.of("search.example"), 500)
                        .candidateNames(longName))
                .containsExactly(longName + ".");
    }

    @Test
    void systemConfigurationYieldsANameServer() throws IOException {
        assertThat(ResolverConfig.readResolvConf().addresses()).isNotEmpty();
    }
}
