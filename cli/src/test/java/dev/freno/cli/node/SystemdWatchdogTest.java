package dev.freno.cli.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import dev.freno.lab.DeadAddress;
import dev.freno.lab.FreePorts;
import dev.freno.lab.HostsFileJvm;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.unix.DomainSocketAddress;
import io.netty.channel.unix.Socket;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class SystemdWatchdogTest {
    private static final Duration LIMIT = Duration.ofSeconds(60);

    @TempDir
    private Path directory;

    @Test
    void watchdogDoesNotStartWithoutSystemd() {
        assertThat(SystemdWatchdog.start(Map.of(), "", 1)).isEmpty();
    }

    @Test
    void watchdogSendsNoKeepAliveWhileTheNodeIsUnresponsive() throws Exception {
        assumeThat(Epoll.isAvailable()).isTrue();
        Path address = directory.resolve("notify");
        Socket systemd = Socket.newSocketDomainDgram();
        try (ServerSocket node = new ServerSocket(0, 0, InetAddress.getLoopbackAddress())) {
            systemd.bind(new DomainSocketAddress(address.toFile()));
            Map<String, String> environment = Map.of("NOTIFY_SOCKET", address.toString(), "WATCHDOG_USEC", "400000");
            Thread watchdog = SystemdWatchdog.start(environment, "127.0.0.1", node.getLocalPort())
                    .orElseThrow();
            node.setSoTimeout(10);
            assertThat(awaitNotification(systemd, node, false)).isEqualTo("READY=1");
            node.setSoTimeout((int) LIMIT.toMillis());
            try (var _ = node.accept();
                    var _ = node.accept()) {
                assertThat(message(systemd)).as("the first one had no answer").isEmpty();
            }
            node.setSoTimeout(10);
            assertThat(awaitNotification(systemd, node, true)).isEqualTo("WATCHDOG=1");
            watchdog.interrupt();
        } finally {
            systemd.close();
        }
    }

    /** Regression: systemd restarted a healthy node that listened on the second address of its host name. */
    @Test
    @Tag("slow")
    void watchdogFindsTheNodeAtAnyAddressOfItsName() throws Exception {
        HostsFileJvm.run(directory, "127.0.0.9 node.test\n127.0.0.1 node.test\n", getClass(), "watchNodeByName");
    }

    static void watchNodeByName(Path directory) throws Exception {
        Epoll.ensureAvailability();
        Path address = directory.resolve("notify");
        Socket systemd = Socket.newSocketDomainDgram();
        systemd.bind(new DomainSocketAddress(address.toFile()));
        int port = FreePorts.allocate();
        try (var _ = DeadAddress.refusing("127.0.0.9", port);
                ServerSocket node = new ServerSocket(port, 0, InetAddress.ofLiteral("127.0.0.1"))) {
            node.setSoTimeout(10);
            Map<String, String> environment = Map.of("NOTIFY_SOCKET", address.toString(), "WATCHDOG_USEC", "400000");
            assertThat(SystemdWatchdog.start(environment, "node.test", port)).isPresent();
            assertThat(awaitNotification(systemd, node, true)).isEqualTo("READY=1");
            assertThat(awaitNotification(systemd, node, true)).isEqualTo("WATCHDOG=1");
        }
    }

    /**
     * Waits for the next notification to systemd. Meanwhile, the fake node responds to the watchdog's requests only if
     * the flag is set.
     */
    private static String awaitNotification(Socket systemd, ServerSocket node, boolean answers) throws IOException {
        long deadline = System.nanoTime() + LIMIT.toNanos();
        String message = message(systemd);
        while (message.isEmpty() && System.nanoTime() < deadline) {
            if (answers) {
                answer(node);
            } else {
                LockSupport.parkNanos(1_000_000);
            }
            message = message(systemd);
        }
        return message;
    }

    private static void answer(ServerSocket node) throws IOException {
        try (var _ = node.accept()) {
            // Closing the connection counts as a response for the watchdog.
        } catch (SocketTimeoutException e) {
            // The watchdog has sent no request.
        }
    }

    /** Returns a pending notification to systemd; empty if there is none. */
    private static String message(Socket systemd) throws IOException {
        ByteBuffer buffer = ByteBuffer.allocateDirect(100);
        int length = systemd.read(buffer, 0, buffer.capacity());
        byte[] text = new byte[Math.max(0, length)];
        buffer.get(0, text);
        return new String(text, StandardCharsets.US_ASCII);
    }
}
