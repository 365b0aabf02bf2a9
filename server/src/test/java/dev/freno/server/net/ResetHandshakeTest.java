package dev.freno.server.net;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.freno.core.store.InstanceKey;
import dev.freno.core.time.Moment;
import dev.freno.server.config.Secret;
import dev.freno.server.config.TlsSettings;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Regression: the mode {@code preferred} never tried a plain login if the TLS handshake ended with a TCP reset. */
class ResetHandshakeTest {
    private static final int POSTGRES_SSL_REQUEST = 80877103;
    private static final int MYSQL_SSL_REQUEST_BYTES = 36;
    private static final int MYSQL_CLIENT_SSL = 0x08;
    private static final String MYSQL_GREETING = "\n5.6.51\0" + "\1\0\0\0" + "12345678\0" + "\1\372" + "\55\2\0"
            + "\10\0" + "\25" + "\0".repeat(10) + "123456789012\0" + "mysql_native_password\0";

    private final ServerSocket listener = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    private final InstanceKey server = new InstanceKey("127.0.0.1", listener.getLocalPort());
    private final List<String> logins = new CopyOnWriteArrayList<>();

    /** Runs a login up to the client's choice of encryption, and returns whether the client has chosen TLS. */
    private interface Negotiation {
        boolean run(Socket client) throws IOException;
    }

    ResetHandshakeTest() throws IOException {}

    @AfterEach
    void close() throws IOException {
        listener.close();
    }

    private void resetEachLogin(Negotiation negotiation) {
        Thread.ofVirtual().start(() -> {
            while (!listener.isClosed()) {
                try (Socket client = listener.accept()) {
                    client.setSoLinger(true, 0);
                    boolean isEncrypted = negotiation.run(client);
                    if (isEncrypted) {
                        client.getInputStream().skipNBytes(1); // the ClientHello has begun
                    }
                    logins.add(isEncrypted ? "tls" : "plain");
                } catch (IOException closed) {
                    // The test has ended, or its assertion shows the missing login.
                }
            }
        });
    }

    @ParameterizedTest
    @CsvSource({"PREFERRED, tls plain", "REQUIRED, tls"})
    void onlyThePreferredModeTriesMySqlAgainWithoutTls(TlsSettings.Mode mode, String expected) {
        resetEachLogin(client -> {
            client.getOutputStream().write(new byte[] {(byte) MYSQL_GREETING.length(), 0, 0, 0});
            client.getOutputStream().write(MYSQL_GREETING.getBytes(ISO_8859_1));
            byte[] response = client.getInputStream().readNBytes(MYSQL_SSL_REQUEST_BYTES);
            return (response[5] & MYSQL_CLIENT_SSL) != 0;
        });
        var account = new MySqlConnector.Account("freno", Secret.NONE, "", "", new TlsSettings(mode, null));
        var connector = new MySqlConnector(account, null, Duration.ofMinutes(1), 1 << 20, () -> new Moment(0, 0));

        assertThatThrownBy(() -> connector.connect(server)).isInstanceOf(SQLException.class);
        assertThat(String.join(" ", logins)).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({"PREFERRED, tls plain", "REQUIRED, tls"})
    void onlyThePreferredModeTriesPostgresAgainWithoutTls(TlsSettings.Mode mode, String expected) throws IOException {
        resetEachLogin(client -> {
            boolean requestsTls =
                    ByteBuffer.wrap(client.getInputStream().readNBytes(8)).getInt(4) == POSTGRES_SSL_REQUEST;
            if (requestsTls) {
                client.getOutputStream().write('S');
            }
            return requestsTls;
        });
        ServerLogin login = ConfiguredLogins.forPostgres("freno", Secret.NONE, new TlsSettings(mode, null))
                .loginFor(server);
        var request = new SessionRequest(server, login, "postgres", Map.of(), Duration.ofMinutes(1));

        assertThatThrownBy(() -> PostgresSessions.open(request, _ -> new DatabaseSocket()))
                .isInstanceOf(SQLException.class);
        assertThat(String.join(" ", logins)).isEqualTo(expected);
    }
}
