package dev.freno.cli.login;

import dev.freno.cli.login.DatabaseUrl.DatabaseProduct;
import dev.freno.cli.login.DatabaseUrl.Transport;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Parses a database address: a URL, or libpq's {@code host=… dbname=…}. Error messages never quote the address, because
 * it can contain a password.
 */
final class AddressParser {
    private static final Pattern URL =
            Pattern.compile("(jdbc:)?(?<kind>\\w+)(\\+\\w+)?://((?<user>[^:@/]*)(:(?<password>[^@/]*))?@)?"
                    + "(?<hosts>[^/?]*)(/(?<database>[^?]*))?(\\?(?<options>.*))?");
    private static final Pattern HOST = Pattern.compile("(?<host>\\[[^]]+]|[^:\\[]*)(:(?<port>\\d{0,5}))?");
    private static final Pattern URL_OPTION = Pattern.compile("(?<name>[^&=]+)(=(?<value>[^&]*))?");

    /**
     * Matches one {@code keyword=value} pair of libpq. The value is quoted or ends at white space, and a backslash
     * escapes the next character.
     */
    private static final Pattern KEYWORD = Pattern.compile(
            "\\G\\s*(?<name>\\w+)\\s*=\\s*(?:'(?<quoted>(?:\\\\.|[^'\\\\])*+)'|(?!')(?<bare>(?:\\\\.|\\S)*+))");

    private static final String NO_ADDRESS =
            "this is no address such as postgresql://job@db1/shop or \"host=db1 dbname=shop\"";

    /**
     * Matches a URL whose login has an unencoded {@code /} or {@code @}. Its last {@code @} is then in the host or in the
     * database's name, where an error message would show a part of the password.
     */
    private static final Pattern UNENCODED_LOGIN = Pattern.compile(
            "[^/]*://([^@/]*@[^@/?]*@.*" // job:p@ss@db1/shop
                    + "|[^:@/]*:[^@/]*(@[^@/?]*)?/[^?]*@[^@?]*[/:].*" // job:12/ss@db1/shop and job:p@s/s@db1/shop
                    + "|[^:@/\\[]*:\\d*[^\\d@/,?][^@/]*/[^@]*@.*)"); // job:pa/ss@db1

    private AddressParser() {}

    static DatabaseUrl parse(String text) {
        Matcher url = URL.matcher(text);
        if (url.matches() && UNENCODED_LOGIN.matcher(text).matches()) {
            throw new IllegalArgumentException("the user name or the password in the address has a character that a URL"
                    + " reserves. Use percent-encoding there: %40 for @, %2F for /, %23 for # and %3F for ?");
        }
        DatabaseUrl address = url.matches() ? parseUrl(url) : parseKeywords(text);
        address.requireValid();
        return address;
    }

    private static DatabaseUrl parseKeywords(String text) {
        List<Map.Entry<String, String>> values = new ArrayList<>();
        Matcher keyword = KEYWORD.matcher(text);
        int end = 0;
        while (keyword.find()) {
            String value = keyword.group("quoted") == null ? keyword.group("bare") : keyword.group("quoted");
            values.add(Map.entry(keyword.group("name"), value.replaceAll("\\\\(.)", "$1")));
            end = keyword.end();
        }
        if (values.isEmpty() || end < text.length()) {
            throw new IllegalArgumentException(NO_ADDRESS);
        }
        return DatabaseUrl.forDatabaseName(DatabaseProduct.POSTGRESQL, "")
                .withSettings(translateOptions(DatabaseProduct.POSTGRESQL, values));
    }

    /**
     * Translates the options of an address. Of two values for one setting, the last counts, as in libpq. Only {@code
     * ssl=false} never overrides an {@code sslmode}, because the JDBC driver would ignore it.
     */
    private static Map<String, String> translateOptions(DatabaseProduct kind, List<Map.Entry<String, String>> options) {
        SettingsCollector collector = new SettingsCollector(kind);
        List<Map.Entry<String, String>> byPrecedence = new ArrayList<>(options.reversed());
        byPrecedence.sort(Comparator.comparing(
                option -> kind == DatabaseProduct.POSTGRESQL && option.equals(Map.entry("ssl", "false"))));
        byPrecedence.forEach(
                option -> collector.addOption(option.getKey(), option.getValue(), option.getKey() + " in the address"));
        collector.requireNoRefusal();
        return collector.settings();
    }

    private static DatabaseUrl parseUrl(Matcher url) {
        DatabaseProduct kind =
                switch (url.group("kind")) {
                    case "mysql", "mysql2", "mariadb" -> DatabaseProduct.MYSQL;
                    case "postgresql", "postgres", "postgis" -> DatabaseProduct.POSTGRESQL;
                    default ->
                        throw new IllegalArgumentException("'" + url.group("kind")
                                + "' is no database that freno knows: write mysql://, mariadb:// or postgresql://");
                };
        List<String> hosts = new ArrayList<>();
        List<String> ports = new ArrayList<>();
        for (String hostAndPort : url.group("hosts").split(",", -1)) {
            Matcher host = HOST.matcher(hostAndPort);
            if (!host.matches()) {
                throw new IllegalArgumentException(NO_ADDRESS);
            }
            hosts.add(urlDecode(host.group("host")).replaceAll("[\\[\\]]", ""));
            ports.add(host.group("port") == null ? "" : host.group("port"));
        }
        List<Map.Entry<String, String>> values = new ArrayList<>();
        Matcher options = URL_OPTION.matcher(url.group("options") == null ? "" : url.group("options"));
        while (options.find()) {
            values.add(Map.entry(urlDecode(options.group("name")), urlDecode(options.group("value"))));
        }
        // As in libpq, a URL parameter such as ?port=5433 overrides the host, port, user or database before the "?".
        DatabaseUrl address = new DatabaseUrl(kind, translateOptions(kind, values), Transport.TCP, Map.of(), null)
                .withDefaultSetting("host", String.join(",", hosts))
                .withDefaultSetting("port", ports.stream().allMatch(String::isEmpty) ? "" : String.join(",", ports))
                .withDefaultSetting("dbname", urlDecode(url.group("database")))
                .withDefaultSetting("user", urlDecode(url.group("user")))
                .withDefaultSetting("password", urlDecode(url.group("password")));
        return kind == DatabaseProduct.MYSQL ? withMySqlSocket(address) : address;
    }

    /**
     * Recognizes a Unix socket in a MySQL URL. Django writes the socket as the host, and others write {@code ?socket=}.
     */
    private static DatabaseUrl withMySqlSocket(DatabaseUrl address) {
        String host = address.setting("host");
        if (host.startsWith("/")) {
            return address.withSetting("socket", host).withSetting("host", "").withTransport(Transport.SOCKET);
        }
        if (address.setting("socket").isEmpty()) {
            return address;
        }
        if (!host.matches("(?i)|localhost")) {
            throw new IllegalArgumentException("the address has both a host and a socket: leave out one of them");
        }
        return address.withTransport(Transport.SOCKET);
    }

    static String urlDecode(@Nullable String text) {
        try {
            return text == null ? "" : URLDecoder.decode(text.replace("+", "%2B"), StandardCharsets.UTF_8);
        } catch (IllegalArgumentException e) {
            // Drop the decoder's exception, because its message would show a part of the password.
            throw new IllegalArgumentException("write % as %25 in the address of the database");
        }
    }
}
