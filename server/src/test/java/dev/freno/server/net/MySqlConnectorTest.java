package dev.freno.server.net;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.time.Moment;
import dev.freno.server.config.Secret;
import dev.freno.server.config.TlsSettings;
import dev.freno.server.net.ServerLogin.ClearTextPassword;
import dev.freno.server.stores.mysql.ScriptedMySqlServer;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.mariadb.jdbc.Configuration;
import org.mariadb.jdbc.Connection;

/** Tests what a node's connections share and reserve. */
class MySqlConnectorTest {
    private static final String LONG_TEXT = "x".repeat(200);

    private final AtomicReference<String> password = new AtomicReference<>("first");
    private final ScriptedMySqlServer first = ScriptedMySqlServer.of("8.4.2", _ -> ScriptedMySqlServer.number("1"));
    private final ScriptedMySqlServer second = ScriptedMySqlServer.of("8.4.2", _ -> ScriptedMySqlServer.number("2"));
    private final MySqlConnector connector = new MySqlConnector(
            new MySqlConnector.Account("freno", Secret.NONE, "", "", TlsSettings.DISABLED),
            _ -> new ServerLogin(
                    "freno",
                    new Secret(password.get()),
                    null,
                    LoginTls.DISABLED,
                    ClearTextPassword.REFUSED,
                    Map.of(),
                    LoginTimeout.OF_STORE),
            Duration.ofMinutes(1),
            512 << 10,
            () -> new Moment(0, 0));

    @AfterEach
    void close() {
        first.close();
        second.close();
    }

    private static Configuration optionsOf(MySqlConnection connection) {
        return ((Connection) connection.jdbcConnection()).getContext().getConf();
    }

    @Test
    void loginsShareTheirParsedOptionsUntilThePasswordChanges() throws IOException, SQLException {
        try (MySqlConnection toFirst = connector.connect(first.key());
                MySqlConnection toSecond = connector.connect(second.key())) {
            assertThat(optionsOf(toSecond)).isSameAs(optionsOf(toFirst));
            assertThat(toFirst.queryValue("select n")).isEqualTo("1");
            assertThat(toSecond.queryValue("select n")).isEqualTo("2");
        }
        password.set("second");
        try (MySqlConnection renewed = connector.connect(first.key())) {
            assertThat(optionsOf(renewed).password()).isEqualTo("second");
        }
    }

    /** Regression: the driver's buffers took half of the heap of a node with 1,200 connections. */
    @Test
    void connectionReadsThroughASmallBuffer() throws Exception {
        var rows = new ScriptedMySqlServer.Answer.Rows(List.of("text"), Collections.nCopies(100, List.of(LONG_TEXT)));
        try (ScriptedMySqlServer server = ScriptedMySqlServer.of(
                        "8.4.2", sql -> sql.equals("select text") ? rows : ScriptedMySqlServer.number("1"));
                MySqlConnection connection = connector.connect(server.key())) {
            assertThat(connection.query("select text").rows()).hasSize(100).allMatch(row -> LONG_TEXT.equals(row[0]));
            assertThat(((Connection) connection.jdbcConnection()).getClient())
                    .extracting("reader.inputStream")
                    .isInstanceOf(MySqlDriverBuffers.SmallInputBuffer.class);
        }
    }
}
