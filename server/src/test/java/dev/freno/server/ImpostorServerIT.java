package dev.freno.server;

import static dev.freno.lab.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.lab.SharedTestCluster;
import dev.freno.server.stores.mysql.ScriptedMySqlServer;
import dev.freno.server.stores.mysql.ScriptedMySqlServer.Answer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests a node whose MySQL servers are all impostors: the store's host, the ProxySQL for host discovery, and the
 * group's backend.
 */
@Tag("slow")
class ImpostorServerIT {
    private static final String VERSION = "8.0.40";

    @TempDir
    Path directory;

    private List<ScriptedMySqlServer> servers = List.of();

    @AfterEach
    void close() {
        servers.forEach(ScriptedMySqlServer::close);
    }

    private LocalNode node(String mode, ScriptedMySqlServer... greedy) {
        servers = List.of(greedy);
        String tls = "{\"Mode\": \"" + mode + "\"}";
        return LocalNode.prepareConfigWithKeys(
                        SharedTestCluster.cluster(),
                        """
                        "BackendMySQLHost": "127.0.0.1", "BackendMySQLPort": %d, "BackendMySQLSchema": "freno",
                        "BackendMySQLUser": "freno", "BackendMySQLPassword": "secret",
                        "BackendMySQLTLS": %s""".formatted(greedy[2].key().port(), tls),
                        LocalNode.clusterJson(
                                "main", "\"TLS\": " + tls, greedy[0].key().toString()),
                        """
                        "proxied": {"ProxySQLSettings": {"Addresses": ["%s"], "User": "freno", "Password": "secret",
                          "HostgroupID": 7, "TLS": %s}}""".formatted(greedy[1].key(), tls))
                .start();
    }

    /**
     * Regression: a fake ProxySQL answered a query with a LOCAL INFILE request, and received a file from the node's
     * machine.
     */
    @Test
    void serverRequestingLocalInfileReceivesNoFile() throws IOException {
        Path file = Files.writeString(directory.resolve("key.pem"), "what nobody else may read");
        try (LocalNode node = node("disabled", startServersRequestingFile(file))) {
            for (ScriptedMySqlServer server : servers) {
                eventually(
                        "asked again",
                        LocalNode.AWAIT_TIMEOUT,
                        () -> server.queries().size() > 1);
                assertThat(server.leakedSecrets()).isEmpty();
            }
            assertThat(node.fatalErrors()).isEmpty();
        }
    }

    private static ScriptedMySqlServer[] startServersRequestingFile(Path file) {
        ScriptedMySqlServer[] greedy = new ScriptedMySqlServer[3];
        for (int i = 0; i < greedy.length; i++) {
            greedy[i] = ScriptedMySqlServer.of(VERSION, sql -> new Answer.AskForFile(file.toString()));
        }
        return greedy;
    }

    /** The defect: a server that asked for {@code mysql_clear_password} was sent the password, with no TLS in between. */
    @ParameterizedTest
    @CsvSource({"disabled, mysql_clear_password", "verify-full, TLS"})
    void serverRequestingACleartextPasswordDoesNotReceiveIt(String mode, String why) {
        ScriptedMySqlServer[] greedy = startServersRequestingFile(directory);
        for (ScriptedMySqlServer server : greedy) {
            server.requestingCleartextPassword();
        }
        try (LocalNode node = node(mode, greedy)) {
            for (ScriptedMySqlServer server : servers) {
                eventually("tried again", LocalNode.AWAIT_TIMEOUT, () -> server.connectionCount() > 1);
                assertThat(server.leakedSecrets()).isEmpty();
            }
            eventually(
                    "the reason",
                    LocalNode.AWAIT_TIMEOUT,
                    () -> node.get("/stores").body().toString(),
                    body -> body.contains(why));
            assertThat(node.fatalErrors()).isEmpty();
        }
    }
}
