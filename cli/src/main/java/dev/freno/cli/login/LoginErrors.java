package dev.freno.cli.login;

import dev.freno.cli.login.DatabaseUrl.DatabaseProduct;
import dev.freno.client.change.sql.SqlFailure;
import dev.freno.server.net.SqlConnection;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.net.ssl.SSLException;

/**
 * Adds a remedy to a database's login or permission error: where to put the password, a TLS setting, or a {@code
 * GRANT}.
 */
final class LoginErrors {
    /** The SQLSTATE with which PostgreSQL's driver reports that the server requires a password, and none was given. */
    private static final String NO_PASSWORD = "08004";

    private static final Pattern UNKNOWN_ROLE = Pattern.compile("role \".*\" does not exist");

    /** Matches PostgreSQL's login errors that a password cannot fix, such as failed peer authentication. */
    private static final Pattern REFUSED_WITHOUT_PASSWORD = Pattern.compile(
            "(Peer|Ident|certificate) authentication|client certificate|pg_hba.conf|" + UNKNOWN_ROLE.pattern());

    private LoginErrors() {}

    /** Whether any of the failed login attempts, by Unix socket or by TCP, could succeed with a password. */
    static boolean needsPassword(SQLException failure) {
        return failedAttempts(failure).anyMatch(LoginErrors::isPasswordError);
    }

    private static boolean isPasswordError(SQLException failure) {
        String message = String.valueOf(failure.getMessage());
        if (NO_PASSWORD.equals(failure.getSQLState())) {
            return message.contains("password");
        }
        return Database.isLoginRefused(failure)
                && !REFUSED_WITHOUT_PASSWORD.matcher(message).find();
    }

    private static boolean isPeerAuthenticationError(SQLException failure) {
        return String.valueOf(failure.getMessage()).contains("Peer authentication");
    }

    private static Stream<SQLException> failedAttempts(SQLException failure) {
        return Stream.concat(
                Stream.of(failure),
                Stream.of(failure.getSuppressed())
                        .filter(SQLException.class::isInstance)
                        .map(SQLException.class::cast));
    }

    static String explain(DatabaseUrl url, SQLException failure, List<String> statements) {
        List<String> lines = new ArrayList<>();
        failedAttempts(failure)
                .map(attempt ->
                        url.server().host() + ": " + SqlFailure.of(attempt).message())
                .distinct()
                .forEach(lines::add);
        if (isPeerAuthenticationError(failure)) {
            lines.add("On the socket, the server accepts only the system user of that name. Run freno with sudo -u "
                    + url.user() + ", or connect by TCP with the host localhost");
        }
        if (UNKNOWN_ROLE.matcher(String.valueOf(failure.getMessage())).find() && Database.isLoginRefused(failure)) {
            lines.add("Run freno as a system user that has a role, as with sudo -u postgres, or name a role in the"
                    + " address");
        }
        if (needsPassword(failure)) {
            lines.add("The password comes from " + url.kind().describePasswordSources());
            if (url.kind() == DatabaseProduct.MYSQL) {
                lines.addAll(describeIgnoredOptionFiles(
                        LoginResolver.fromProcessEnvironment().home()));
            }
        }
        if (url.kind() == DatabaseProduct.MYSQL
                && url.isTlsOptional()
                && SqlConnection.findCause(failure, SSLException.class) != null) {
            lines.add("The server offers TLS, but the handshake failed. If the server has nothing newer than TLS 1.1,"
                    + " ssl-mode=DISABLED in the address or in ~/.my.cnf connects without encryption");
        }
        List<String> grants =
                GrantStatements.isPermissionError(failure) ? suggestGrants(url, failure, statements) : List.of();
        if (!grants.isEmpty()) {
            lines.add("An administrator can allow it:");
            grants.forEach(grant -> lines.add("  " + grant + ";"));
        }
        return String.join("\n", lines);
    }

    private static List<String> describeIgnoredOptionFiles(Path home) {
        List<String> notes = new ArrayList<>();
        if (FilePermissions.isWorldWritable(home.resolve(".my.cnf"))) {
            notes.add("Like mysql, freno ignores ~/.my.cnf because everybody can write to it: chmod 600 ~/.my.cnf");
        }
        if (Files.exists(home.resolve(".mylogin.cnf"))) {
            notes.add("freno does not read ~/.mylogin.cnf, the file of mysql_config_editor");
        }
        return notes;
    }

    /**
     * Returns the {@code GRANT} statements that fix a permission error. That needs a session, so if the account may not
     * open the job's database, freno connects to {@code postgres}, or on MySQL to no database.
     */
    private static List<String> suggestGrants(DatabaseUrl url, SQLException failure, List<String> statements) {
        for (String database : List.of(url.database(), url.kind() == DatabaseProduct.MYSQL ? "" : "postgres")) {
            try (Connection connection = new Database(DatabaseServerFinder.findServer(
                            url.withSetting("password", url.password()).withSetting("dbname", database)))
                    .connect()) {
                return new GrantStatements(connection, url, statements).grantsToFixError(failure);
            } catch (SQLException refused) {
                // If no login succeeds, the user sees only the server's error message, without a suggested GRANT.
            }
        }
        return List.of();
    }
}
