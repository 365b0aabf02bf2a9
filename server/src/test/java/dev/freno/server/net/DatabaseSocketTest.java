package dev.freno.server.net;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import java.io.IOException;
import java.io.InputStream;
import java.net.ConnectException;
import java.net.SocketTimeoutException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A Unix socket has to end a wait in the same ways as a TCP socket, or a frozen server would block a probe forever. */
class DatabaseSocketTest {
    @TempDir
    private Path directory;

    private final DatabaseSocket socket = new DatabaseSocket();
    private SocketChannel server;

    @BeforeEach
    void connect() throws IOException {
        try (ServerSocketChannel listener = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
            listener.bind(UnixDomainSocketAddress.of(directory.resolve("s")));
            socket.connect(listener.getLocalAddress());
            server = listener.accept();
        }
    }

    @AfterEach
    void close() throws IOException {
        socket.close();
        server.close();
    }

    @Test
    void socketStaysReadableAfterAReadTimeout() throws IOException {
        InputStream answers = socket.getInputStream();
        socket.setSoTimeout(1);
        assertThatExceptionOfType(SocketTimeoutException.class).isThrownBy(answers::read);
        server.write(ByteBuffer.wrap(new byte[] {(byte) 200}));
        server.close();
        socket.setSoTimeout(0);
        assertThat(answers.read()).isEqualTo(200);
        assertThat(answers.read()).isEqualTo(-1);
    }

    @Test
    void blockedReadFailsWhenAnotherThreadClosesTheSocket() throws IOException {
        FutureTask<Integer> read = new FutureTask<>(socket.getInputStream()::read);
        Thread.ofPlatform().daemon().start(read);
        socket.close();
        assertFails(read);
    }

    @Test
    void blockedReadFailsWhenItsVirtualThreadIsInterrupted() throws IOException {
        FutureTask<Integer> read = new FutureTask<>(socket.getInputStream()::read);
        Thread.ofVirtual().start(read).interrupt();
        assertFails(read);
    }

    private static void assertFails(FutureTask<Integer> read) {
        assertThatExceptionOfType(ExecutionException.class)
                .isThrownBy(() -> read.get(2, TimeUnit.MINUTES))
                .withCauseInstanceOf(IOException.class);
    }

    @Test
    void connectErrorNamesTheMissingSocketPath() throws IOException {
        Path missing = directory.resolve("missing");
        try (DatabaseSocket other = new DatabaseSocket()) {
            assertThatExceptionOfType(ConnectException.class)
                    .isThrownBy(() -> other.connect(UnixDomainSocketAddress.of(missing)))
                    .withMessageContaining(missing.toString());
        }
    }
}
