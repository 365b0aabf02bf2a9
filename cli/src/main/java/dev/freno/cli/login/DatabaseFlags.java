package dev.freno.cli.login;

import java.io.IOException;
import java.sql.SQLException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The flags of every command that logs in to a database as {@code psql} or {@code mysql} would. */
public final class DatabaseFlags {
    @Option(
            names = "--database",
            paramLabel = "URL",
            arity = "0..1",
            description = "For example shop, mysql://job@db1/shop or postgresql://job@db1/shop"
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

    private static Database logIn(DatabaseUrl url) throws IOException {
        Database unchecked = new Database(url);
        try {
            return unchecked.verifyLogin();
        } catch (SQLException refused) {
            throw unchecked.explainError(refused);
        }
    }
}
