package dev.freno.server.net;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.freno.core.store.InstanceKey;
import dev.freno.server.config.Secret;
import dev.freno.server.net.ServerLogin.ClearTextPassword;
import dev.freno.server.stores.mysql.ScriptedMySqlServer;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketAddress;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MySqlSessionsTest {
    /** The socket of a process that gets little CPU. Records the read timeouts without enforcing them. */
    private static final class SlowClientSocket extends DatabaseSocket implements MySqlSessions.GreetingReplay {
        final List<Integer> readTimeouts = new ArrayList<>();
        private MySqlGreeting greeting;

        @Override
        public void connect(SocketAddress server, int millis) throws IOException {
            super.connect(server, 0);
        }

        @Override
        public void setSoTimeout(int millis) {
            readTimeouts.add(millis);
        }

        @Override
        public void replayGreeting(MySqlGreeting received, boolean isEncrypted) {
            greeting = received;
        }

        @Override
        public InputStream getInputStream() throws IOException {
            LockSupport.parkNanos(Duration.ofMillis(10).toNanos());
            return greeting == null ? super.getInputStream() : greeting.prependToStream(super.getInputStream());
        }
    }

    @ParameterizedTest
    @CsvSource({"defaultFetchSize, 0", "socketTimeout, 7000"})
    void loginTimeoutLimitsEachWaitForTheServerButNotTheWorkOfTheClient(String option, int timeoutAfterLogin)
            throws Exception {
        try (ScriptedMySqlServer server = ScriptedMySqlServer.of("11.4.5-MariaDB", _ -> ScriptedMySqlServer.number("1"))
                .withAuthPlugin("client_ed25519")) {
            SessionRequest request = new SessionRequest(
                    server.key(),
                    new ServerLogin(
                            "job",
                            new Secret("secret"),
                            null,
                            LoginTls.DISABLED,
                            ClearTextPassword.REFUSED,
                            Map.of(),
                            new LoginTimeout(Duration.ofMillis(5), "")),
                    "",
                    Map.of(option, "7000"),
                    Duration.ofMinutes(1));
            SlowClientSocket socket = new SlowClientSocket();

            try (Connection _ = MySqlSessions.logIn(request, request.connect(() -> socket), false, null)) {
                assertThat(socket.readTimeouts.removeLast()).isEqualTo(timeoutAfterLogin);
                assertThat(socket.readTimeouts).containsOnly(5);
            }
        }
    }

    private static void logIn(ScriptedMySqlServer server) throws IOException, SQLException {
        ServerLogin login = new ServerLogin(
                "job",
                new Secret("secret"),
                null,
                LoginTls.DISABLED,
                ClearTextPassword.REFUSED,
                Map.of(),
                LoginTimeout.OF_STORE);
        MySqlSessions.open(new SessionRequest(server.key(), login, "", Map.of(), Duration.ofMinutes(1)))
                .close();
    }

    /** The server is scripted, because PARSEC needs MariaDB 11.6. */
    @Test
    void parsecAccountLogsInWithoutTls() throws IOException, SQLException {
        try (ScriptedMySqlServer server =
                ScriptedMySqlServer.of("11.8.2-MariaDB", _ -> ScriptedMySqlServer.number("1"))) {
            logIn(server.withAuthPlugin("parsec"));
        }
    }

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
                    new ServerLogin(
                            "job",
                            new Secret("secret"),
                            null,
                            LoginTls.DISABLED,
                            clearText,
                            Map.of(),
                            LoginTimeout.OF_STORE),
                    "",
                    Map.of(),
                    Duration.ofMinutes(1));
            assertThatExceptionOfType(SQLException.class)
                    .isThrownBy(() -> MySqlSessions.open(request).close())
                    .withMessageContaining(error);
            assertThat(receivedBytes.get()).isZero();
        }
    }

    /** After an update of the driver, no account could log in if the server's default plugin was sha256_password. */
    @Test
    void defaultPluginOfTheServerNeedNotBeSupported() throws IOException, SQLException {
        try (ScriptedMySqlServer server = ScriptedMySqlServer.of("8.0.36", _ -> ScriptedMySqlServer.number("1"))) {
            logIn(server.withDefaultPlugin("sha256_password"));
        }
    }
}
