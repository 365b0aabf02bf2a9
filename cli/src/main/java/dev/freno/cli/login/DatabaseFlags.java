package dev.freno.cli.login;

import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import picocli.CommandLine.Option;

/** The flags of every command that logs in to a database as {@code psql} or {@code mysql} would. */
public final class DatabaseFlags {
    @Option(
            names = "--database",
            paramLabel = "URL",
            description = "For example mysql://job@db1/shop or postgresql://job@db1/shop (default: $DATABASE_URL).")
    private String database = "";

    /** Whether the command line names a database. The environment alone does not count. */
    public boolean isGiven() {
        return !database.isEmpty();
    }

    /**
     * The address, completed from the environment and the user's files.
     *
     * @throws IllegalArgumentException if the flags, a variable or a file cannot be used
     */
    public DatabaseUrl url() {
        String text = database.isEmpty() ? System.getenv().getOrDefault("DATABASE_URL", "") : database;
        if (text.isEmpty()) {
            throw new IllegalArgumentException("--database is missing, such as --database postgresql://job@db1/shop");
        }
        DatabaseUrl url = DatabaseUrl.parse(text);
        if (!database.isEmpty() && !url.password().isEmpty()) {
            throw new IllegalArgumentException(
                    "everybody on this machine can see a password in a command line. Put the address into"
                            + " DATABASE_URL, or the password into "
                            + url.kind().passwordPlaces());
        }
        return new Login(System.getenv(), Path.of(System.getProperty("user.home")), System.getProperty("user.name"))
                .complete(url);
    }

    /**
     * Logs in once to check the account, and asks for a missing password in the terminal.
     *
     * @throws IllegalArgumentException if the flags, a variable or a file cannot be used
     * @throws IOException with a message for the user, if the server is unreachable or refuses the login
     */
    public Database logIn() throws IOException {
        Database unchecked = new Database(url());
        try {
            return unchecked.loggedIn();
        } catch (SQLException refused) {
            throw unchecked.explain(refused);
        }
    }
}
