package dev.freno.server.config;

import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * The TLS settings of freno's HTTP server, with the keys of Prometheus' web configuration file. All files are PEM.
 *
 * @param clientCa the CAs that sign client certificates; null if client certificates are not verified
 */
public record HttpServerTls(
        Path certificate, Path key, @Nullable Path clientCa, ClientAuthMode clients, Version version) {
    private static final String SECTION = "tls_server_config";
    private static final String CERTIFICATE = "cert_file";
    private static final String CLIENT_CA = "client_ca_file";
    private static final String CLIENTS = "client_auth_type";

    /**
     * Selects whether HTTP clients must present a certificate. Prometheus' modes RequestClientCert and
     * RequireAnyClientCert are not supported, because an unverified certificate gives no protection.
     */
    public enum ClientAuthMode {
        NO_CERTIFICATE,
        MAY_SHOW_ONE,
        MUST_SHOW_ONE;

        private static ClientAuthMode parse(String text) {
            return switch (text) {
                case "NoClientCert" -> NO_CERTIFICATE;
                case "VerifyClientCertIfGiven" -> MAY_SHOW_ONE;
                case "RequireAndVerifyClientCert" -> MUST_SHOW_ONE;
                default ->
                    throw new IllegalArgumentException("'" + text
                            + "' is none of NoClientCert, VerifyClientCertIfGiven, RequireAndVerifyClientCert");
            };
        }
    }

    /** The minimum TLS version. Versions before 1.2 are insecure, and not offered. */
    public enum Version {
        TLS12,
        TLS13
    }

    /**
     * Reads {@code tls_server_config}. Returns null if it is absent, or after reporting a missing certificate or key.
     */
    static @Nullable HttpServerTls read(ConfigSection root) {
        if (root.findValue(SECTION) == null) {
            return null;
        }
        ConfigSection tls = root.subsection(SECTION);
        Path certificate = tls.readConfigRelativePath(CERTIFICATE);
        Path key = tls.readConfigRelativePath("key_file");
        Path clientCa = tls.readConfigRelativePath(CLIENT_CA);
        ClientAuthMode clients = tls.parseStringValue(CLIENTS, ClientAuthMode.NO_CERTIFICATE, ClientAuthMode::parse);
        Version version = tls.readEnum("min_version", Version.class);
        if (certificate == null || key == null) {
            tls.reportError("TLS for clients needs cert_file and key_file");
            return null;
        }
        if (clients != ClientAuthMode.NO_CERTIFICATE && clientCa == null) {
            tls.reportError(CLIENTS, "needs client_ca_file: the authorities that sign clients' certificates");
        }
        if (clients == ClientAuthMode.NO_CERTIFICATE && clientCa != null) {
            tls.reportError(CLIENT_CA, "has no effect without client_auth_type, such as RequireAndVerifyClientCert");
        }
        PemFiles.reportUnusableFiles(tls, CERTIFICATE, () -> PemFiles.createKeyManager(certificate, key));
        if (clientCa != null) {
            PemFiles.reportUnusableFiles(tls, CLIENT_CA, () -> PemFiles.createTrustManager(clientCa));
        }
        return new HttpServerTls(certificate, key, clientCa, clients, version);
    }
}
