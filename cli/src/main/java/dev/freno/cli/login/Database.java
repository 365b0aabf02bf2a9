package dev.freno.cli.login;

import dev.freno.change.sql.Sql;
import dev.freno.cli.login.DatabaseUrl.DatabaseProduct;
import dev.freno.core.store.InstanceKey;
import dev.freno.server.config.StoreConfig;
import dev.freno.server.config.TlsSettings;
import dev.freno.server.net.ServerLogin;
import dev.freno.server.net.ServerLoginProvider;
import dev.freno.server.net.SqlConnection;
import dev.freno.server.stores.probe.ServerSettings;
import java.io.Console;
import java.io.IOException;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Opens JDBC connections to a database's primary and replicas, and supplies the same logins to the in-process node that
 * watches the replicas. Immutable.
 *
 * @param url the complete address, including the account
 */
public record Database(DatabaseUrl url) implements ServerLoginProvider {
    public static final int MISSING_RIGHT_IN_MYSQL = 1227;

    private static final int UNKNOWN_STATEMENT_IN_MYSQL = 1064;

    /**
     * Opens a session on the primary, with the settings that {@code psql} or {@code mysql} would get. On PostgreSQL,
     * callers must set nothing that outlives a transaction: behind a pooler, another client gets the session next.
     */
    public Connection connect() throws SQLException {
        return connect(url.server());
    }

    /**
     * Opens a session on the primary or a replica. On a replica, the account for replicas is used if one is configured.
     */
    public Connection connect(InstanceKey server) throws SQLException {
        try {
            return CommandSessions.open(url.forServer(server));
        } catch (IllegalArgumentException unusablePasswordFile) {
            throw new SQLException(unusablePasswordFile.getMessage(), unusablePasswordFile);
        }
    }

    @Override
    public ServerLogin loginFor(InstanceKey server) throws IOException {
        try {
            return CommandSessions.buildLogin(url.forServer(server));
        } catch (IllegalArgumentException unusablePasswordFile) {
            throw new IOException(unusablePasswordFile.getMessage(), unusablePasswordFile);
        }
    }

    /**
     * Returns a copy of a store's configuration whose probes use this command's database user, password and TLS
     * settings.
     */
    public StoreConfig addCredentialsToStoreConfig(StoreConfig store) {
        return new StoreConfig(
                store.spec(),
                ServerSettings.of(store).withLogins(this),
                store.probe(),
                store.source(),
                store.ignoredHosts(),
                store.httpCheck(),
                store.httpMetrics(),
                store.features());
    }

    /**
     * Returns the TLS settings to write into a generated configuration file. A configuration has no mode "TLS if
     * offered", so this method may connect to find out whether the primary offers TLS over TCP.
     *
     * @throws IOException if a configuration file cannot express a protection of this login
     */
    public TlsSettings detectTlsSettings() throws IOException {
        return ConfigTlsExport.export(url);
    }

    /** Returns a note for each part of this login that a configuration file cannot express, such as a Unix socket. */
    public List<String> describeSettingsUnsupportedInConfig() {
        DatabaseUrl primary = url.forServer(url.server());
        List<String> gaps = new ArrayList<>();
        if (primary.socket() != null) {
            gaps.add("A configuration cannot name the socket " + primary.socket()
                    + ": the node needs an account that logs in by TCP.");
        }
        if (primary.tlsMode() != TlsSettings.Mode.DISABLED && new TlsFiles(primary).hasClientCertificate()) {
            gaps.add("A configuration cannot name a client certificate: the node needs an account with a password.");
        }
        if (!url.replicaLogins().isEmpty()) {
            gaps.add("A configuration has one account for all servers of a store: create it on the replicas, too.");
        }
        return gaps;
    }

    /** Whether the server has refused the account or its password. */
    public static boolean isLoginRefused(SQLException failure) {
        return String.valueOf(failure.getSQLState()).startsWith("28");
    }

    /** A session, and the address with which its login has worked. */
    public record OpenSession(Database database, Connection session) implements AutoCloseable {
        @Override
        public void close() throws SQLException {
            session.close();
        }
    }

    /** Returns the database to which {@link #logIn} has logged in, and closes that session. */
    public Database verifyLogin() throws SQLException {
        try (OpenSession login = logIn()) {
            return login.database();
        }
    }

    /**
     * Logs in, and finds out which server and transport (socket or TCP) work. Prompts in the terminal for a password or a
     * key's passphrase that is needed and was not found.
     */
    @SuppressWarnings("SystemConsoleNull") // In JDK 25, System.console() returns null if there is no terminal.
    public OpenSession logIn() throws SQLException {
        try {
            return DatabaseServerFinder.openSession(url);
        } catch (SQLException refused) {
            boolean wantsPassphrase =
                    SqlConnection.findCause(refused, ClientCertificate.PassphraseNeeded.class) != null;
            boolean wantsPassword = url.password().isEmpty() && LoginErrors.needsPassword(refused);
            Console console = wantsPassphrase || wantsPassword ? System.console() : null;
            if (console == null || !console.isTerminal()) {
                throw refused;
            }
            char[] secret = wantsPassphrase
                    ? console.readPassword("Passphrase of the client certificate's key: ")
                    : console.readPassword(
                            "Password of %s at %s: ", url.user(), DatabaseServerFinder.describeEndpoint(url));
            if (secret == null || secret.length == 0) {
                throw refused;
            }
            String setting = wantsPassphrase ? TlsFiles.passphraseSetting(url.kind()) : "password";
            return new Database(url.withSetting(setting, new String(secret))).logIn();
        }
    }

    /** Turns an SQL error into a message for the user, with a remedy if one is known. May connect to the database. */
    public IOException explainError(SQLException failure) {
        return explainError(failure, List.of());
    }

    /**
     * Turns a job's SQL error into a message for the user. The job's statements determine the privileges of a suggested
     * {@code GRANT}.
     */
    public IOException explainError(SQLException failure, List<String> statements) {
        return new IOException(LoginErrors.explain(url, failure, statements), failure);
    }

    /**
     * Returns the statement that grants a privilege to the session's account, such as {@code GRANT pg_monitor TO job}.
     */
    public String grantStatement(Connection connection, Privilege right) throws SQLException {
        return new GrantStatements(connection, url, List.of()).forPrivilege(right);
    }

    /**
     * Describes the database for the user, as in "shop on db1:5433, schema sales (PostgreSQL 17.5)". The default port
     * and schema are left out.
     */
    public String describeServer(Connection connection) throws SQLException {
        InstanceKey server = url.server();
        String schema =
                url.kind() == DatabaseProduct.POSTGRESQL ? Sql.queryString(connection, "SELECT current_schema()") : "";
        DatabaseMetaData product = connection.getMetaData();
        return url.database() + " on "
                + (server.port() == url.kind().defaultPort() ? server.host() : server)
                + (schema.isEmpty() || schema.equals("public") ? "" : ", schema " + schema)
                + " (" + product.getDatabaseProductName() + " " + product.getDatabaseMajorVersion() + "."
                + product.getDatabaseMinorVersion() + ")";
    }

    /**
     * Returns a hint for the user if PostgreSQL's row level security can hide rows of a table; otherwise empty.
     *
     * @param table the table as the job's SQL names it; empty if the name is not known
     */
    public String rowSecurityHint(Connection connection, String table) throws SQLException {
        if (url.kind() == DatabaseProduct.MYSQL || table.isEmpty()) {
            return "";
        }
        try {
            String user =
                    Sql.queryString(connection, "SELECT current_user WHERE row_security_active(to_regclass(?))", table);
            return user.isEmpty()
                    ? ""
                    : "Row level security applies to '" + user + "', so it may hide rows of " + table + ".";
        } catch (SQLException failure) {
            // Before PostgreSQL 16, to_regclass fails on a malformed table name. Ignore that error, because the search
            // for a hint must not fail a finished job.
            if (String.valueOf(failure.getSQLState()).matches("42602|42601|0A000")) {
                return "";
            }
            throw failure;
        }
    }

    /** Whether the account may count the active sessions of other accounts. */
    public boolean canSeeOtherSessions(Connection connection) throws SQLException {
        if (url.kind() == DatabaseProduct.POSTGRESQL) {
            return "t".equals(Sql.queryString(connection, "SELECT pg_has_role('pg_read_all_stats', 'usage')"));
        }
        try {
            // Like each table of InnoDB in information_schema, this one needs PROCESS.
            return !Sql.queryString(connection, "SELECT COUNT(*) FROM information_schema.innodb_cmp")
                    .isEmpty();
        } catch (SQLException denied) {
            return false;
        }
    }

    /**
     * Whether the account may read a MySQL server's replication position, which needs a privilege if GTIDs are off.
     * Also true if the server is unreachable.
     */
    public boolean canReadReplicationPosition(InstanceKey server) {
        try (Connection connection = connect(server)) {
            return canReadReplicationPosition(connection);
        } catch (SQLException unreachable) {
            return true;
        }
    }

    /** Whether a session on a MySQL or MariaDB server may read that server's replication position. */
    public static boolean canReadReplicationPosition(Connection connection) {
        try {
            return isMariaDb(connection)
                    || Sql.queryString(connection, "SELECT @@global.gtid_mode").startsWith("ON")
                    || queryWithLegacyFallback(connection, "SHOW REPLICA STATUS", "SHOW SLAVE STATUS") != null;
        } catch (SQLException refused) {
            return refused.getErrorCode() != MISSING_RIGHT_IN_MYSQL;
        }
    }

    public static boolean isMariaDb(Connection connection) throws SQLException {
        return connection.getMetaData().getDatabaseProductName().equals("MariaDB");
    }

    /**
     * Runs a query such as {@code SHOW REPLICA STATUS}, and after a syntax error its older form, {@code SHOW SLAVE
     * STATUS}.
     */
    private static List<Map<String, String>> queryWithLegacyFallback(Connection connection, String sql, String olderSql)
            throws SQLException {
        try {
            return Sql.queryRows(connection, sql);
        } catch (SQLException refused) {
            if (refused.getErrorCode() != UNKNOWN_STATEMENT_IN_MYSQL) {
                throw refused;
            }
            return Sql.queryRows(connection, olderSql);
        }
    }
}
