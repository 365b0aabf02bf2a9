package dev.freno.cli;

import static dev.freno.cli.LoginFixture.openProbeSession;
import static dev.freno.cli.LoginFixture.query;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.freno.cli.login.Database;
import dev.freno.lab.MariaDbCluster;
import dev.freno.lab.MariaDbTestServer;
import dev.freno.lab.NeedsProgram;
import dev.freno.lab.Program;
import dev.freno.lab.TestClusterConfig;
import dev.freno.server.stores.probe.ServerException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Logins with MariaDB's plugins for PAM and ed25519. pam_wrapper gives the servers a PAM configuration of their own. */
@NeedsProgram(Program.PAM_WRAPPER)
@Tag("slow")
class LoginPluginsIT {
    /** For PAM, the primary requests the client plugin {@code dialog}, and the replica {@code mysql_clear_password}. */
    private static MariaDbCluster cluster;

    @TempDir
    private Path home;

    @BeforeAll
    static void start(@TempDir Path directory) throws IOException {
        cluster = MariaDbCluster.start(TestClusterConfig.ofReplicas(1).withTls().withSetting("socket", "my.sock"));
        assumeTrue(
                Files.exists(Path.of(cluster.primary().queryText("select @@plugin_dir"), "auth_pam_v1.so")),
                "MariaDB has no plugins; on Debian: apt-get install mariadb-server");
        cluster.heartbeatWriter().pause();
        Path passwords = Files.writeString(directory.resolve("passwords"), "pam:secret:mysql\n");
        Path services = Files.createDirectory(directory.resolve("pam.d"));
        String module = " required " + Program.PAM_WRAPPER.path() + " passdb=" + passwords + "\n";
        Files.writeString(services.resolve("mysql"), "auth" + module + "account" + module);
        List<String> environment =
                List.of("LD_PRELOAD=libpam_wrapper.so", "PAM_WRAPPER=1", "PAM_WRAPPER_SERVICE_DIR=" + services);
        for (MariaDbTestServer server : cluster.servers()) {
            server.restartWith(
                    environment,
                    "--plugin-load-add=auth_pam_v1;auth_ed25519",
                    "--pam-use-cleartext-plugin=" + server.equals(cluster.replica(0)));
            server.execute(
                    "set sql_log_bin = 0",
                    "create database shop",
                    "create user pam identified via pam",
                    "create user signer identified via ed25519 using password('secret')",
                    "grant select on shop.* to pam, signer");
        }
    }

    /** A clean shutdown lets pam_wrapper remove its directory in /tmp. */
    @AfterAll
    static void stop() {
        cluster.servers().forEach(server -> server.sendShutdownSignal("TERM"));
        cluster.servers().forEach(MariaDbTestServer::awaitExit);
        cluster.close();
    }

    private static String addressOf(String plugin, String transport, String options) {
        MariaDbTestServer server = plugin.equals("mysql_clear_password") ? cluster.replica(0) : cluster.primary();
        String location = transport.equals("tcp")
                ? server.address() + "/shop?"
                : "localhost:" + server.port() + "/shop?socket=" + server.queryText("select @@datadir") + "my.sock&";
        return "mysql://" + (plugin.equals("ed25519") ? "signer@" : "pam@") + location + options;
    }

    private LoginFixture createLogins() {
        LoginFixture logins = new LoginFixture(home);
        logins.environment.put("MYSQL_PWD", "secret");
        return logins;
    }

    /** After an update of the driver, dialog failed without TLS, even through the socket. */
    @ParameterizedTest
    @CsvSource({
        "dialog, socket, ssl-mode=DISABLED",
        "dialog, tcp, ssl-mode=DISABLED&enable-cleartext-plugin=1",
        "dialog, tcp, ssl-mode=PREFERRED",
        "mysql_clear_password, tcp, ssl-mode=PREFERRED",
        "ed25519, tcp, ssl-mode=DISABLED"
    })
    void pluginWorksForJobsAndProbes(String plugin, String transport, String options)
            throws SQLException, ServerException {
        Database database = createLogins().logIn(addressOf(plugin, transport, options));
        assertThat(query(database, "SELECT DATABASE()")).isEqualTo("shop");
        openProbeSession(database).close();
    }

    /** The driver's error advised a Unix socket to a user who was using one. */
    @ParameterizedTest
    @CsvSource({
        "dialog, tcp, ssl-mode=DISABLED",
        "mysql_clear_password, tcp, ssl-mode=DISABLED&enable-cleartext-plugin=1",
        "mysql_clear_password, socket, ssl-mode=DISABLED"
    })
    void unprotectedClearTextLoginIsRefusedWithAdviceToUseTls(String plugin, String transport, String options) {
        assertThat(createLogins().errorMessageOf(addressOf(plugin, transport, options)))
                .contains("asks for the password in clear text", "ssl-mode=VERIFY_IDENTITY");
    }

    @ParameterizedTest
    @CsvSource({"dialog", "'mysql_native_password,dialog'"})
    void restrictedAuthDoesNotReplaceEnableCleartextPlugin(String plugins) {
        assertThat(createLogins()
                        .errorMessageOf(addressOf("dialog", "tcp", "ssl-mode=DISABLED&restrictedAuth=" + plugins)))
                .contains("doesn't permit requested plugin");
    }

    /** The PAM login depends on the order of the jars, which only the installed program shows. */
    @Test
    void installedProgramLogsInWithPamThroughTheSocket() {
        try (FrenoProcess job = FrenoProcess.start(
                List.of("env", "HOME=" + home, "MYSQL_PWD=secret"),
                home,
                "jobs",
                "--database",
                addressOf("dialog", "socket", "ssl-mode=DISABLED"))) {
            assertThat(job.awaitExit()).as(job.logs()).isZero();
        }
    }
}
