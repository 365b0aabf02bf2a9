package dev.freno.cli.login;

import dev.freno.cli.login.DatabaseUrl.DatabaseProduct;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Turns the value of {@code --database} into a complete address. Missing settings come from the variables and files
 * that {@code psql} and {@code mysql} read, so that no password has to appear in the output of {@code ps}.
 *
 * @param environment the variables of this process
 * @param home the directory with {@code .my.cnf} and {@code .pgpass}
 * @param systemUser the account name if nothing else names one
 * @param defaultsFile the only option file to read; null for the usual ones
 */
public record LoginResolver(
        Map<String, String> environment,
        Path home,
        String systemUser,
        SystemPaths system,
        @Nullable Path defaultsFile) {
    /**
     * Matches a bare database name. The excluded characters keep a mistyped URL with a password from passing as a name.
     */
    private static final Pattern DATABASE_NAME = Pattern.compile("[^:/@=?]+");

    /** The environment variables that select a PostgreSQL database for {@code psql} without arguments. */
    private static final List<String> POSTGRES_TARGET_VARIABLES =
            List.of("PGDATABASE", "PGSERVICE", "PGHOST", "PGHOSTADDR", "PGUSER");

    /**
     * The default file and socket paths that are compiled into {@code psql} and {@code mysql}.
     *
     * @param optionFiles the option files that are read before {@code ~/.my.cnf}
     * @param mySqlSockets the possible MySQL sockets, of which the first that exists is used; not empty
     * @param postgresSocketDirectories the directories that are searched in order for PostgreSQL's socket; not empty
     * @param postgresSettings the directory of the system's {@code pg_service.conf}
     */
    public record SystemPaths(
            List<Path> optionFiles,
            List<Path> mySqlSockets,
            List<Path> postgresSocketDirectories,
            Path postgresSettings) {
        /** The default paths of Debian and Ubuntu, then of Red Hat, then of the vendors' own builds. */
        public static final SystemPaths USUAL = new SystemPaths(
                paths("/etc/my.cnf", "/etc/mysql/my.cnf"),
                paths("/run/mysqld/mysqld.sock", "/var/lib/mysql/mysql.sock", "/tmp/mysql.sock"),
                paths("/var/run/postgresql", "/tmp"),
                Path.of("/etc/postgresql-common"));

        private static List<Path> paths(String... names) {
            return Stream.of(names).map(Path::of).toList();
        }
    }

    /**
     * Reads this process's environment and user. Like psql and mysql, prefers {@code $HOME} to the home in
     * {@code /etc/passwd}.
     */
    static LoginResolver fromProcessEnvironment() {
        String home = System.getenv().getOrDefault("HOME", "");
        return new LoginResolver(
                System.getenv(),
                Path.of(home.isEmpty() ? System.getProperty("user.home") : home),
                System.getProperty("user.name"),
                SystemPaths.USUAL,
                null);
    }

    LoginResolver withDefaultsFile(String file) {
        return new LoginResolver(environment, home, systemUser, system, Path.of(expandHome(file)));
    }

    /**
     * Returns the complete address for the value of {@code --database}. If the value is only a database name, this
     * method connects to find out whether PostgreSQL or MySQL has that database.
     *
     * @param argument a URL, libpq's {@code host=… dbname=…}, a database name, or empty to use the environment
     * @throws IllegalArgumentException naming the setting that freno cannot honour
     */
    public DatabaseUrl resolveAddress(String argument) {
        String text = (argument.isEmpty() ? environmentVariable("DATABASE_URL") : argument).strip();
        if (text.isEmpty()) {
            return fillInDefaults(DatabaseUrl.forDatabaseName(inferDatabaseKind(), ""));
        }
        if (DATABASE_NAME.matcher(text).matches()) {
            DatabaseUrl inMySql = DatabaseUrl.forDatabaseName(DatabaseProduct.MYSQL, text);
            // An option that freno refuses in ~/.my.cnf must not stop a login to PostgreSQL, nor the other way round.
            return defaultsFile != null
                    ? fillInDefaults(inMySql)
                    : requireNoRefusal(DatabaseServerFinder.choosePostgresOrMySql(
                            collectSettings(DatabaseUrl.forDatabaseName(DatabaseProduct.POSTGRESQL, text)),
                            collectSettings(inMySql)));
        }
        DatabaseUrl address = DatabaseUrl.parse(text);
        if (!argument.isEmpty() && !address.password().isEmpty()) {
            throw new IllegalArgumentException(
                    "everybody on this machine can see a password in a command line. Put the address into"
                            + " DATABASE_URL, or the password into "
                            + address.kind().describePasswordSources());
        }
        return fillInDefaults(address);
    }

    private DatabaseProduct inferDatabaseKind() {
        if (defaultsFile != null) {
            return DatabaseProduct.MYSQL;
        }
        if (POSTGRES_TARGET_VARIABLES.stream()
                .allMatch(name -> environmentVariable(name).isEmpty())) {
            throw new IllegalArgumentException(
                    "--database is missing, such as --database shop or --database postgresql://job@db1/shop");
        }
        return DatabaseProduct.POSTGRESQL;
    }

    /**
     * Fills in the settings that an address lacks from environment variables and files such as {@code ~/.pgpass}.
     *
     * @throws IllegalArgumentException naming the setting that freno cannot honour
     */
    public DatabaseUrl fillInDefaults(DatabaseUrl address) {
        return requireNoRefusal(collectSettings(address));
    }

    private static DatabaseUrl requireNoRefusal(DatabaseUrl complete) {
        if (!complete.refusals().isEmpty()) {
            throw new IllegalArgumentException(complete.refusals().getFirst());
        }
        return complete;
    }

    /** Completes an address like {@link #fillInDefaults}, but returns the refusals in the result's origin. */
    DatabaseUrl collectSettings(DatabaseUrl address) {
        if (address.kind() == DatabaseProduct.POSTGRESQL && defaultsFile != null) {
            throw new IllegalArgumentException(
                    "--defaults-file is for MySQL and MariaDB. PostgreSQL has PGSERVICEFILE and PGPASSFILE");
        }
        SettingsCollector collector = new SettingsCollector(address);
        DatabaseUrl complete = address.kind() == DatabaseProduct.POSTGRESQL
                ? new PostgresDefaults(this, collector).applyTo(address)
                : new MySqlDefaults(this, collector).applyTo(address);
        complete.requireValid();
        // Only DATABASE_URL can have a password, because freno refuses one on the command line.
        String passwordSource =
                address.setting("password").isEmpty() ? collector.describeSource("password") : "DATABASE_URL";
        return complete.withOrigin(new LoginOrigin(
                this, address, complete.settings(), passwordSource, collector.warnings(), collector.refusals()));
    }

    /** Returns an environment variable; empty if the variable is not set. */
    String environmentVariable(String name) {
        return environment.getOrDefault(name, "");
    }

    /**
     * Copies an environment variable such as {@code PGHOST} to its connection option, unless that option is set
     * already.
     */
    void addOptionFromEnvironment(SettingsCollector collector, String variable, String option) {
        if (!environmentVariable(variable).isEmpty()) {
            collector.addOption(option, environmentVariable(variable), variable);
        }
    }

    /**
     * Expands {@code ~/} in a path as {@code mysql} does, because the shell leaves {@code --defaults-file=~/job.cnf} as
     * it is.
     */
    String expandHome(String path) {
        return path.startsWith("~/") ? home + path.substring(1) : path;
    }
}
