package dev.freno.cli.login;

import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.Locale;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Translates connection options from URLs, environment variables and option files into settings of a {@link
 * DatabaseUrl}. An option that is neither supported nor known to have no effect is an error, because ignoring it could
 * make the job change another table than its author expects.
 */
final class DriverOptions {
    private static final Set<String> OWN_FOR_POSTGRESQL =
            splitWords("host hostaddr port dbname user password passfile service");

    private static final Set<String> OWN_FOR_MYSQL =
            splitWords("host port socket protocol dbname user password sslcapath mysqlcert mysqlkey mysqlkeypassword");

    /**
     * The connection settings that freno evaluates itself, such as host and port, instead of passing them to the
     * driver.
     */
    static final Set<String> OWN = Stream.of(OWN_FOR_POSTGRESQL, OWN_FOR_MYSQL, Set.of(DatabaseUrl.MONITORING))
            .flatMap(Set::stream)
            .collect(Collectors.toUnmodifiableSet());

    /**
     * Connection options that freno ignores, because they do not affect a job: those for pools, for idle connections,
     * or for the types of a programming language.
     */
    private static final Set<String> WITHOUT_EFFECT = splitWords("""
            adapter autoreconnect characterencoding charset clientencoding connectionlimit connmaxage encoding
            fallbackapplicationname keepalives keepalivescount keepalivesidle keepalivesinterval loadbalancehosts
            maxconnections minconnections pgbouncer pool poolsize pooltimeout preparedstatements reconnect serverversion
            servertimezone sslcompression sslsni statementcachesize tcpusertimeout useunicode zerodatetimebehavior""");

    /** JDBC driver options that freno rejects, because they would lead to another server or freno sets them itself. */
    private static final Set<String> REFUSED = splitWords("""
            connectexecutor gssencmode pghost pgport pgdbname pipe replication socketfactory
            socketfactoryarg sslfactory sslfactoryarg targetservertype tlssockettype""");

    /**
     * Connection options that freno accepts and ignores, because they ask for what freno always does: connect to the
     * primary, and use no Kerberos encryption.
     */
    private static final Set<String> FULFILLED = Set.of(
            "targetsessionattrs=any",
            "targetsessionattrs=read-write",
            "targetsessionattrs=primary",
            "gssencmode=allow",
            "gssencmode=prefer",
            "gssencmode=disable");

    /**
     * Maps the option names of other PostgreSQL clients, such as {@code appname}, to those of the JDBC driver or of
     * freno.
     */
    private static final Map<String, String> POSTGRESQL_NAMES = Map.ofEntries(
            Map.entry("appname", "applicationname"),
            Map.entry("database", "dbname"),
            Map.entry("schema", "currentschema"),
            Map.entry("searchpath", "currentschema"),
            Map.entry("krbsrvname", "kerberosservername"),
            Map.entry("ssl", "sslmode"));

    private static final Map<String, String> MYSQL_NAMES = Map.ofEntries(
            Map.entry("database", "dbname"),
            Map.entry("initcommand", "initsql"),
            Map.entry("localsocket", "socket"),
            Map.entry("socketpath", "socket"),
            Map.entry("unixsocket", "socket"),
            Map.entry("sslca", "serversslcert"),
            Map.entry("sslcert", "mysqlcert"),
            Map.entry("sslkey", "mysqlkey"),
            Map.entry("sslpassphrase", "mysqlkeypassword"),
            Map.entry("usessl", "sslmode"),
            Map.entry("ssl", "sslmode"));

    private static final Map<String, String> POSTGRESQL_SSL =
            Map.of("true", "verify-full", "", "verify-full", "false", "prefer");

    /**
     * Maps the TLS modes of {@code mysql} and older drivers, such as {@code VERIFY_CA}, to those of MariaDB's JDBC
     * driver.
     */
    private static final Map<String, String> SSL_MODES = Map.of(
            "DISABLED", "disable",
            "PREFERRED", Database.PREFER,
            "REQUIRED", "trust",
            "VERIFY_CA", "verify-ca",
            "VERIFY_IDENTITY", "verify-full",
            "FALSE", "disable",
            "TRUE", "verify-full",
            "0", "disable",
            "1", "trust",
            "", "trust");

    private DriverOptions() {}

    private static Set<String> splitWords(String text) {
        return Set.of(text.split("\\s+"));
    }

    /**
     * Translates a connection option and adds it to the settings, unless the settings already have a value for it.
     *
     * @param option the option's name in {@code psql}, {@code mysql}, or the driver of any language
     * @param source where the option comes from, for the error message
     * @throws IllegalArgumentException if freno does not support the option
     */
    static void addOption(
            Map<String, String> settings,
            DatabaseUrl.DatabaseProduct kind,
            String option,
            String value,
            String source) {
        boolean isMySql = kind == DatabaseUrl.DatabaseProduct.MYSQL;
        String written = option.toLowerCase(Locale.ROOT).replaceAll("[-_]", "");
        String word = (isMySql ? MYSQL_NAMES : POSTGRESQL_NAMES).getOrDefault(written, written);
        if (WITHOUT_EFFECT.contains(word) || FULFILLED.contains(word + "=" + value)) {
            return;
        }
        String name =
                (isMySql ? OWN_FOR_MYSQL : OWN_FOR_POSTGRESQL).contains(word) ? word : findDriverOptionName(kind, word);
        if (name.isEmpty() || REFUSED.contains(word)) {
            throw new IllegalArgumentException(
                    "freno cannot do what " + source + " asks for. If the job does not need it, leave it out");
        }
        settings.putIfAbsent(
                name,
                switch (written) {
                    case "schema" -> '"' + value.replace("\"", "\"\"") + '"';
                    case "ssl", "sslmode", "usessl" ->
                        (isMySql ? SSL_MODES : POSTGRESQL_SSL)
                                .getOrDefault(isMySql ? value.toUpperCase(Locale.ROOT) : value, value);
                    // connect_timeout is in seconds everywhere, but MariaDB's connectTimeout is in milliseconds.
                    case "connecttimeout" -> isMySql && option.matches(".*[-_].*") ? value + "000" : value;
                    default -> value;
                });
    }

    /**
     * Returns an option's name as the JDBC driver spells it, such as {@code sslMode}; empty if there is no such option.
     */
    private static String findDriverOptionName(DatabaseUrl.DatabaseProduct kind, String word) {
        String url = "jdbc:" + kind.driver + "://localhost/";
        try {
            return Stream.of(DriverManager.getDriver(url).getPropertyInfo(url, new Properties()))
                    .map(known -> known.name)
                    .filter(word::equalsIgnoreCase)
                    .findFirst()
                    .orElse("");
        } catch (SQLException missing) {
            throw new IllegalStateException(missing);
        }
    }
}
