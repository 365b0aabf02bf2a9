package dev.freno.server.net;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.freno.core.time.Moment;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class GuardedSocketTest {
    private static final int MAX = 100;
    private static final Duration LIMIT = Duration.ofSeconds(10);
    private static final String GREETING = "\n8.0.36 mysql_native_password";
    private static final String GREEDY = "\n8.0.36 mysql_clear_password";

    private final AtomicLong nanos = new AtomicLong();
    private final ServerSocket listener;
    private GuardedSocket socket = new GuardedSocket(() -> new Moment(0, 0), LIMIT, MAX);
    private Socket server = new Socket();

    GuardedSocketTest() throws IOException {
        listener = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
    }

    @AfterEach
    void close() throws IOException {
        socket.close();
        server.close();
        listener.close();
    }

    private InputStream connect(boolean isEncrypted) throws IOException {
        socket = new GuardedSocket(() -> new Moment(nanos.get(), 0), LIMIT, MAX);
        socket.replayGreeting(MySqlGreeting.read(InputStream.nullInputStream()), isEncrypted);
        socket.connect(listener.getLocalSocketAddress());
        server = listener.accept();
        return socket.getInputStream();
    }

    private void send(int claimed, byte... content) throws IOException {
        ByteArrayOutputStream packet = new ByteArrayOutputStream();
        packet.writeBytes(new byte[] {(byte) claimed, (byte) (claimed >> 8), (byte) (claimed >> 16), 0});
        packet.writeBytes(content);
        server.getOutputStream().write(packet.toByteArray());
    }

    private void send(String text) throws IOException {
        send(text.length(), text.getBytes(StandardCharsets.ISO_8859_1));
    }

    private static void assertFails(InputStream in, String message) {
        assertThatExceptionOfType(IOException.class)
                .isThrownBy(in::readAllBytes)
                .withMessageContaining(message);
    }

    @Test
    void responseSizeLimitIsResetByEachRequest() throws IOException {
        InputStream in = connect(false);
        send(GREETING);
        for (int i = 0; i < 5; i++) {
            assertThat(in.readNBytes(GREETING.length() + 4)).endsWith(GREETING.getBytes(StandardCharsets.US_ASCII));
            socket.getOutputStream().write(new byte[] {1});
            send(GREETING);
        }
    }

    @Test
    void oversizedPacketIsRejectedByItsHeader() throws IOException {
        InputStream in = connect(false);
        send(GREETING);
        send(MAX + 1);
        assertFails(in, "larger than " + MAX + " bytes");
    }

    @Test
    void endlessResponseFailsAtTheSizeLimit() throws IOException {
        InputStream in = connect(true);
        send(GREETING);
        for (int i = 0; i < MAX; i++) {
            send(1, (byte) 7);
        }
        assertFails(in, "larger than " + MAX + " bytes");
    }

    @Test
    void readFailsAtTheDeadlineEvenAfterAPartialResponse() throws IOException {
        InputStream in = connect(false);
        send(GREETING);
        assertThat(in.read()).isEqualTo(GREETING.length());
        nanos.addAndGet(LIMIT.toNanos() + 1);
        assertThat(in.readNBytes(GREETING.length() + 3))
                .as("what is there already")
                .hasSize(GREETING.length() + 3);
        assertThatExceptionOfType(SocketTimeoutException.class)
                .isThrownBy(in::read)
                .withMessage("no answer to the login within 10 s");
    }

    /** A server can request one authentication plugin after another without end. */
    @Test
    void endlessLoginExchangeTimesOut() throws IOException {
        InputStream in = connect(false);
        for (int i = 0; i < 5; i++) {
            nanos.addAndGet(LIMIT.toNanos());
            socket.getOutputStream().write(new byte[] {1});
        }
        assertThatExceptionOfType(SocketTimeoutException.class).isThrownBy(in::read);
        socket.markLoggedIn();
        socket.getOutputStream().write(new byte[] {1});
        send(GREETING);
        assertThat(in.read()).isEqualTo(GREETING.length());
    }

    /** The driver reads greetings of any length, so padding could hide a request for a cleartext password. */
    @Test
    void oversizedServerGreetingIsRejected() throws IOException {
        socket = new GuardedSocket(() -> new Moment(0, 0), LIMIT, 1 << 20);
        socket.connect(listener.getLocalSocketAddress());
        server = listener.accept();
        send(" ".repeat(2_000) + GREEDY);
        assertFails(socket.getInputStream(), "no MySQL server");
    }

    /**
     * Regression: if another program listened on the port, freno logged an error with a stack trace for every attempt.
     */
    @ParameterizedTest
    @ValueSource(
            strings = {"HTTP/1.1 400 Bad Request\r\n\r\n", "SSH-2.0-OpenSSH_9.2\r\n", "\4\0\0\0\267abc", "\1\0\0\0\0"})
    void greetingOfANonMySqlServerIsAConnectError(String greeting) throws IOException {
        InputStream in = connect(false);
        server.getOutputStream().write(greeting.getBytes(StandardCharsets.ISO_8859_1));
        assertThatExceptionOfType(ConnectException.class).isThrownBy(in::readAllBytes);
    }
}
