package dev.freno.cli.login;

import dev.freno.cli.login.DatabaseUrl.DatabaseProduct;
import dev.freno.server.net.MySqlSessions;
import dev.freno.server.net.SqlConnection;
import java.nio.file.Path;
import java.security.cert.CertPathValidatorException;
import java.security.cert.CertPathValidatorException.BasicReason;
import java.security.cert.CertificateException;
import java.sql.SQLException;
import java.util.Optional;

/**
 * Rewords the errors with which a protection has stopped a login, such as an untrusted certificate. The advice keeps
 * the protection: it never says to check nothing.
 */
final class ProtectionErrors {
    private ProtectionErrors() {}

    /** Returns the error with a clearer message and the same SQLSTATE, or the error itself if it has another cause. */
    static SQLException clarify(SQLException refused, DatabaseUrl server) {
        return describeCertificateError(refused, server)
                .or(() -> describeRefusedMethod(String.valueOf(refused.getMessage()), server))
                .map(message -> new SQLException(message, refused.getSQLState(), refused.getErrorCode(), refused))
                .orElse(refused);
    }

    private static Optional<String> describeCertificateError(SQLException refused, DatabaseUrl server) {
        String message = String.valueOf(refused.getMessage());
        if (message.contains("SSL hostname verification failed") || message.contains("verified by hostnameverifier")) {
            return Optional.of("the server's certificate is not for the host "
                    + server.server().host() + ". Connect by a name that is in the certificate, or renew the"
                    + " certificate with this name");
        }
        CertPathValidatorException invalid = SqlConnection.findCause(refused, CertPathValidatorException.class);
        if (invalid != null && invalid.getReason() instanceof BasicReason reason && reason != BasicReason.UNSPECIFIED) {
            return Optional.of(
                    switch (reason) {
                        case REVOKED -> "the server's certificate has been revoked";
                        case EXPIRED, NOT_YET_VALID -> "the server's certificate has expired, or is not valid yet";
                        case UNDETERMINED_REVOCATION_STATUS ->
                            "freno cannot tell whether the server's certificate has been revoked, because "
                                    + (server.setting("sslcrl") + " " + server.setting("sslcrldir")).strip()
                                    + " has no current revocation list from its authority";
                        default -> "the server's certificate is not valid: " + invalid.getMessage();
                    });
        }
        if (!message.equals(MySqlSessions.UNTRUSTED_CERTIFICATE)
                && SqlConnection.findCause(refused, CertificateException.class) == null) {
            return Optional.empty();
        }
        return Optional.of("the server's certificate is not signed by " + describeAuthorities(server)
                + ". Get the certificate of the authority that signed it, and name that file with "
                + (server.kind() == DatabaseProduct.MYSQL ? "ssl-ca=FILE" : "sslrootcert=FILE"));
    }

    private static String describeAuthorities(DatabaseUrl server) {
        Path caFile = new TlsFiles(server).caFile();
        String places = !server.setting("trustStore").isEmpty()
                ? server.setting("trustStore")
                : ((caFile == null ? "" : caFile) + " " + server.setting("sslcapath")).strip();
        return places.isEmpty() ? "a public authority" : "an authority in " + places;
    }

    private static Optional<String> describeRefusedMethod(String message, DatabaseUrl server) {
        if (message.contains("ssl not enabled in the server") || message.contains("server does not support SSL")) {
            return Optional.of(
                    "the TLS mode or the authority of this login requires TLS, but the server does not offer it."
                            + " Turn on TLS in the server, or remove these options if they are meant for another server");
        }
        if (message.contains("RSA public key is not available")) {
            return Optional.of("without TLS, caching_sha2_password needs the server's RSA key for a first login. Use"
                    + " TLS, or copy the server's public_key.pem and name it with server-public-key-path=FILE");
        }
        if (message.contains("not allowed by requireAuth")) {
            return Optional.of("the server asks for a login method that require_auth does not permit. It permits "
                    + server.setting("requireAuth") + ". Compare that with the server's pg_hba.conf");
        }
        boolean isClearTextRefused = message.matches(
                "(?s).*(permit requested plugin \\('(dialog|mysql_clear_password)'|asks for the password in clear).*");
        if (isClearTextRefused && server.setting("restrictedAuth").isEmpty()) {
            return Optional.of("the server asks for the password in clear text. If the account uses LDAP, PAM or a"
                    + " token, allow that with enable-cleartext-plugin, together with ssl-ca and"
                    + " ssl-mode=VERIFY_IDENTITY");
        }
        return Optional.empty();
    }
}
