package dev.freno.cli.login;

import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.Locale;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.stream.Stream;

/**
 * What the options of addresses, variables and files mean for the driver. One that freno cannot honour is an error:
 * without it, the job could change another table than its author thinks.
 */
final class DriverOptions {
    /** These are no options of the driver. */
    static final Set<String> OWN = Set.of("host", "port", "dbname", "user", "password", "passfile", "service");

    /**
     * They change nothing for a job: they are about pools, idle connections, or the values of a programming language.
     */
    private static final Set<String> WITHOUT_EFFECT = words("""
            adapter autoreconnect characterencoding charset clientencoding connectionlimit connmaxage encoding
            fallbackapplicationname keepalives keepalivescount keepalivesidle keepalivesinterval loadbalancehosts
            maxconnections minconnections pgbouncer pool poolsize pooltimeout preparedstatements reconnect serverversion
            servertimezone sslcompression sslsni statementcachesize tcpusertimeout useunicode zerodatetimebehavior""");

    /** The driver has them, but they lead to another server, or freno sets them itself. */
    private static final Set<String> REFUSED = words("""
            connectexecutor gssencmode localsocket pghost pgport pgdbname pipe replication socketfactory
            socketfactoryarg sslfactory sslfactoryarg targetservertype""");

    /**
     * What asks for no more than freno does anyway: it writes to the primary, and does not use Kerberos for encryption.
     */
    private static final Set<String> FULFILLED = Set.of(
            "targetsessionattrs=any",
            "targetsessionattrs=read-write",
            "targetsessionattrs=primary",
            "gssencmode=allow",
            "gssencmode=prefer",
            "gssencmode=disable");

    /** Where the driver has another word than everybody else. */
    private static final Map<String, String> POSTGRESQL_WORDS = Map.of(
            "appname",
            "applicationname",
            "database",
            "dbname",
            "schema",
            "currentschema",
            "searchpath",
            "currentschema",
            "krbsrvname",
            "kerberosservername",
            "ssl",
            "sslmode");

    private static final Map<String, String> MYSQL_WORDS = Map.of(
            "database",
            "dbname",
            "initcommand",
            "initsql",
            "sslca",
            "serversslcert",
            "usessl",
            "sslmode",
            "ssl",
            "sslmode");

    private static final Map<String, String> POSTGRESQL_SSL =
            Map.of("true", "verify-full", "", "verify-full", "false", "prefer");

    /** What MySQL's own programs, and older drivers, call the modes of the driver. */
    private static final Map<String, String> SSL_MODES = Map.of(
            "DISABLED", "disable",
            "PREFERRED", Database.PREFER,
            "REQUIRED", "trust",
            "VERIFY_CA", "verify-ca",
            "VERIFY_IDENTITY", "verify-full",
            "FALSE", "disable",
            "TRUE", "verify-full",
            "1", "trust",
            "", "trust");

    private DriverOptions() {}

    private static Set<String> words(String text) {
        return Set.of(text.split("\\s+"));
    }

    /**
     * Adds an option, unless it is there.
     *
     * @param option as the database's own programs or those of other languages write it
     * @param source names it in a message
     * @throws IllegalArgumentException if it would have no effect
     */
    static void put(Map<String, String> settings, DatabaseUrl.Kind kind, String option, String value, String source) {
        boolean isMySql = kind == DatabaseUrl.Kind.MYSQL;
        String written = option.toLowerCase(Locale.ROOT).replaceAll("[-_]", "");
        String word = (isMySql ? MYSQL_WORDS : POSTGRESQL_WORDS).getOrDefault(written, written);
        if (WITHOUT_EFFECT.contains(word) || FULFILLED.contains(word + "=" + value)) {
            return;
        }
        String name = OWN.contains(word) ? word : ofTheDriver(kind, word);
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
                    default -> value;
                });
    }

    /** The same word as the driver writes it; empty if it does not know it. */
    private static String ofTheDriver(DatabaseUrl.Kind kind, String word) {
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
