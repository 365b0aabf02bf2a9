package dev.freno.cli.login;

import dev.freno.cli.login.DatabaseUrl.DatabaseProduct;
import dev.freno.cli.login.DatabaseUrl.Transport;
import dev.freno.cli.login.MySqlOptionFiles.Option;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Completes an address as {@code mysql} and {@code mariadb} do: from option files, variables and the default socket.
 */
final class MySqlDefaults {
    /**
     * The option file groups that {@code mariadb} reads. {@code mysql} reads only {@code [client]} and {@code [mysql]}.
     */
    private static final Set<String> CLIENT_GROUPS =
            Set.of("client", "mysql", "client-server", "client-mariadb", "mariadb-client");

    /** The group in {@code ~/.my.cnf} that holds the account and the TLS files for all replicas. */
    static final String REPLICA_GROUP = "freno-replica";

    private static final String VERIFY = "ssl-verify-server-cert";

    /**
     * The options that freno reads from an option file. Others, such as {@code pager}, only concern the {@code mysql}
     * client.
     */
    private static final List<String> LOGIN_OPTIONS = List.of(("host port socket protocol user password database"
                    + " init-command ssl ssl-mode ssl-ca ssl-capath ssl-cert ssl-key ssl-passphrase ssl-crl ssl-crlpath"
                    + " ssl-fp ssl-fplist " + VERIFY)
            .split(" "));

    private static final int SHORTEST_ABBREVIATION = 3;
    private static final Set<String> OFF = Set.of("0", "off", "false");
    private static final Map<String, String> VARIABLES =
            Map.of("MYSQL_HOST", "host", "MYSQL_TCP_PORT", "port", "MYSQL_PWD", "password");

    private final LoginResolver login;

    MySqlDefaults(LoginResolver login) {
        this.login = login;
    }

    /**
     * Fills in the settings that a MySQL address lacks: first from the option files, then from environment variables.
     */
    DatabaseUrl applyTo(DatabaseUrl address) {
        List<Option> options = MySqlOptionFiles.read(optionFiles());
        Map<String, String> settings = new HashMap<>(address.settings());
        addOptions(settings, options, this::isClientGroup);
        VARIABLES.forEach((variable, option) ->
                login.addOptionFromEnvironment(settings, DatabaseProduct.MYSQL, variable, option));
        Map<String, String> ofReplicas = new HashMap<>();
        addOptions(ofReplicas, options, REPLICA_GROUP::equals);
        ofReplicas.keySet().removeAll(Set.of("host", "port", "socket", "protocol", "dbname"));
        DatabaseUrl complete = address.withSettings(settings)
                .withDefaultSetting("user", login.systemUser())
                .withReplicaLogin(DatabaseUrl.ALL_REPLICAS, ofReplicas);
        if (complete.database().isEmpty()) {
            throw new IllegalArgumentException("the address names no database, such as shop in mysql://job@db1/shop");
        }
        return chooseTransport(complete, address);
    }

    private List<Path> optionFiles() {
        Path defaultsFile = login.defaultsFile();
        if (defaultsFile != null) {
            if (!TextFiles.isReadable(defaultsFile)) {
                throw new IllegalArgumentException("--defaults-file: " + defaultsFile + " is not a readable file");
            }
            if (MySqlOptionFiles.isWorldWritable(defaultsFile)) {
                throw new IllegalArgumentException("--defaults-file: everybody can write to " + defaultsFile
                        + ", so mysql ignores it. Run chmod 600 " + defaultsFile);
            }
            return List.of(defaultsFile);
        }
        List<Path> files = new ArrayList<>(login.system().optionFiles());
        Stream.of("MARIADB_HOME", "MYSQL_HOME")
                .map(login::environmentVariable)
                .filter(directory -> !directory.isEmpty())
                .findFirst()
                .ifPresent(directory -> files.add(Path.of(directory, "my.cnf")));
        files.add(login.home().resolve(".my.cnf"));
        return files;
    }

    private boolean isClientGroup(String group) {
        String suffix = login.environmentVariable("MYSQL_GROUP_SUFFIX").toLowerCase(Locale.ROOT);
        return CLIENT_GROUPS.stream().anyMatch(name -> group.equals(name) || group.equals(name + suffix));
    }

    /**
     * Copies the options of the selected option file groups into the settings, without overriding a setting. If an
     * option occurs twice, the last value is used.
     */
    private void addOptions(Map<String, String> settings, List<Option> options, Predicate<String> groups) {
        Map<String, Option> last = new HashMap<>();
        options.stream().filter(option -> groups.test(option.group())).forEach(option -> {
            boolean isNegated = option.name().matches("(skip|disable)-.*");
            String name = expandOptionName(option.name().replaceFirst("^(skip|disable|enable)-", ""));
            if (isNegated && !name.equals("ssl") && !name.equals(VERIFY)) {
                last.remove(name);
            } else if (!name.isEmpty()) {
                last.put(name, isNegated ? new Option(option.group(), name, "off", option.file()) : option);
            }
        });
        String tlsMode = tlsMode(last);
        last.forEach((name, option) -> {
            if (!name.equals("ssl") && !name.equals(VERIFY) && !option.value().isEmpty()) {
                String value = name.startsWith("ssl-") ? login.expandHome(option.value()) : option.value();
                DriverOptions.addOption(settings, DatabaseProduct.MYSQL, name, value, name + " in " + option.file());
            }
        });
        if (!tlsMode.isEmpty()) {
            settings.putIfAbsent("sslMode", tlsMode);
        }
    }

    /**
     * Expands an abbreviated option, such as {@code pass} for {@code password}, as MariaDB's client does. Returns empty
     * for an option that does not concern the login.
     */
    private static String expandOptionName(String name) {
        if (LOGIN_OPTIONS.contains(name)) {
            return name;
        }
        List<String> candidates =
                LOGIN_OPTIONS.stream().filter(full -> full.startsWith(name)).toList();
        return name.length() >= SHORTEST_ABBREVIATION && candidates.size() == 1 ? candidates.getFirst() : "";
    }

    /**
     * Translates MariaDB's options {@code ssl} and {@code ssl-verify-server-cert} into the JDBC driver's {@code
     * sslMode}. Returns empty if the default of {@link DatabaseUrl#tlsMode} applies.
     */
    private static String tlsMode(Map<String, Option> options) {
        Option ssl = options.get("ssl");
        Option verify = options.get(VERIFY);
        boolean hasAuthority = options.containsKey("ssl-ca") || options.containsKey("ssl-capath");
        if (ssl != null && isOptionDisabled(ssl)) {
            return "disable";
        }
        if (verify != null && !isOptionDisabled(verify)) {
            return "verify-full";
        }
        if (hasAuthority) {
            return verify == null ? "" : "trust";
        }
        return ssl == null ? "" : "trust";
    }

    private static boolean isOptionDisabled(Option option) {
        return OFF.contains(option.value().toLowerCase(Locale.ROOT));
    }

    /**
     * Chooses between Unix socket and TCP. As in {@code mysql}, the host {@code localhost} or no host means the socket.
     */
    private DatabaseUrl chooseTransport(DatabaseUrl complete, DatabaseUrl address) {
        String protocol = complete.setting("protocol").toLowerCase(Locale.ROOT);
        if (!protocol.matches("|tcp|socket")) {
            throw new IllegalArgumentException("freno has no protocol '" + protocol + "': use tcp or socket");
        }
        if (!address.setting("socket").isEmpty()) {
            // A Unix socket in the URL takes precedence over a host from an option file such as ~/.my.cnf.
            return complete.withSetting("host", "localhost");
        }
        if (!complete.setting("host").matches("(?i)|localhost") || protocol.equals("tcp")) {
            return complete.withSetting("socket", "").withTransport(Transport.TCP);
        }
        DatabaseUrl local = complete.withSetting("socket", findSocket(complete.setting("socket")));
        if (protocol.equals("socket") || address.transport() == Transport.SOCKET) {
            return local.withTransport(Transport.SOCKET);
        }
        return local.withTransport(
                address.setting("port").isEmpty() ? Transport.SOCKET_THEN_TCP : Transport.TCP_THEN_SOCKET);
    }

    /**
     * Returns the first MySQL socket that exists. The default paths are tried only if no file or variable names a
     * socket.
     */
    private String findSocket(String ofOptionFiles) {
        List<Path> named = Stream.of(ofOptionFiles, login.environmentVariable("MYSQL_UNIX_PORT"))
                .filter(path -> !path.isEmpty())
                .map(Path::of)
                .toList();
        List<Path> candidates = named.isEmpty() ? login.system().mySqlSockets() : named;
        return candidates.stream()
                .filter(Files::exists)
                .findFirst()
                .orElse(candidates.getFirst())
                .toString();
    }
}
