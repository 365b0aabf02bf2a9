package dev.freno.cli.login;

import dev.freno.cli.login.DatabaseUrl.DatabaseProduct;
import dev.freno.server.net.DatabaseSocket;
import dev.freno.server.net.HostNameResolver;
import dev.freno.server.net.MySqlGreeting;
import java.io.IOException;
import java.net.SocketAddress;
import java.net.SocketTimeoutException;
import java.sql.SQLException;
import java.util.Optional;

/**
 * Finds out whether a login failed because the port belongs to the other kind of database. The drivers then report
 * only a timeout or a protocol error: MySQL speaks first, and PostgreSQL waits for the client.
 */
final class WrongServerKind {
    private static final int TIMEOUT_MILLIS = 3_000;

    /** PostgreSQL's SSLRequest, to which a server responds with the single byte S or N. */
    private static final byte[] SSL_REQUEST = {0, 0, 0, 8, 0x04, (byte) 0xd2, 0x16, 0x2f};

    private WrongServerKind() {}

    /** Returns the message for such a failure. May open one more connection to the server, without logging in. */
    static Optional<String> describe(DatabaseUrl url, SQLException failure) {
        boolean isProtocolError = failure.getErrorCode() == 0
                && String.valueOf(failure.getSQLState()).matches("08000|08001|08P01|08006")
                && !DatabaseServerFinder.isUnreachable(failure);
        if (!isProtocolError || url.servers().size() > 1) {
            return Optional.empty();
        }
        DatabaseUrl server = url.splitIntoSingleHostUrls().getFirst();
        // Only a timeout suggests PostgreSQL. Test nothing else, because MySQL counts each broken handshake.
        boolean expectsMySql = url.kind() == DatabaseProduct.MYSQL;
        if (expectsMySql && !(failure.getCause() instanceof SocketTimeoutException)) {
            return Optional.empty();
        }
        SocketAddress target = CommandSessions.targetAddress(server);
        try (DatabaseSocket socket = new DatabaseSocket()) {
            socket.connect(
                    target != null
                            ? target
                            : HostNameResolver.resolveAll(server.server()).getFirst(),
                    TIMEOUT_MILLIS);
            socket.setSoTimeout(TIMEOUT_MILLIS);
            if (expectsMySql
                    ? !isPostgres(socket)
                    : !MySqlGreeting.read(socket.getInputStream()).isFromMySql()) {
                return Optional.empty();
            }
        } catch (IOException noResponse) {
            return Optional.empty();
        }
        return Optional.of("the server at " + DatabaseServerFinder.describeEndpoint(url) + " is "
                + (expectsMySql
                        ? "PostgreSQL. Begin the address with postgresql://, or write the port of MySQL or MariaDB"
                        : "MySQL or MariaDB. Begin the address with mysql://, or write the port of PostgreSQL"));
    }

    private static boolean isPostgres(DatabaseSocket socket) throws IOException {
        socket.getOutputStream().write(SSL_REQUEST);
        byte[] response = new byte[2];
        return socket.getInputStream().read(response) == 1 && (response[0] == 'S' || response[0] == 'N');
    }
}
