package dev.freno.server.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.lab.LabCertificates;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the TLS configuration of freno's HTTP server. */
class HttpServerTlsTest {
    private static final String FILES = "\"cert_file\": \"server.pem\", \"key_file\": \"server-key.pem\"";

    @TempDir
    Path directory;

    private ConfigFixture fixture;

    @BeforeEach
    void setUp() {
        fixture = new ConfigFixture(directory);
        LabCertificates.create(directory);
    }

    private static String with(String keys) {
        return "{\"RaftDataDir\": \"/d\", \"tls_server_config\": {" + keys + "}}";
    }

    private List<String> problems(String keys) {
        return fixture.problemMessages(with(keys));
    }

    @Test
    void certificatePathsAreRelativeToTheConfigurationFile() {
        HttpServerTls tls = fixture.requireValidConfig(with(FILES)).web().tls();

        assertThat(tls)
                .isEqualTo(new HttpServerTls(
                        directory.resolve("server.pem"),
                        directory.resolve("server-key.pem"),
                        null,
                        HttpServerTls.ClientAuthMode.NO_CERTIFICATE,
                        HttpServerTls.Version.TLS12));
    }

    @Test
    void tlsKeysHaveTheSameMeaningAsInPrometheus() {
        HttpServerTls tls = fixture.requireValidConfig(
                        with(
                                FILES + ", \"client_ca_file\": \"" + directory.resolve("ca.pem")
                                        + "\", \"client_auth_type\": \"RequireAndVerifyClientCert\", \"min_version\": \"TLS13\""))
                .web()
                .tls();

        assertThat(tls)
                .isEqualTo(new HttpServerTls(
                        directory.resolve("server.pem"),
                        directory.resolve("server-key.pem"),
                        directory.resolve("ca.pem"),
                        HttpServerTls.ClientAuthMode.MUST_SHOW_ONE,
                        HttpServerTls.Version.TLS13));
    }

    @Test
    void unusableCertificateOrKeyFilesAreRejected() throws IOException {
        Files.writeString(directory.resolve("empty.pem"), "");

        assertThat(problems("\"cert_file\": \"server.pem\""))
                .singleElement()
                .asString()
                .endsWith("tls_server_config: TLS for clients needs cert_file and key_file");
        assertThat(problems("\"cert_file\": \"ca.pem\", \"key_file\": \"server-key.pem\""))
                .singleElement()
                .asString()
                .contains("tls_server_config.cert_file: the key in server-key.pem does not belong");
        assertThat(problems(FILES
                        + ", \"client_ca_file\": \"empty.pem\", \"client_auth_type\": \"VerifyClientCertIfGiven\""))
                .singleElement()
                .asString()
                .endsWith("tls_server_config.client_ca_file: empty.pem holds no certificate");
    }

    @Test
    void incompleteOrInvalidClientCertificateSettingsAreRejected() {
        assertThat(problems(FILES + ", \"client_ca_file\": \"ca.pem\""))
                .singleElement()
                .asString()
                .contains("has no effect without client_auth_type");
        assertThat(problems(FILES + ", \"client_auth_type\": \"RequireAndVerifyClientCert\""))
                .singleElement()
                .asString()
                .contains("needs client_ca_file");
        assertThat(problems(FILES + ", \"client_auth_type\": \"yes\", \"min_version\": \"TLS11\""))
                .hasSize(2);
    }
}
