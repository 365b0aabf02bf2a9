package dev.freno.cli.login;

import dev.freno.change.sql.Sql;
import dev.freno.cli.login.DatabaseUrl.DatabaseProduct;
import dev.freno.cli.login.DatabaseUrl.Transport;
import dev.freno.server.net.SqlConnection;
import java.net.ConnectException;
import java.net.NoRouteToHostException;
import java.net.URLEncoder;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/**
 * Resolves an ambiguous database address to one server by logging in. It chooses the primary among several hosts, the
 * Unix socket or TCP on this machine, and PostgreSQL or MySQL for a bare database name. If two local servers fit, the
 * search fails instead of guessing.
 */
final class DatabaseServerFinder {
    private static final int UNKNOWN_DATABASE_IN_MYSQL = 1049;
    private static final String UNKNOWN_DATABASE_IN_POSTGRESQL = "3D000";

    /** The errors of the failed login attempts, oldest first. */
    private final List<SQLException> failures = new ArrayList<>();

    private DatabaseServerFinder() {}

    /**
     * Logs in to the hosts of an address, and returns the primary's address, or a replica's if no primary is reachable.
     * The result uses either the Unix socket or TCP, whichever worked.
     *
     * @throws SQLException the error of the first server that was reachable, with the other errors as suppressed
     */
    static DatabaseUrl findServer(DatabaseUrl url) throws SQLException {
        DatabaseServerFinder search = new DatabaseServerFinder();
        List<DatabaseUrl> servers = url.splitIntoSingleHostUrls();
        DatabaseUrl replica = null;
        for (DatabaseUrl server : servers) {
            DatabaseUrl reached = search.trySocketAndTcpLogin(server);
            if (reached == null && search.mayRetryWithoutTls(server)) {
                search.failures.removeLast();
                reached = search.trySocketAndTcpLogin(server.withSetting("sslMode", TlsModes.DISABLE));
            }
            if (reached != null && (servers.size() == 1 || isPrimary(reached))) {
                return reached;
            }
            replica = reached == null ? replica : reached;
        }
        if (replica == null) {
            throw search.combineLoginFailures();
        }
        return replica;
    }

    /** Whether an optional TLS handshake has just failed with a server for which an option file has {@code skip-ssl}. */
    private boolean mayRetryWithoutTls(DatabaseUrl server) {
        return !server.setting(DatabaseUrl.SKIP_SSL).isEmpty()
                && server.tlsSetting().equals(TlsModes.PREFER)
                && server.setting("tls-version").isEmpty()
                && !failures.isEmpty()
                && SqlConnection.findCause(failures.getLast(), SSLException.class) != null;
    }

    private SQLException combineLoginFailures() {
        List<SQLException> refusals =
                failures.stream().filter(failure -> !isUnreachable(failure)).toList();
        List<SQLException> shown = refusals.isEmpty() ? failures : refusals;
        shown.stream().skip(1).forEach(shown.getFirst()::addSuppressed);
        return shown.getFirst();
    }

    private static boolean isPrimary(DatabaseUrl url) throws SQLException {
        try (Connection connection = new Database(url).connect()) {
            String isReadOnly =
                    url.kind() == DatabaseProduct.MYSQL ? "SELECT @@global.read_only" : "SELECT pg_is_in_recovery()";
            return Sql.queryString(connection, isReadOnly).matches("f|0|OFF");
        }
    }

    /**
     * Tries to log in by the routes that the address allows, socket or TCP. Returns the working address, or null if all
     * fail.
     */
    private @Nullable DatabaseUrl trySocketAndTcpLogin(DatabaseUrl url) throws SQLException {
        DatabaseUrl byTcp = url.withTransport(Transport.TCP);
        DatabaseUrl bySocket = url.withTransport(Transport.SOCKET);
        boolean hasSocket = Files.exists(Path.of(url.setting("socket")));
        return switch (url.transport()) {
            case TCP -> logIn(url) == null ? null : url;
            case SOCKET -> addTcpPortToSocketUrl(url, logIn(url));
            case TCP_THEN_SOCKET -> {
                if (logIn(byTcp) != null) {
                    yield byTcp;
                }
                int refusals = failures.size();
                ListeningPort listener = hasSocket ? logIn(bySocket) : null;
                // Do not report failed logins by Unix socket, because the socket may belong to another server than the
                // one on the requested TCP port.
                failures.subList(refusals, failures.size()).clear();
                yield listener != null && listener.port == url.server().port() ? bySocket : null;
            }
            case SOCKET_THEN_TCP -> {
                ListeningPort listener = hasSocket ? logIn(bySocket) : null;
                if (listener != null && listener.listensOnPort(url.server().port())) {
                    yield bySocket;
                }
                if (logIn(byTcp) == null) {
                    yield addTcpPortToSocketUrl(bySocket, listener);
                }
                if (listener != null) {
                    throw new SQLException("the socket " + url.setting("socket") + " and port "
                            + url.server().port()
                            + " belong to two servers, and both accept the login. Write 127.0.0.1 as"
                            + " the host for the port, or add ?socket=" + url.setting("socket") + " to the address");
                }
                yield byTcp;
            }
        };
    }

    /** The TCP port of a server that accepted a login, and whether the server accepts TCP connections at all. */
    private record ListeningPort(int port, boolean isNetworked) {
        boolean listensOnPort(int wanted) {
            return isNetworked && port == wanted;
        }
    }

    /**
     * Adds the server's real TCP port to a Unix socket address, so that the server is not mistaken for a replica on the
     * default port.
     */
    private static @Nullable DatabaseUrl addTcpPortToSocketUrl(DatabaseUrl bySocket, @Nullable ListeningPort listener) {
        return listener == null ? null : bySocket.withSetting("port", Integer.toString(listener.port));
    }

    /** Logs in to find out on which TCP port the server listens. Returns null if the login fails. */
    private @Nullable ListeningPort logIn(DatabaseUrl url) {
        try (Connection connection = new Database(url).connect()) {
            if (url.kind() == DatabaseProduct.POSTGRESQL || url.socket() == null) {
                // PostgreSQL needs no query for its port, because the socket's name (.s.PGSQL.5432) includes the port.
                return new ListeningPort(url.server().port(), true);
            }
            return new ListeningPort(
                    Integer.parseInt(Sql.queryString(connection, "SELECT @@port")),
                    Sql.queryString(connection, "SELECT @@skip_networking").matches("0|OFF"));
        } catch (SQLException failure) {
            failures.add(failure);
            return null;
        }
    }

    /** Whether a login failed before any server was reached: connection refused, no route, or unknown host. */
    static boolean isUnreachable(SQLException failure) {
        return Stream.of(ConnectException.class, NoRouteToHostException.class, UnknownHostException.class)
                .anyMatch(type -> SqlConnection.findCause(failure, type) != null);
    }

    static boolean isUnknownDatabase(SQLException failure) {
        return failure.getErrorCode() == UNKNOWN_DATABASE_IN_MYSQL
                || UNKNOWN_DATABASE_IN_POSTGRESQL.equals(failure.getSQLState());
    }

    /** The result of looking for a database name on the default PostgreSQL server or the default MySQL server. */
    private enum DatabaseLookup {
        NO_SERVER,
        NO_SUCH_DATABASE,
        /**
         * The server may have the requested database: either the login to that database succeeded, or the account was
         * refused.
         */
        POSSIBLE
    }

    /**
     * Chooses between the servers that {@code psql NAME} and {@code mysql NAME} would reach. A server that refuses the
     * login still counts: a wrong password must not send a job to the other server's database of the same name.
     *
     * @throws IllegalArgumentException if both servers answer, or neither does
     */
    static DatabaseUrl choosePostgresOrMySql(DatabaseUrl inPostgres, DatabaseUrl inMySql) {
        DatabaseLookup postgres = lookUpDatabase(inPostgres);
        DatabaseLookup mySql = lookUpDatabase(inMySql);
        if (postgres != mySql) {
            return postgres.compareTo(mySql) > 0 ? inPostgres : inMySql;
        }
        DatabaseUrl refused = inPostgres.refusals().isEmpty() ? inMySql : inPostgres;
        if (postgres == DatabaseLookup.NO_SERVER && !refused.refusals().isEmpty()) {
            return refused;
        }
        String name = inPostgres.database();
        String inUrl = URLEncoder.encode(name, StandardCharsets.UTF_8).replace("+", "%20");
        String postgresPlace = "PostgreSQL at " + describeEndpoint(inPostgres);
        String mySqlPlace = "MySQL or MariaDB at " + describeEndpoint(inMySql);
        throw new IllegalArgumentException(
                switch (postgres) {
                    case NO_SERVER ->
                        "no server answers for the database '" + name + "': freno tried " + postgresPlace + ", and "
                                + mySqlPlace + ". Name the host, as in postgresql://job@db1/" + inUrl
                                + " or mysql://job@db1/" + inUrl;
                    case NO_SUCH_DATABASE ->
                        "there is no database '" + name + "' in " + postgresPlace + ", nor in " + mySqlPlace;
                    case POSSIBLE ->
                        "two servers answer for the database '" + name + "': " + postgresPlace + ", and " + mySqlPlace
                                + ". Write --database postgresql:///" + inUrl + " or --database mysql:///" + inUrl;
                });
    }

    private static DatabaseLookup lookUpDatabase(DatabaseUrl url) {
        if (!url.refusals().isEmpty()) {
            // freno must not log in with these settings, so only a missing socket rules this server out.
            Path socket = url.splitIntoSingleHostUrls().getFirst().socket();
            return socket == null || Files.exists(socket) ? DatabaseLookup.POSSIBLE : DatabaseLookup.NO_SERVER;
        }
        try {
            findServer(url);
            return DatabaseLookup.POSSIBLE;
        } catch (SQLException failure) {
            if (isUnreachable(failure)) {
                return DatabaseLookup.NO_SERVER;
            }
            return isUnknownDatabase(failure) ? DatabaseLookup.NO_SUCH_DATABASE : DatabaseLookup.POSSIBLE;
        }
    }

    /** Returns the Unix socket or the host that freno tries first for an address, for use in error messages. */
    static String describeEndpoint(DatabaseUrl url) {
        Path socket = url.splitIntoSingleHostUrls().getFirst().socket();
        return socket == null ? url.server().toString() : socket.toString();
    }
}
