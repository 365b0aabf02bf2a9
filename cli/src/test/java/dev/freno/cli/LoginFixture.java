package dev.freno.cli;

import dev.freno.change.sql.Sql;
import dev.freno.cli.login.Database;
import dev.freno.cli.login.DatabaseUrl;
import dev.freno.cli.login.LoginResolver;
import dev.freno.core.store.InstanceKey;
import dev.freno.core.time.Moment;
import dev.freno.server.Features;
import dev.freno.server.config.ConfigLoader;
import dev.freno.server.config.StoreConfig;
import dev.freno.server.stores.probe.DatabaseSession;
import dev.freno.server.stores.probe.ServerException;
import dev.freno.server.stores.probe.ServerSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Logs in as a user with a home directory of their own. The default sockets and the system's option file are in that
 * directory, too, so a test reaches only the servers that it has linked there.
 */
final class LoginFixture {
    static final String SYSTEM_USER = System.getProperty("user.name");

    final Map<String, String> environment = new HashMap<>();
    private final Path home;

    LoginFixture(Path home) {
        this.home = home;
    }

    Path mySqlSocket() {
        return home.resolve("mysqld.sock");
    }

    /** Writes the group {@code [client]} of {@code ~/.my.cnf}. */
    void writeMyCnf(String... lines) throws IOException {
        Files.writeString(home.resolve(".my.cnf"), "[client]\n" + String.join("\n", lines) + "\n");
    }

    DatabaseUrl resolveDatabaseUrl(String argument) {
        LoginResolver.SystemPaths system =
                new LoginResolver.SystemPaths(List.of(), List.of(mySqlSocket()), List.of(home), home);
        return new LoginResolver(environment, home, SYSTEM_USER, system, null).resolveAddress(argument);
    }

    Database logIn(String argument) throws SQLException {
        return new Database(resolveDatabaseUrl(argument)).verifyLogin();
    }

    /** Returns the command's error message if the login or one of the statements fails; empty if all succeed. */
    String errorMessageOf(String argument, String... statements) {
        Database database = new Database(resolveDatabaseUrl(argument));
        try (Connection session = database.verifyLogin().connect()) {
            for (String statement : statements) {
                Sql.execute(session, statement);
            }
            return "";
        } catch (SQLException failure) {
            return String.valueOf(
                    database.explainError(failure, List.of(statements)).getMessage());
        }
    }

    /** Runs a query on a connection like the job's, and returns the first column of the first row. */
    static String query(Database database, String sql) throws SQLException {
        try (Connection session = database.connect()) {
            return Sql.queryString(session, sql);
        }
    }

    /** Connects to the primary in the same way as the in-process node that probes the primary. */
    static DatabaseSession openProbeSession(Database database) throws ServerException {
        InstanceKey server = database.url().server();
        String json = """
                {"%s": {"User": "replaced", "ThrottleThreshold": 1,
                  "Clusters": {"main": {"StaticHostsSettings": {"Hosts": ["%s"]}}}}}
                """.formatted(database.url().kind().section, server);
        StoreConfig store =
                ConfigLoader.parseStores(json, Map.of(), Features.PLUGINS).getFirst();
        return ServerSettings.of(database.addCredentialsToStoreConfig(store))
                .newConnector(NodeFixture.SOON, () -> new Moment(System.nanoTime(), 0))
                .connect(server);
    }
}
