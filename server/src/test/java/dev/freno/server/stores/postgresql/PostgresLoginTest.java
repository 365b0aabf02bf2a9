package dev.freno.server.stores.postgresql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.freno.core.reading.KnownProblem;
import dev.freno.core.reading.ProbeFailureKind;
import dev.freno.core.store.InstanceKey;
import dev.freno.core.time.Moment;
import dev.freno.server.config.Secret;
import dev.freno.server.config.TlsSettings;
import dev.freno.server.net.ReconnectPolicy;
import dev.freno.server.stores.probe.ServerException;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests logins to servers that are impostors, are not PostgreSQL, or refuse the connection. */
class PostgresLoginTest {
    private static final byte[] ASKS_FOR_THE_PASSWORD = {'R', 0, 0, 0, 8, 0, 0, 0, 3};

    private static ServerException refused(int port) {
        PostgresSettings settings =
                new PostgresSettings("freno", new Secret("geheim"), "postgres", TlsSettings.DISABLED, 1, 1, List.of());
        PostgresLogin login = new PostgresLogin(settings, Duration.ofSeconds(5), () -> new Moment(0, 0));
        return catchThrowableOfType(ServerException.class, () -> login.connect(new InstanceKey("127.0.0.1", port)));
    }

    private static String respondToLogin(ServerSocket server, byte[] answer) {
        try (Socket client = server.accept()) {
            DataInputStream in = new DataInputStream(client.getInputStream());
            in.readNBytes(in.readInt() - Integer.BYTES);
            client.getOutputStream().write(answer);
            ByteArrayOutputStream heard = new ByteArrayOutputStream();
            in.transferTo(heard);
            return heard.toString(StandardCharsets.UTF_8);
        } catch (IOException reset) {
            return "";
        }
    }

    @Test
    void serverRequestingACleartextPasswordDoesNotReceiveIt() throws Exception {
        try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            CompletableFuture<String> heard = CompletableFuture.supplyAsync(
                    () -> respondToLogin(server, ASKS_FOR_THE_PASSWORD), task -> new Thread(task).start());
            assertThat(refused(server.getLocalPort()).kind()).isEqualTo(ProbeFailureKind.LOGIN_METHOD);
            assertThat(heard.get()).doesNotContain("geheim");
        }
    }

    /** Regression: this counted as a failed query, and was retried more than once a second. */
    @ParameterizedTest
    @ValueSource(strings = {"HTTP/1.1 400 Bad Request\r\n\r\n", "SSH-2.0-OpenSSH_9.2\r\n", "\0\0\0\0"})
    void nonPostgresServerIsAConnectFailure(String answer) throws Exception {
        try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            CompletableFuture<String> heard = CompletableFuture.supplyAsync(
                    () -> respondToLogin(server, answer.getBytes(StandardCharsets.ISO_8859_1)),
                    task -> new Thread(task).start());
            assertThat(refused(server.getLocalPort()).kind()).isEqualTo(ProbeFailureKind.CONNECT);
            assertThat(heard.get()).doesNotContain("geheim");
        }
    }

    /** PostgreSQL returns the same error for a missing line in pg_hba.conf as for a line that requires TLS. */
    @Test
    void missingPgHbaEntryIsNotReportedAsARequirementForTls() {
        String no = "FATAL: no pg_hba.conf entry for host \"10.0.0.7\", user \"freno\", database \"postgres\"";
        assertThat(PostgresLogin.toServerException(new SQLException(no + ", no encryption", "28000"))
                        .toFailedReading(0)
                        .cause())
                .isEqualTo(KnownProblem.NOT_LET_IN_PLAIN);
        assertThat(PostgresLogin.toServerException(new SQLException(no + ", SSL encryption", "28000"))
                        .toFailedReading(0)
                        .cause())
                .isEqualTo(KnownProblem.NOT_LET_IN);
    }

    /** A standby logged one to two attempts a second, for as long as it accepted no connections. */
    @Test
    void serverThatIsStartingUpIsRetriedSlowly() {
        SQLException starting = new SQLException("FATAL: the database system is starting up", "57P03");
        assertThat(PostgresLogin.toServerException(starting))
                .hasFieldOrPropertyWithValue("retry", ReconnectPolicy.SLOWLY);
    }

    /** During a restart, freno advised checking the query and the account's privileges. */
    @Test
    void restartErrorsAreClassifiedAsStartingOrStopping() {
        for (String state : List.of("57P01", "57P03")) {
            assertThat(PostgresLogin.toServerException(new SQLException("FATAL", state))
                            .reason()
                            .cause())
                    .isEqualTo(KnownProblem.STARTING_OR_STOPPING);
        }
    }

    @Test
    void closedPortIsAConnectFailure() throws IOException {
        int port;
        try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            port = taken.getLocalPort();
        }
        assertThat(refused(port).kind()).isEqualTo(ProbeFailureKind.CONNECT);
    }
}
