package dev.freno.cli.login;

import dev.freno.client.change.sql.Sql;
import dev.freno.client.change.sql.SqlFailure;
import dev.freno.core.store.InstanceKey;
import java.io.Console;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Connects to the servers of a job's database with the job's account. Immutable.
 *
 * @param url with the account
 */
public record Database(DatabaseUrl url) {
    /** MySQL's PREFERRED, which its driver does not have: encrypted if the server can do that. */
    public static final String PREFER = "prefer";

    private static final Duration CONNECT = Duration.ofSeconds(5);

    /** The driver asks for this mode at its login, in which some names of columns mean functions. */
    private static final String WITHOUT_IGNORE_SPACE =
            "SET sql_mode = IF(@@global.sql_mode LIKE '%IGNORE_SPACE%', @@sql_mode, REPLACE(@@sql_mode, 'IGNORE_SPACE', ''))";

    /** In the message of PostgreSQL's driver, which cannot read other styles than ISO. */
    private static final Pattern OTHER_DATE_STYLE = Pattern.compile("(SQL|Postgres|German), (?<order>DMY|MDY|YMD)");

    private static final int UNKNOWN_STATEMENT_IN_MYSQL = 1064;
    public static final int MISSING_RIGHT_IN_MYSQL = 1227;

    /** Shows the name of the group whose members replicate from each other. */
    public static final String GROUP = "SHOW VARIABLES LIKE 'group_replication_group_name'";

    /** What PostgreSQL's driver reports if the server wants a password and there is none. */
    private static final String NO_PASSWORD = "08004";

    static {
        // The driver logs each statement at DEBUG. It reads this when its first class is loaded.
        System.setProperty("mariadb.logging.disable", "true");
    }

    /**
     * A session as the database's own program would have it. On PostgreSQL, nothing may be set on it that outlives a
     * transaction: behind a pooler, others get it next.
     */
    public Connection connect() throws SQLException {
        return connect(url.server());
    }

    /** Another server with the same account. */
    public Connection connect(InstanceKey server) throws SQLException {
        return connect(server, url.options());
    }

    private Connection connect(InstanceKey server, Map<String, String> more) throws SQLException {
        Properties options = new Properties();
        options.setProperty("user", url.user());
        options.setProperty("password", url.password());
        boolean isMySql = url.kind() == DatabaseUrl.Kind.MYSQL;
        options.setProperty("connectTimeout", Long.toString(isMySql ? CONNECT.toMillis() : CONNECT.toSeconds()));
        if (isMySql) {
            options.setProperty("allowPublicKeyRetrieval", "true");
            options.setProperty("connectionAttributes", "program_name:freno change");
            options.setProperty("jdbcCompliantTruncation", "false"); // else the driver adds a mode to sql_mode
        } else {
            options.setProperty("ApplicationName", "freno change");
            options.setProperty(
                    "prepareThreshold", "0"); // a pooler does not know statements that another connection has prepared
            OwnSession.use(options);
        }
        more.forEach(options::setProperty);
        String name = isMySql ? url.database() : URLEncoder.encode(url.database(), StandardCharsets.UTF_8);
        Connection connection;
        try {
            connection =
                    DriverManager.getConnection("jdbc:" + url.kind().driver + "://" + server + "/" + name, options);
        } catch (SQLException refused) {
            Matcher style = OTHER_DATE_STYLE.matcher(String.valueOf(refused.getMessage()));
            if (!style.find()) {
                throw refused;
            }
            throw new SQLException(
                    "DateStyle is '" + style.group() + "' for '" + url.user()
                            + "', and freno can only write dates in the style ISO. If that is right for this job, set PGDATESTYLE='ISO, "
                            + style.group("order") + "'",
                    refused);
        }
        if (isMySql) {
            try {
                Sql.execute(connection, WITHOUT_IGNORE_SPACE);
            } catch (SQLException refused) {
                connection.close();
                throw refused;
            }
        }
        return connection;
    }

    /** Whether the server refuses the account or its password. */
    public static boolean isLogin(SQLException failure) {
        return String.valueOf(failure.getSQLState()).startsWith("28");
    }

    /**
     * Logs in to find out whether the account is right, and which of several servers is the primary. If the server
     * wants a password and none was found, it asks for one in the terminal.
     */
    @SuppressWarnings("SystemConsoleNull") // there is none outside of a terminal: the check only knows JDK 22 to 24
    public Database loggedIn() throws SQLException {
        try {
            return reached();
        } catch (SQLException refused) {
            Console console = System.console();
            boolean wantsPassword = isLogin(refused) || NO_PASSWORD.equals(refused.getSQLState());
            if (!wantsPassword || !url.password().isEmpty() || console == null || !console.isTerminal()) {
                throw refused;
            }
            char[] password = console.readPassword("Password of %s at %s: ", url.user(), url.server());
            if (password == null || password.length == 0) {
                throw refused;
            }
            return new Database(url.with("password", new String(password))).reached();
        }
    }

    /** Turns an error of the server into a message for the user. */
    public IOException explain(SQLException refused) {
        return new IOException(
                url.server().host() + ": " + SqlFailure.of(refused).message()
                        + (isLogin(refused)
                                ? "\nThe password comes from " + url.kind().passwordPlaces()
                                : ""),
                refused);
    }

    private Database reached() throws SQLException {
        Database standby = null;
        SQLException first = null;
        for (InstanceKey server : url.servers()) {
            for (DatabaseUrl one : waysTo(server)) {
                Database database = new Database(one);
                try (Connection connection = database.connect()) {
                    if (url.servers().size() == 1
                            || Sql.text(connection, "SELECT pg_is_in_recovery()")
                                    .equals("f")) {
                        return database;
                    }
                    standby = database;
                } catch (SQLException refused) {
                    first = first == null ? refused : first;
                }
            }
        }
        if (standby == null) {
            throw Objects.requireNonNull(first);
        }
        return standby;
    }

    /** MySQL's driver cannot find out itself whether a session has to be encrypted. */
    private List<DatabaseUrl> waysTo(InstanceKey server) {
        DatabaseUrl its = url.at(server);
        String mode = url.setting("sslMode");
        if (url.kind() == DatabaseUrl.Kind.POSTGRESQL || !(mode.isEmpty() || mode.equals(PREFER))) {
            return List.of(its);
        }
        List<DatabaseUrl> ways = List.of(its.with("sslMode", "disable"), its.with("sslMode", "trust"));
        return mode.isEmpty() ? ways : ways.reversed();
    }

    /**
     * Whether all these servers encrypt sessions, and may accept no others. PostgreSQL's driver makes use of that if
     * nothing else is said.
     */
    public boolean isEncrypted(List<InstanceKey> replicas) {
        if (url.kind() != DatabaseUrl.Kind.POSTGRESQL
                || !List.of("", "allow", PREFER).contains(url.setting("sslmode"))) {
            return false;
        }
        return Stream.concat(Stream.of(url.server()), replicas.stream()).allMatch(this::encrypts);
    }

    private boolean encrypts(InstanceKey server) {
        try {
            connect(server, Map.of("sslmode", "require")).close();
            return true;
        } catch (SQLException failure) {
            return !NO_PASSWORD.equals(failure.getSQLState()); // which is also the state of a server without encryption
        }
    }

    /**
     * Where the job works, for example: shop on db1:5433, schema sales (PostgreSQL 17.5). The usual port and schema are
     * left out.
     */
    public String title(Connection connection) throws SQLException {
        InstanceKey server = url.server();
        String schema =
                url.kind() == DatabaseUrl.Kind.POSTGRESQL ? Sql.text(connection, "SELECT current_schema()") : "";
        DatabaseMetaData product = connection.getMetaData();
        return url.database() + " on "
                + (server.port() == url.kind().port() ? server.host() : server)
                + (schema.isEmpty() || schema.equals("public") ? "" : ", schema " + schema)
                + " (" + product.getDatabaseProductName() + " " + product.getDatabaseMajorVersion() + "."
                + product.getDatabaseMinorVersion() + ")";
    }

    /** Why a job may see too few rows of a table, as a sentence; empty if PostgreSQL shows it all. */
    public String hiddenRows(Connection connection, String table) throws SQLException {
        if (url.kind() == DatabaseUrl.Kind.MYSQL) {
            return "";
        }
        String user = Sql.text(connection, "SELECT current_user WHERE row_security_active(to_regclass(?))", table);
        return user.isEmpty()
                ? ""
                : "Row level security applies to '" + user + "', so it may hide rows of " + table + ".";
    }

    /** Whether the account may count the sessions that are at work. */
    public boolean seesSessions(Connection connection) throws SQLException {
        if (url.kind() == DatabaseUrl.Kind.POSTGRESQL) {
            return "t".equals(Sql.text(connection, "SELECT pg_has_role('pg_read_all_stats', 'usage')"));
        }
        try {
            return !Sql.text(connection, "SELECT COUNT(*) FROM information_schema.innodb_trx")
                    .isEmpty();
        } catch (SQLException denied) {
            return false;
        }
    }

    /**
     * Whether the account may read how far this server is. Without GTIDs, MySQL wants a right for that. One that does
     * not answer may allow it.
     */
    public boolean seesPosition(InstanceKey server) {
        try (Connection connection = connect(server)) {
            return isMariaDb(connection)
                    || Sql.text(connection, "SELECT @@global.gtid_mode").startsWith("ON")
                    || rows(connection, "SHOW REPLICA STATUS", "SHOW SLAVE STATUS") != null;
        } catch (SQLException refused) {
            return refused.getErrorCode() != MISSING_RIGHT_IN_MYSQL;
        }
    }

    public static boolean isMariaDb(Connection connection) throws SQLException {
        return connection.getMetaData().getDatabaseProductName().equals("MariaDB");
    }

    /** The value of what {@code SHOW … LIKE} finds; empty if there is nothing. */
    public static String value(Connection connection, String show) throws SQLException {
        return Sql.rows(connection, show).stream()
                .map(row -> row.getOrDefault("value", ""))
                .findFirst()
                .orElse("");
    }

    /** The answer to a statement that older servers know by another name. */
    public static List<Map<String, String>> rows(Connection connection, String sql, String before) throws SQLException {
        try {
            return Sql.rows(connection, sql);
        } catch (SQLException refused) {
            if (refused.getErrorCode() != UNKNOWN_STATEMENT_IN_MYSQL) {
                throw refused;
            }
            return Sql.rows(connection, before);
        }
    }
}
