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

    /** The sessions of the successful login attempts. */
    private final List<Connection> sessions = new ArrayList<>();

    /**
     * A successful login.
     *
     * @param port the TCP port of the server
     * @param isNetworked whether the server accepts TCP connections at all
     */
    private record Login(DatabaseUrl url, Connection session, int port, boolean isNetworked) {
        boolean listensOnPort(int wanted) {
            return isNetworked && port == wanted;
        }
    }

    private DatabaseServerFinder() {}

    /** Returns the address that {@link #openSession} logs in to, and closes that session. */
    static DatabaseUrl findServer(DatabaseUrl url) throws SQLException {
        try (Database.OpenSession login = openSession(url)) {
            return login.database().url();
        }
    }

    /**
     * Logs in to the hosts of an address, and returns a session on the primary, or on a replica if no primary is reachable.
     * The result's address uses either the Unix socket or TCP, whichever worked.
     *
     * @throws SQLException the error of the first server that was reachable, with the other errors as suppressed
     */
    static Database.OpenSession openSession(DatabaseUrl url) throws SQLException {
        DatabaseServerFinder search = new DatabaseServerFinder();
        try {
            Login chosen = search.chooseServer(url.splitIntoSingleHostUrls());
            search.sessions.remove(chosen.session());
            return new Database.OpenSession(new Database(chosen.url()), chosen.session());
        } finally {
            for (Connection unused : search.sessions) {
                unused.close();
            }
        }
    }

    private Login chooseServer(List<DatabaseUrl> servers) throws SQLException {
        Login replica = null;
        for (DatabaseUrl server : servers) {
            Login reached = trySocketAndTcpLogin(server);
            if (reached == null && mayRetryWithoutTls(server)) {
                failures.removeLast();
                reached = trySocketAndTcpLogin(server.withSetting("sslMode", TlsModes.DISABLE));
            }
            if (reached != null && (servers.size() == 1 || acceptsWrites(reached))) {
                return reached;
            }
            replica = reached == null ? replica : reached;
        }
        if (replica == null) {
            throw combineLoginFailures();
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

    private static boolean acceptsWrites(Login login) throws SQLException {
        String isReadOnly = login.url().kind() == DatabaseProduct.MYSQL
                ? "SELECT @@global.read_only"
                : "SELECT pg_is_in_recovery()";
        return Sql.queryString(login.session(), isReadOnly).matches("f|0|OFF");
    }

    /** Tries to log in by the routes that the address allows, socket or TCP. Returns null if all fail. */
    private @Nullable Login trySocketAndTcpLogin(DatabaseUrl url) throws SQLException {
        DatabaseUrl byTcp = url.withTransport(Transport.TCP);
        DatabaseUrl bySocket = url.withTransport(Transport.SOCKET);
        boolean hasSocket = Files.exists(Path.of(url.setting("socket")));
        return switch (url.transport()) {
            case TCP -> logIn(url);
            case SOCKET -> addTcpPortToSocketUrl(logIn(url));
            case TCP_THEN_SOCKET -> {
                Login tcp = logIn(byTcp);
                if (tcp != null) {
                    yield tcp;
                }
                int refusals = failures.size();
                Login socket = hasSocket ? logIn(bySocket) : null;
                // Do not report failed logins by Unix socket, because the socket may belong to another server than the
                // one on the requested TCP port.
                failures.subList(refusals, failures.size()).clear();
                yield socket != null && socket.port == url.server().port() ? socket : null;
            }
            case SOCKET_THEN_TCP -> {
                Login socket = hasSocket ? logIn(bySocket) : null;
                if (socket != null && socket.listensOnPort(url.server().port())) {
                    yield socket;
                }
                Login tcp = logIn(byTcp);
                if (tcp == null) {
                    yield addTcpPortToSocketUrl(socket);
                }
                if (socket != null) {
                    throw new SQLException("the socket " + url.setting("socket") + " and port "
                            + url.server().port()
                            + " belong to two servers, and both accept the login. Write 127.0.0.1 as"
                            + " the host for the port, or add ?socket=" + url.setting("socket") + " to the address");
                }
                yield tcp;
            }
        };
    }

    /**
     * Adds the server's real TCP port to a Unix socket address, so that the server is not mistaken for a replica on the
     * default port.
     */
    private static @Nullable Login addTcpPortToSocketUrl(@Nullable Login bySocket) {
        return bySocket == null
                ? null
                : new Login(
                        bySocket.url.withSetting("port", Integer.toString(bySocket.port)),
                        bySocket.session,
                        bySocket.port,
                        bySocket.isNetworked);
    }

    /** Logs in, and finds out on which TCP port the server listens. Returns null if the login fails. */
    private @Nullable Login logIn(DatabaseUrl url) {
        try {
            Connection session = new Database(url).connect();
            sessions.add(session);
            if (url.kind() == DatabaseProduct.POSTGRESQL || url.socket() == null) {
                // PostgreSQL needs no query for its port, because the socket's name (.s.PGSQL.5432) includes the port.
                return new Login(url, session, url.server().port(), true);
            }
            return new Login(
                    url,
                    session,
                    Integer.parseInt(Sql.queryString(session, "SELECT @@port")),
                    Sql.queryString(session, "SELECT @@skip_networking").matches("0|OFF"));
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
