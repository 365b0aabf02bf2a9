package dev.freno.server.group.raft.members;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.freno.core.store.InstanceKey;
import dev.freno.lab.FreePorts;
import dev.freno.server.group.GroupStartException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.UnknownHostException;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

final class RaftAddressCheckTest {
    /** An address from the range reserved for documentation, which no machine has. */
    private static final InetAddress FOREIGN = InetAddress.ofLiteral("192.0.2.1");

    private static final InetAddress LOOPBACK = InetAddress.ofLiteral("127.0.0.1");

    private @Nullable InetAddress meaning;
    private Duration waited = Duration.ZERO;
    private Duration changesAfter = RaftAddressCheck.LIMIT.plusDays(1);

    private RaftAddressCheck address(String host, int port) {
        return new RaftAddressCheck(new InstanceKey(host, port), this::resolve, this::pass);
    }

    private InetAddress resolve(String host) throws UnknownHostException {
        if (meaning == null) {
            throw new UnknownHostException(host);
        }
        return meaning;
    }

    private void pass(Duration time) {
        waited = waited.plus(time);
        if (waited.compareTo(changesAfter) >= 0) {
            meaning = LOOPBACK;
        }
    }

    /** Regression: a pod's own host name does not resolve for its first seconds, and each start failed immediately. */
    @Test
    void startupWaitsUntilTheNodesOwnHostNameResolves() {
        changesAfter = Duration.ofSeconds(9);

        assertThatCode(() -> address("freno-0.freno", FreePorts.allocate()).awaitBindable())
                .doesNotThrowAnyException();

        assertThat(waited).isEqualTo(changesAfter);
    }

    @Test
    void startupWaitsWhileTheHostNameStillResolvesToAnOldAddress() {
        meaning = FOREIGN;
        changesAfter = Duration.ofSeconds(3);

        assertThatCode(() -> address("freno-0.freno", FreePorts.allocate()).awaitBindable())
                .doesNotThrowAnyException();

        assertThat(waited).isEqualTo(changesAfter);
    }

    @Test
    void startupFailsAfterATimeoutIfTheHostNameNeverResolves() {
        assertThatThrownBy(() -> address("freno-0.freno", FreePorts.allocate()).awaitBindable())
                .isInstanceOf(GroupStartException.class)
                .hasMessageContaining("freno-0.freno")
                .hasMessageContaining("cannot be resolved");

        assertThat(waited).isEqualTo(RaftAddressCheck.LIMIT);
    }

    @Test
    void startupFailsAfterATimeoutIfTheHostNameResolvesToAnotherMachine() {
        meaning = FOREIGN;

        assertThatThrownBy(() -> address("freno-0.freno", FreePorts.allocate()).awaitBindable())
                .isInstanceOf(GroupStartException.class)
                .hasMessageContaining("freno-0.freno")
                .hasMessageContaining("192.0.2.1, which is no address of this machine");

        assertThat(waited).isEqualTo(RaftAddressCheck.LIMIT);
    }

    @Test
    void startupFailsImmediatelyForAnIpAddressOfAnotherMachine() {
        meaning = FOREIGN;

        assertThatThrownBy(() -> address("192.0.2.1", FreePorts.allocate()).awaitBindable())
                .hasMessageContaining("no address of this machine");

        assertThat(waited).isZero();
    }

    @Test
    void startupFailsImmediatelyIfThePortIsInUse() throws Exception {
        meaning = LOOPBACK;
        try (ServerSocket other = new ServerSocket(0, 1, LOOPBACK)) {
            assertThatThrownBy(
                            () -> address("freno-0.freno", other.getLocalPort()).awaitBindable())
                    .isInstanceOf(GroupStartException.class)
                    .hasMessageContaining("Is another freno running");
        }
        assertThat(waited).isZero();
    }
}
