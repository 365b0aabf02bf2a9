package dev.freno.server.group.mysql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.freno.core.time.Moment;
import dev.freno.server.config.NodeGroupSettings;
import dev.freno.server.config.Secret;
import dev.freno.server.config.TlsSettings;
import dev.freno.server.group.GroupStartException;
import dev.freno.server.group.RecordingGroupListener;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests connecting to a fake MySQL backend that refuses every login. */
class BackendConnectorTest {
    private static final Duration LIMIT = Duration.ofSeconds(10);
    private static final String REFUSAL = "Host '127.0.0.1' is not allowed to connect to this server";

    private final AtomicLong nanos = new AtomicLong();
    private final AtomicInteger logins = new AtomicInteger();
    private final List<Socket> unanswered = new CopyOnWriteArrayList<>();
    private volatile boolean isFrozen;
    private final ServerSocket server = listen();
    private final BackendConnector backend =
            new BackendConnector(settings(TlsSettings.DISABLED), Duration.ZERO, () -> new Moment(nanos.get(), 0));

    private ServerSocket listen() {
        try {
            ServerSocket listener = new ServerSocket(0, 50, InetAddress.ofLiteral("127.0.0.1"));
            var _ = Thread.startVirtualThread(() -> refuse(listener));
            return listener;
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }

    private void refuse(ServerSocket listener) {
        try {
            while (true) {
                Socket taken = listener.accept();
                logins.incrementAndGet();
                if (isFrozen) {
                    unanswered.add(taken);
                    continue;
                }
                try (Socket client = taken) {
                    byte[] text = REFUSAL.getBytes(StandardCharsets.US_ASCII);
                    byte[] packet = new byte[7 + text.length];
                    packet[0] = (byte) (3 + text.length);
                    packet[4] = (byte) 0xff;
                    packet[5] = (byte) 1130;
                    packet[6] = 1130 >> 8;
                    System.arraycopy(text, 0, packet, 7, text.length);
                    client.getOutputStream().write(packet);
                }
            }
        } catch (IOException closed) {
            // the test has closed the server socket
        }
    }

    private NodeGroupSettings.MySqlBackend settings(TlsSettings tls) {
        return new NodeGroupSettings.MySqlBackend(
                "127.0.0.1", server.getLocalPort(), "s", "u", new Secret("p"), "", tls, false, List.of());
    }

    @AfterEach
    void close() throws IOException {
        server.close();
        for (Socket client : unanswered) {
            client.close();
        }
    }

    private void assertLogins(int count) {
        assertThatThrownBy(() -> backend.connect(LIMIT))
                .isInstanceOf(SQLException.class)
                .hasMessageContaining(REFUSAL);
        assertThat(logins).hasValue(count);
    }

    /**
     * Retrying twice a second on three connections would soon make the server block this host, for all programs on it.
     */
    @Test
    void refusedLoginsAreRetriedWithIncreasingBackoff() {
        assertLogins(1);
        assertLogins(1);
        nanos.addAndGet(Duration.ofSeconds(1).toNanos());
        assertLogins(2);
        assertLogins(2);
        nanos.addAndGet(Duration.ofSeconds(1).toNanos());
        assertLogins(2);
        nanos.addAndGet(Duration.ofSeconds(1).toNanos());
        assertLogins(3);
        for (int i = 4; i <= 20; i++) {
            nanos.addAndGet(Duration.ofMinutes(1).toNanos());
            assertLogins(i);
        }
        assertLogins(20);
    }

    /**
     * Regression: a login to a frozen server was aborted once a second, and MySQL blocks a host after a hundred aborted
     * logins.
     */
    @Test
    void loginsToAFrozenServerAreRetriedWithBackoff() {
        isFrozen = true;
        for (int second = 0; second < 100; second++) {
            assertThatThrownBy(() -> backend.connect(Duration.ofMillis(20))).isInstanceOf(SQLException.class);
            nanos.addAndGet(Duration.ofSeconds(1).toNanos());
        }
        assertThat(logins).hasValueLessThan(30);
    }

    @Test
    void unreadableCaFileFailsStartupAndIsNamedInTheError() {
        TlsSettings tls = new TlsSettings(TlsSettings.Mode.VERIFY_FULL, Path.of("no-such.pem"));
        assertThatThrownBy(() -> MySqlGroup.open(
                        settings(tls),
                        MySqlBackendFixture.nodeIdentity("127.0.0.1:1"),
                        null,
                        new RecordingGroupListener(),
                        () -> new Moment(0, 0)))
                .isInstanceOf(GroupStartException.class)
                .hasMessageContaining("no-such.pem");
        assertThat(logins).hasValue(0);
    }
}
