package dev.freno.server.net;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.freno.core.store.InstanceKey;
import dev.freno.server.config.Secret;
import dev.freno.server.net.ServerLogin.ClearTextPassword;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MySqlSessionsTest {
    /** Sends a greeting that names the clear-text plugin, and returns the number of bytes that the client sends. */
    private static int greet(ServerSocket listener, String version, int padding) throws IOException {
        byte[] text = ("\n" + version + " ".repeat(padding) + "mysql_clear_password").getBytes(StandardCharsets.UTF_8);
        try (Socket client = listener.accept()) {
            client.getOutputStream().write(new byte[] {(byte) text.length, (byte) (text.length >> 8), 0, 0});
            client.getOutputStream().write(text);
            return client.getInputStream().readAllBytes().length;
        } catch (IOException resetByTheClient) {
            return 0;
        }
    }

    @ParameterizedTest
    @CsvSource({
        "REFUSED, 11.4.5-MariaDB, 1, asks for the password in clear",
        "ONLY_TO_PROTECTED_MARIADB, 8.4.0, 1, asks for the password in clear",
        "ONLY_TO_PROTECTED_MARIADB, 11.4.5-MariaDB, 1, asks for the password in clear",
        "REFUSED, 8.4.0, 2000, no MySQL server"
    })
    void aGreetingThatAsksForThePasswordInClearGetsNoResponse(
            ClearTextPassword clearText, String version, int padding, String error) throws Exception {
        try (ServerSocket listener = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            FutureTask<Integer> receivedBytes = new FutureTask<>(() -> greet(listener, version, padding));
            Thread.ofPlatform().daemon().start(receivedBytes);
            SessionRequest request = new SessionRequest(
                    new InstanceKey("127.0.0.1", listener.getLocalPort()),
                    new ServerLogin("job", new Secret("secret"), null, LoginTls.DISABLED, clearText, Map.of()),
                    "",
                    Map.of(),
                    Duration.ofMinutes(1));
            assertThatExceptionOfType(SQLException.class)
                    .isThrownBy(() -> MySqlSessions.open(request).close())
                    .withMessageContaining(error);
            assertThat(receivedBytes.get()).isZero();
        }
    }
}
