package dev.freno.cli.login;

import dev.freno.server.net.SqlConnection;
import java.io.EOFException;
import java.io.IOException;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.sql.SQLException;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The flags of every command that logs in to a database as {@code psql} or {@code mysql} would. */
public final class DatabaseFlags {
    /** The SQL states of a PostgreSQL server that is stopping, starting, or has too many connections. */
    private static final Set<String> OUTAGE_STATES = Set.of("57P01", "57P03", "53300");

    /** The errors of a MySQL server that has too many connections, is stopping, or is in offline mode. */
    private static final Set<Integer> MYSQL_OUTAGE_CODES = Set.of(1040, 1203, 1226, 1053, 3032);

    @Option(
            names = "--database",
            paramLabel = "URL",
            arity = "0..1",
            description = "mysql://job@db1/shop, postgresql://job@db1/shop, or only the name shop"
                    + " (default: $DATABASE_URL, or the PG… variables).")
    private @Nullable String database;

    @Option(
            names = "--defaults-file",
            paramLabel = "FILE",
            description = "Read the login for MySQL or MariaDB from this option file instead of ~/.my.cnf.")
    private @Nullable String defaultsFile;

    /** MySQL's {@code --login-path} is not supported. The flag exists to print advice instead of "Unknown option". */
    @Option(names = "--login-path", hidden = true)
    private @Nullable String loginPath;

    /**
     * Whether the command line selects a database with a flag such as {@code --database}. Variables are not considered.
     */
    public boolean isDatabaseSpecified() {
        return database != null || defaultsFile != null || loginPath != null;
    }

    /**
     * Returns the database's address, completed from environment variables and files such as {@code ~/.my.cnf}.
     *
     * @throws IllegalArgumentException if the flags, a variable or a file cannot be used
     */
    public DatabaseUrl url() {
        if (loginPath != null) {
            throw new IllegalArgumentException("--login-path is not supported: freno does not read ~/.mylogin.cnf."
                    + " Write host, user and password under [client] into a file that only you can read, and pass"
                    + " that file with --defaults-file");
        }
        LoginResolver login = LoginResolver.fromProcessEnvironment();
        return (defaultsFile == null ? login : login.withDefaultsFile(defaultsFile))
                .resolveAddress(database == null ? "" : database);
    }

    /**
     * Logs in once to check the account, and asks for a missing password in the terminal.
     *
     * @throws IllegalArgumentException if the flags, a variable or a file cannot be used
     * @throws IOException with a message for the user, if the server is unreachable or refuses the login
     */
    public Database logIn() throws IOException {
        return logIn(url());
    }

    /**
     * Logs in for a command that only monitors replication, so that on MySQL the account needs no privilege on the
     * database itself.
     *
     * @param replicas the values of {@code --replica}, which can name accounts
     */
    public Database logInForMonitoring(List<String> replicas) throws IOException {
        return logIn(ReplicaFlag.addReplicaLogins(url().forMonitoring(), replicas));
    }

    /**
     * Logs in for the service, which must also start while the server is down.
     *
     * @param outage receives the error if the server is unreachable, starting, stopping or full
     * @throws IOException if the server refuses the account, or the login cannot work for another reason
     */
    public Database logInOrAwaitServer(List<String> replicas, Consumer<IOException> outage) throws IOException {
        Database unchecked = new Database(ReplicaFlag.addReplicaLogins(url().forMonitoring(), replicas));
        try {
            return logIn(unchecked.url());
        } catch (IOException failed) {
            if (!(failed.getCause() instanceof SQLException cause && isOutage(cause))) {
                throw failed;
            }
            outage.accept(failed);
            return unchecked;
        }
    }

    private static boolean isOutage(SQLException failure) {
        return OUTAGE_STATES.contains(String.valueOf(failure.getSQLState()))
                || MYSQL_OUTAGE_CODES.contains(failure.getErrorCode())
                || Stream.of(
                                SocketException.class,
                                SocketTimeoutException.class,
                                UnknownHostException.class,
                                EOFException.class)
                        .anyMatch(type -> SqlConnection.findCause(failure, type) != null);
    }

    private static Database logIn(DatabaseUrl url) throws IOException {
        Database unchecked = new Database(url);
        try {
            return unchecked.verifyLogin();
        } catch (SQLException refused) {
            throw unchecked.explainError(refused);
        }
    }
}
