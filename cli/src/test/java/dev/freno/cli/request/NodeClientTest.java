package dev.freno.cli.request;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.cli.CommandNode;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import org.junit.jupiter.api.Test;

/** Tests the error messages for a URL whose only mistake is http instead of https, or the reverse. */
class NodeClientTest {
    /** Regression: the message was "its certificate is not trusted: Unsupported or unrecognized SSL message". */
    @Test
    void httpsToAPlainHttpPortIsNotReportedAsACertificateError() throws IOException {
        assertThat(error("https", "HTTP/1.1 400 Bad Request\r\n\r\n"))
                .contains(" (TLS failed: ")
                .doesNotContain("certificate");
    }

    /** Regression: the message was only "Unexpected end of file from server". */
    @Test
    void errorSuggestsHttpsIfAPlainConnectionIsClosed() throws IOException {
        assertThat(error("http", "")).contains("does it need https?");
    }

    /**
     * Returns a command's error output if the server sends this text on each connection, and then closes the
     * connection.
     */
    private static String error(String scheme, String answer) throws IOException {
        try (ServerSocket server = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
            Thread.startVirtualThread(() -> {
                while (!server.isClosed()) {
                    try (Socket client = server.accept()) {
                        client.getInputStream().read(new byte[8192]);
                        client.getOutputStream().write(answer.getBytes(US_ASCII));
                    } catch (IOException over) {
                        // the client is gone, or the test has ended
                    }
                }
            });
            String url = scheme + "://127.0.0.1:" + server.getLocalPort();
            return CommandNode.runWithoutServer("status", "--server", url).err();
        }
    }
}
