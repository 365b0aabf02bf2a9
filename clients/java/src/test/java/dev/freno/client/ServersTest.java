package dev.freno.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.net.URI;
import java.net.UnknownHostException;
import org.junit.jupiter.api.Test;

class ServersTest {

    /**
     * Regression: the client tried only the first IP address of a host name, such as ::1 for localhost, while freno
     * listened on another address.
     */
    @Test
    void eachIpAddressOfTheHostNameGetsAUrl() throws UnknownHostException {
        URI name = URI.create("http://localhost:9777/freno");
        InetAddress[] addresses = {
            InetAddress.getByName("127.0.0.1"), InetAddress.getByName("::1"), InetAddress.getByName("127.0.0.2")
        };

        assertThat(NodeHttpClient.urlsOf(name, addresses))
                .extracting(URI::toString)
                .containsExactly(
                        "http://localhost:9777/freno",
                        "http://[0:0:0:0:0:0:0:1]:9777/freno",
                        "http://127.0.0.2:9777/freno");
    }
}
