package dev.freno.cli.login;

import dev.freno.core.store.InstanceKey;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Where a database is, as people write it: {@code postgresql://job@db1/shop}. It consists of settings, as the
 * database's own programs know them. What the address lacks comes from the environment and from files: see
 * {@link Login}.
 *
 * <p>Immutable.
 *
 * @param settings {@code host}, {@code port}, {@code dbname}, {@code user}, {@code password} and {@code passfile}, and
 *     options of the driver by its names for them
 */
public record DatabaseUrl(Kind kind, Map<String, String> settings) {
    private static final Pattern URL =
            Pattern.compile("(jdbc:)?(?<kind>\\w+)(\\+\\w+)?://((?<user>[^:@/]*)(:(?<password>[^@/]*))?@)?"
                    + "(?<hosts>[^/?]*)(/(?<database>[^?]*))?(\\?(?<options>.*))?");
    private static final Pattern HOST = Pattern.compile("(?<host>\\[[^]]+]|[^:\\[]*)(:(?<port>\\d{0,5}))?");

    private static final Pattern OPTION = Pattern.compile("(?<name>[^&=]+)(=(?<value>[^&]*))?");

    /** What kind of server it is. */
    public enum Kind {
        MYSQL("mysql", "MySQL", "mariadb", 3306, "MYSQL_PWD or ~/.my.cnf"),
        POSTGRESQL("postgresql", "PostgreSQL", "postgresql", 5432, "PGPASSWORD or ~/.pgpass");

        private final String store;
        /** The section of the configuration that has them. */
        public final String section;

        final String driver;
        private final int port;
        private final String passwordPlaces;

        Kind(String store, String section, String driver, int port, String passwordPlaces) {
            this.store = store;
            this.section = section;
            this.driver = driver;
            this.port = port;
            this.passwordPlaces = passwordPlaces;
        }

        /** What its stores are called in checks. */
        public String store() {
            return store;
        }

        /** Of servers that are named without one. */
        public int port() {
            return port;
        }

        /** Where passwords are looked for, in words. */
        public String passwordPlaces() {
            return passwordPlaces;
        }
    }

    /**
     * Reads an address.
     *
     * @throws IllegalArgumentException saying what is wrong, without the address: a password can be anywhere in a wrong
     *     one
     */
    public static DatabaseUrl parse(String text) {
        Matcher url = URL.matcher(text.strip());
        if (!url.matches()) {
            throw new IllegalArgumentException("this is no address such as postgresql://job@db1/shop");
        }
        Kind kind =
                switch (url.group("kind")) {
                    case "mysql", "mysql2", "mariadb" -> Kind.MYSQL;
                    case "postgresql", "postgres", "postgis" -> Kind.POSTGRESQL;
                    default ->
                        throw new IllegalArgumentException("'" + url.group("kind")
                                + "' is no database that freno knows: write mysql://, mariadb:// or postgresql://");
                };
        List<String> hosts = new ArrayList<>();
        List<String> ports = new ArrayList<>();
        for (String one : url.group("hosts").split(",", -1)) {
            Matcher host = HOST.matcher(one);
            if (!host.matches()) {
                throw new IllegalArgumentException("this is no address such as postgresql://job@db1/shop");
            }
            hosts.add(decoded(host.group("host")).replaceAll("[\\[\\]]", ""));
            ports.add(host.group("port") == null ? "" : host.group("port"));
        }
        Map<String, String> given = new LinkedHashMap<>();
        Matcher options = OPTION.matcher(url.group("options") == null ? "" : url.group("options"));
        while (options.find()) {
            String name = options.group("name");
            DriverOptions.put(given, kind, name, decoded(options.group("value")), name + " in the address");
        }
        // As with libpq, an option counts more than the part in front of it.
        DatabaseUrl address = new DatabaseUrl(kind, given)
                .or("host", String.join(",", hosts))
                .or("port", ports.stream().allMatch(String::isEmpty) ? "" : String.join(",", ports))
                .or("dbname", decoded(url.group("database")))
                .or("user", decoded(url.group("user")))
                .or("password", decoded(url.group("password")));
        address.servers();
        return address;
    }

    private static String decoded(@Nullable String text) {
        try {
            return text == null ? "" : URLDecoder.decode(text.replace("+", "%2B"), StandardCharsets.UTF_8);
        } catch (IllegalArgumentException e) {
            // Its message would show a part of the password.
            throw new IllegalArgumentException("write % as %25 in the address of the database");
        }
    }

    public DatabaseUrl {
        settings = Map.copyOf(settings);
    }

    /** The same with this setting, unless it has it already. */
    DatabaseUrl or(String setting, String value) {
        return value.isEmpty() || !setting(setting).isEmpty() ? this : with(setting, value);
    }

    /** The same with another value. */
    public DatabaseUrl with(String setting, String value) {
        Map<String, String> all = new LinkedHashMap<>(settings);
        all.put(setting, value);
        return new DatabaseUrl(kind, all);
    }

    /** Empty if it is not known. */
    String setting(String name) {
        return settings.getOrDefault(name, "");
    }

    /** The first one, if there are several. */
    public InstanceKey server() {
        return servers().getFirst();
    }

    /** Of these, the job writes to the one that is the primary. */
    List<InstanceKey> servers() {
        String[] hosts = setting("host").split(",", -1);
        String[] ports = setting("port").split(",", -1);
        List<InstanceKey> servers = new ArrayList<>();
        for (int i = 0; i < hosts.length; i++) {
            if (hosts[i].startsWith("/") || hosts[i].startsWith("@")) {
                throw new IllegalArgumentException(
                        "freno connects over TCP, and not over the socket " + hosts[i] + ": write localhost instead");
            }
            String port = ports.length == 1 ? ports[0] : i < ports.length ? ports[i] : "";
            servers.add(new InstanceKey(
                    hosts[i].isEmpty() ? "localhost" : hosts[i],
                    port.matches("\\d{1,5}") ? Integer.parseInt(port) : kind.port));
        }
        return servers;
    }

    /** The same at one of its {@link #servers}. */
    DatabaseUrl at(InstanceKey server) {
        return with("host", server.host()).with("port", Integer.toString(server.port()));
    }

    public String database() {
        return setting("dbname");
    }

    /** Empty if it is not named. */
    public String user() {
        return setting("user");
    }

    /** Empty if it is not known. */
    public String password() {
        return setting("password");
    }

    /** Those of the driver, such as {@code sslmode}. */
    public Map<String, String> options() {
        return settings.entrySet().stream()
                .filter(setting -> !DriverOptions.OWN.contains(setting.getKey()))
                .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue, (one, other) -> one, TreeMap::new));
    }

    /** Without the password. */
    @Override
    public String toString() {
        return kind.store + "://" + user() + "@" + server() + "/" + database();
    }
}
