package dev.freno.cli.login;

import dev.freno.change.sql.Sql;
import dev.freno.change.sql.SqlFailure;
import dev.freno.change.table.ErrorLocation;
import dev.freno.cli.login.DatabaseUrl.DatabaseProduct;
import dev.freno.server.net.SqlConnection;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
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

    private static final int DATABASE_DENIED_IN_MYSQL = 1044;
    private static final int MAX_LISTED = 10;

    private static final String MYSQL_DATABASES = "SELECT schema_name FROM information_schema.schemata"
            + " WHERE schema_name NOT IN ('information_schema', 'performance_schema', 'mysql', 'sys')";
    private static final String POSTGRES_DATABASES = "SELECT datname FROM pg_database WHERE NOT datistemplate";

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
            return message.contains("password") && !message.contains("require_auth") && !message.contains("clear text");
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
        Optional<String> wrongKind = WrongServerKind.describe(url, failure);
        if (wrongKind.isPresent()) {
            return wrongKind.get();
        }
        List<String> lines = new ArrayList<>();
        failedAttempts(failure)
                .map(attempt ->
                        url.server().host() + ": " + SqlFailure.of(attempt).message())
                .distinct()
                .forEach(lines::add);
        ErrorLocation.describe(failure).ifPresent(lines::add);
        if (isPeerAuthenticationError(failure)) {
            lines.add("On the socket, the server accepts only the system user of that name. Run freno with sudo -u "
                    + url.user() + ", or connect by TCP with the host localhost");
        }
        if (UNKNOWN_ROLE.matcher(String.valueOf(failure.getMessage())).find() && Database.isLoginRefused(failure)) {
            lines.add("Run freno as a system user that has a role, as with sudo -u postgres, or name a role in the"
                    + " address");
        }
        if (needsPassword(failure)) {
            lines.addAll(describePasswordSource(url));
        }
        if (url.kind() == DatabaseProduct.MYSQL
                && url.isTlsOptional()
                && SqlConnection.findCause(failure, SSLException.class) != null) {
            lines.add(
                    url.setting("tls-version").isEmpty()
                            ? "The server offers TLS, but the handshake failed. If the server has nothing newer than TLS"
                                    + " 1.1, ssl-mode=DISABLED in the address or in ~/.my.cnf connects without encryption"
                            : "The server offers TLS, but perhaps not with tls-version=" + url.setting("tls-version"));
        }
        if (isUnknownOrDeniedDatabase(url, failure)) {
            lines.addAll(describeVisibleDatabases(url, failure));
        }
        List<String> grants =
                GrantStatements.isPermissionError(failure) ? suggestGrants(url, failure, statements) : List.of();
        if (!grants.isEmpty()) {
            lines.add("An administrator can allow it:");
            grants.forEach(grant -> lines.add("  " + grant + ";"));
        }
        return String.join("\n", lines);
    }

    private static List<String> describePasswordSource(DatabaseUrl url) {
        LoginOrigin origin = url.origin();
        List<String> lines = new ArrayList<>();
        if (url.password().isEmpty()) {
            lines.add("freno has found no stored password for " + url.user() + ". Put it into "
                    + url.kind().describePasswordSources());
        } else if (url.setting("password").isEmpty()) {
            lines.add("The password comes from " + url.setting("passfile"));
        } else if (origin != null) {
            boolean isFromPrompt =
                    origin.settings().getOrDefault("password", "").isEmpty();
            lines.add("The password comes from "
                    + (isFromPrompt ? "the prompt" : origin.passwordSource().replaceFirst("^password in ", "")));
        }
        if (origin != null && url.kind() == DatabaseProduct.MYSQL) {
            Path loginPathFile = MySqlLoginPathFile.locate(origin.resolver());
            if (Files.exists(loginPathFile)) {
                lines.add("freno takes no password from " + loginPathFile + ", the file of mysql_config_editor");
            }
        }
        return lines;
    }

    /** MySQL reports a misspelt database as denied, unless the account has a privilege on all databases. */
    private static boolean isUnknownOrDeniedDatabase(DatabaseUrl url, SQLException failure) {
        return DatabaseServerFinder.isUnknownDatabase(failure)
                || (failure.getErrorCode() == DATABASE_DENIED_IN_MYSQL
                        && String.valueOf(failure.getMessage()).endsWith("'" + url.database() + "'"));
    }

    private static List<String> describeVisibleDatabases(DatabaseUrl url, SQLException failure) {
        boolean isMySql = url.kind() == DatabaseProduct.MYSQL;
        List<String> names;
        try (Connection connection = connectTo(url, isMySql ? "" : "postgres")) {
            names = Sql.queryColumn(
                    connection,
                    (isMySql ? MYSQL_DATABASES : POSTGRES_DATABASES) + " ORDER BY 1 LIMIT " + (MAX_LISTED + 1));
        } catch (SQLException refused) {
            names = List.of();
        }
        List<String> lines = new ArrayList<>();
        if (!DatabaseServerFinder.isUnknownDatabase(failure) && !names.contains(url.database())) {
            lines.add("Either there is no database '" + url.database() + "', or the account has no right on it");
        }
        if (!names.isEmpty()) {
            lines.add("The account can see these databases: "
                    + String.join(", ", names.subList(0, Math.min(names.size(), MAX_LISTED)))
                    + (names.size() > MAX_LISTED ? ", …" : ""));
        }
        return lines;
    }

    /**
     * Returns the {@code GRANT} statements that fix a permission error. That needs a session, so if the account may not
     * open the job's database, freno connects to {@code postgres}, or on MySQL to no database.
     */
    private static List<String> suggestGrants(DatabaseUrl url, SQLException failure, List<String> statements) {
        for (String database : List.of(url.database(), url.kind() == DatabaseProduct.MYSQL ? "" : "postgres")) {
            try (Connection connection = connectTo(url, database)) {
                return new GrantStatements(connection, url, statements).grantsToFixError(failure);
            } catch (SQLException refused) {
                // If no login succeeds, the user sees only the server's error message, without a suggested GRANT.
            }
        }
        return List.of();
    }

    /** Connects to another database with the job's password, whose line in {@code .pgpass} may name the job's database. */
    private static Connection connectTo(DatabaseUrl url, String database) throws SQLException {
        DatabaseUrl withPassword = url.servers().size() == 1 ? url.withSetting("password", url.password()) : url;
        return new Database(DatabaseServerFinder.findServer(withPassword.withSetting("dbname", database))).connect();
    }
}
