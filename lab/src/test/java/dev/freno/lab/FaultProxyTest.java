package dev.freno.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import java.io.EOFException;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class FaultProxyTest {
    private static final InetAddress LOCALHOST = InetAddress.ofLiteral("127.0.0.1");
    private static final int SOON_MILLIS = 60_000;
    private static final int SILENCE_MILLIS = 100;

    private ServerSocket server;
    private Thread acceptor;
    private FaultProxy proxy;

    /** Starts an echo server, and a proxy in front of it. */
    @BeforeEach
    void start() throws IOException {
        server = new ServerSocket(0, 50, LOCALHOST);
        ServerSocket listening = server;
        acceptor = Thread.startVirtualThread(() -> echo(listening));
        proxy = FaultProxy.startForPort(server.getLocalPort());
    }

    @AfterEach
    void stop() throws IOException {
        proxy.close();
        server.close();
    }

    private static void echo(ServerSocket listening) {
        try {
            while (true) {
                Socket socket = listening.accept();
                var _ = Thread.startVirtualThread(() -> echo(socket));
            }
        } catch (IOException e) {
            // closed
        }
    }

    private static void echo(Socket socket) {
        try (socket) {
            socket.getInputStream().transferTo(socket.getOutputStream());
        } catch (IOException e) {
            // the client has closed the connection
        }
    }

    private Socket connect() throws IOException {
        Socket socket = new Socket(LOCALHOST, proxy.port());
        socket.setSoTimeout(SOON_MILLIS);
        return socket;
    }

    private static void send(Socket socket, String text) throws IOException {
        socket.getOutputStream().write(text.getBytes(StandardCharsets.US_ASCII));
    }

    private static String receive(Socket socket, int length) throws IOException {
        byte[] bytes = socket.getInputStream().readNBytes(length);
        if (bytes.length < length) {
            throw new EOFException();
        }
        return new String(bytes, StandardCharsets.US_ASCII);
    }

    private static void assertEchoes(Socket socket) throws IOException {
        send(socket, "hello");
        assertThat(receive(socket, 5)).isEqualTo("hello");
    }

    private static void assertNoEcho(Socket socket) throws IOException {
        socket.setSoTimeout(SILENCE_MILLIS);
        assertThatThrownBy(() -> receive(socket, 1)).isInstanceOf(SocketTimeoutException.class);
        socket.setSoTimeout(SOON_MILLIS);
    }

    @Test
    void proxyWithoutFaultsForwardsBytesAndEndOfStreamBothWays() throws IOException {
        byte[] much = new byte[3_000_000];
        Arrays.fill(much, (byte) 7);
        try (Socket socket = connect()) {
            var sent = CompletableFuture.runAsync(() -> {
                try {
                    socket.getOutputStream().write(much);
                    socket.shutdownOutput();
                } catch (IOException e) {
                    throw new AssertionError(e);
                }
            });
            assertThat(socket.getInputStream().readAllBytes()).isEqualTo(much);
            sent.join();
        }
        Eventually.eventually("nothing is left", () -> proxy.openConnectionCount() == 0);
    }

    @Test
    void proxyClosesAndRefusesConnectionsUntilFaultsAreCleared() throws IOException {
        try (Socket socket = connect()) {
            assertEchoes(socket);
            proxy.closeAndRefuseConnections();
            assertThatThrownBy(() -> receive(socket, 1)).isInstanceOfAny(EOFException.class, SocketException.class);
            assertThatThrownBy(this::connect).isInstanceOf(ConnectException.class);
        }
        proxy.clearFaults();
        try (Socket socket = connect()) {
            assertEchoes(socket);
        }
    }

    @Test
    void blockedTrafficIsDeliveredWhenFaultsAreCleared() throws IOException {
        try (Socket old = connect()) {
            assertEchoes(old);
            proxy.blockTraffic();
            try (Socket fresh = connect()) {
                send(old, "one");
                send(fresh, "two");
                assertNoEcho(old);
                assertNoEcho(fresh);
                proxy.clearFaults();
                assertThat(receive(old, 3)).isEqualTo("one");
                assertThat(receive(fresh, 3)).isEqualTo("two");
            }
        }
    }

    @Test
    void blockedTrafficBeyondTheBufferStallsTheSenderWithoutLoss() throws IOException {
        proxy.serverToClient().blockTraffic();
        byte[] much = new byte[100_000_000]; // more than the kernel's socket buffers, which grow up to 33 MB each
        try (Socket socket = connect()) {
            var sent = CompletableFuture.runAsync(() -> {
                try {
                    socket.getOutputStream().write(much);
                } catch (IOException e) {
                    throw new AssertionError(e);
                }
            });
            assertNoEcho(socket);
            assertThat(sent).isNotDone();
            proxy.clearFaults();
            socket.getInputStream().skipNBytes(much.length);
            sent.join();
        }
    }

    @Test
    void connectionThatLostBytesIsResetWhenFaultsAreCleared() throws IOException {
        try (Socket hurt = connect();
                Socket idle = connect()) {
            assertEchoes(hurt);
            assertEchoes(idle);
            // A stalled proxy reads the echo only after the fault has ended. The echo then arrives, without a gap.
            Eventually.eventually("a reset of the connection that lost bytes", () -> {
                proxy.serverToClient().dropTraffic();
                send(hurt, "lost");
                assertNoEcho(hurt);
                proxy.clearFaults();
                return catchThrowable(() -> receive(hurt, 4)) instanceof SocketException;
            });
            assertEchoes(idle);
        }
    }

    @Test
    void latenciesOfBothDirectionsAddUp() throws IOException {
        try (Socket socket = connect()) {
            proxy.clientToServer().setLatency(Duration.ofMillis(60));
            proxy.serverToClient().setLatency(Duration.ofMillis(40));
            long begin = System.nanoTime();
            assertEchoes(socket);
            assertThat(Duration.ofNanos(System.nanoTime() - begin)).isGreaterThanOrEqualTo(Duration.ofMillis(100));
        }
    }

    @Test
    void resetBreaksOpenConnectionsButAcceptsNewOnes() throws IOException {
        try (Socket socket = connect()) {
            assertEchoes(socket);
            proxy.resetConnections();
            assertThatThrownBy(() -> receive(socket, 1)).isInstanceOf(SocketException.class);
        }
        try (Socket socket = connect()) {
            assertEchoes(socket);
        }
    }

    @Test
    void connectionIsClosedWhenTheTargetIsDown() throws Exception {
        server.close();
        acceptor.join(); // a thread that is blocked in accept() could still take a new connection
        try (Socket socket = connect()) {
            assertThatThrownBy(() -> receive(socket, 1)).isInstanceOfAny(EOFException.class, SocketException.class);
        }
    }

    @Test
    void closingABlockedProxyEndsAllConnections() throws IOException {
        try (Socket socket = connect()) {
            proxy.blockTraffic();
            send(socket, "kept");
            proxy.close();
            proxy.close();
            proxy.clearFaults();
            assertThatThrownBy(this::connect).isInstanceOf(ConnectException.class);
            assertThat(proxy.openConnectionCount()).isZero();
        }
    }
}
