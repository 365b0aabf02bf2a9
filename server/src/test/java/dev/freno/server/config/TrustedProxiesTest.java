package dev.freno.server.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.freno.server.config.TrustedProxies.Network;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class TrustedProxiesTest {
    private static final TrustedProxies PROXIES = new TrustedProxies(
            List.of(Network.parse("10.0.0.0/8"), Network.parse("fd00::/8"), Network.parse("192.0.2.7")));

    @ParameterizedTest
    @CsvSource({
        // The header of a client that is no trusted proxy is ignored.
        "198.51.100.1, 203.0.113.9, 198.51.100.1",
        "10.1.2.3, 203.0.113.9, 203.0.113.9",
        // The client has forged the first address, and the proxy has appended the client's real address.
        "10.1.2.3, '1.1.1.1, 203.0.113.9', 203.0.113.9",
        "10.1.2.3, '203.0.113.9, 10.7.7.7', 203.0.113.9",
        "fd00::1, '203.0.113.9 ,192.0.2.7', 203.0.113.9",
        "192.0.2.8, 203.0.113.9, 192.0.2.8",
        "10.1.2.3, example.com, 10.1.2.3",
        "10.1.2.3, '', 10.1.2.3",
        "unknown, 203.0.113.9, unknown",
        // Regression: if the address had a port, the proxy's address was taken for that of the client.
        "10.1.2.3, 203.0.113.9:51234, 203.0.113.9",
        "10.1.2.3, '[2001:db8::1]:51234', 2001:db8::1",
    })
    void clientAddressIsTheNearestHopThatIsNotATrustedProxy(String peer, String told, String client) {
        assertThat(PROXIES.findClientAddress(peer, false, List.of(told))).isEqualTo(client);
    }

    @Test
    void severalForwardedForHeadersAreReadAsOneList() {
        assertThat(PROXIES.findClientAddress("10.0.0.1", false, List.of("203.0.113.9", "10.0.0.2")))
                .isEqualTo("203.0.113.9");
    }

    @Test
    void requestForwardedByAnotherNodeUsesTheAddressThatNodeAppended() {
        assertThat(TrustedProxies.NONE.findClientAddress("198.51.100.1", true, List.of("1.1.1.1", "203.0.113.9")))
                .isEqualTo("203.0.113.9");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "10.0.0.0/33", "10.0.0.0/-1", "10.0.0.0/", "example.com"})
    void malformedNetworkIsRejectedQuotingTheInput(String text) {
        assertThatThrownBy(() -> Network.parse(text)).hasMessageStartingWith("'" + text + "' is no address");
    }
}
