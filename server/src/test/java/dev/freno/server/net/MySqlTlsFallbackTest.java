package dev.freno.server.net;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.freno.core.store.InstanceKey;
import dev.freno.core.time.Moment;
import dev.freno.server.config.Secret;
import dev.freno.server.config.TlsSettings;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Map;
import javax.net.ssl.SSLHandshakeException;
import org.junit.jupiter.api.Test;

class MySqlTlsFallbackTest {
    private static final InstanceKey SERVER = new InstanceKey("db1", 3306);

    private long nowNanos;
    private int handshakes;
    private boolean isTlsUsable;
    private boolean acceptsPlainLogin = true;
    private final MySqlTlsFallback fallback = new MySqlTlsFallback(() -> new Moment(nowNanos, nowNanos / 1_000_000));

    /** Returns whether the session is encrypted. */
    private boolean logIn(TlsSettings.Mode mode) throws IOException, SQLException {
        var account = new MySqlConnector.Account("freno", Secret.NONE, "", "", new TlsSettings(mode, null));
        ServerLogin login =
                ConfiguredLogins.forMySql(account, LoginTimeout.OF_STORE).loginFor(SERVER);
        return fallback.logIn(new SessionRequest(SERVER, login, "", Map.of(), Duration.ZERO), request -> {
            if (!request.login().tls().isEnabled()) {
                if (!acceptsPlainLogin) {
                    throw new SQLException("Access denied", "28000", 1045);
                }
                return false;
            }
            handshakes++;
            if (!isTlsUsable) {
                throw new SQLException("Could not connect", "08000", new SSLHandshakeException("protocol_version"));
            }
            return true;
        });
    }

    @Test
    void usableTlsIsUsed() throws Exception {
        isTlsUsable = true;
        assertThat(logIn(TlsSettings.Mode.PREFERRED)).isTrue();
    }

    @Test
    void onlyThePreferredModeContinuesWithoutTls() throws Exception {
        assertThat(logIn(TlsSettings.Mode.PREFERRED)).isFalse();
        assertThatThrownBy(() -> logIn(TlsSettings.Mode.REQUIRED)).hasCauseInstanceOf(SSLHandshakeException.class);
    }

    @Test
    void wrongPasswordStaysBelowMaxConnectErrorsForADay() {
        acceptsPlainLogin = false;
        for (;
                nowNanos < Duration.ofDays(1).toNanos();
                nowNanos += Duration.ofSeconds(30).toNanos()) {
            assertThatThrownBy(() -> logIn(TlsSettings.Mode.PREFERRED)).hasMessage("Access denied");
        }
        assertThat(handshakes).isBetween(2, 99);
    }

    /** Regression: after one reset handshake, an account with REQUIRE SSL got only plain logins for over ten seconds. */
    @Test
    void serverThatDemandsTlsGetsItAtTheNextLoginAfterOneFailedHandshake() throws Exception {
        acceptsPlainLogin = false;
        assertThatThrownBy(() -> logIn(TlsSettings.Mode.PREFERRED)).hasMessage("Access denied");
        isTlsUsable = true;

        assertThat(logIn(TlsSettings.Mode.PREFERRED)).isTrue();
    }

    @Test
    void serverThatBeginsToDemandTlsGetsItAtTheNextLogin() throws Exception {
        assertThat(logIn(TlsSettings.Mode.PREFERRED)).isFalse();
        isTlsUsable = true;
        acceptsPlainLogin = false;

        assertThatThrownBy(() -> logIn(TlsSettings.Mode.PREFERRED)).hasMessage("Access denied");
        assertThat(logIn(TlsSettings.Mode.PREFERRED)).isTrue();
    }
}
