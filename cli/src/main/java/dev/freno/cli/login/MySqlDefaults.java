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
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Completes an address as {@code mysql} and {@code mariadb} do: from option files, variables and the default socket.
 * The two clients read different groups, and have different options for TLS. freno works out what each client would do,
 * and takes the stricter result.
 */
final class MySqlDefaults {
    /** The group in {@code ~/.my.cnf} that holds the account and the TLS files for all replicas. */
    static final String REPLICA_GROUP = "freno-replica";

    /** The variables that set a connection option, which an option file overrides. */
    static final List<Map.Entry<String, String>> VARIABLES = List.of(
            Map.entry("MYSQL_HOST", "host"),
            Map.entry("MYSQL_TCP_PORT", "port"),
            Map.entry("MARIADB_UNIX_PORT", "socket"),
            Map.entry("MYSQL_UNIX_PORT", "socket"),
            Map.entry("MYSQL_PWD", "password"));

    static final String CLEAR_TEXT_VARIABLE = "LIBMYSQL_ENABLE_CLEARTEXT_PLUGIN";

    private static final List<String> GROUPS_OF_MYSQL = List.of("client", "mysql");
    private static final List<String> GROUPS_OF_MARIADB =
            List.of("client", "mysql", "client-server", "client-mariadb", "mariadb-client");

    /** The options that decide which servers a client accepts. Neither client's value can stand in for the other's. */
    private static final Set<String> SERVER_CHECKS =
            Set.of("ssl-ca", "ssl-capath", "ssl-crl", "ssl-crlpath", "tls-version", "server-public-key-path");

    private static final Set<String> SERVER_ADDRESS = Set.of("host", "port", "socket");

    /** The options that become one TLS mode, and {@code connect-timeout}, which freno takes only from the address. */
    private static final Set<String> NOT_COPIED =
            Set.of(MySqlClientOptions.SSL, MySqlClientOptions.SSL_MODE, MySqlClientOptions.VERIFY, "connect-timeout");

    private final LoginResolver login;
    private final SettingsCollector collector;

    MySqlDefaults(LoginResolver login, SettingsCollector collector) {
        this.login = login;
        this.collector = collector;
    }

    /** Fills in the settings that an address lacks: first from the option files, then from environment variables. */
    DatabaseUrl applyTo(DatabaseUrl address) {
        Set<String> mySqlGroups = addGroupSuffix(GROUPS_OF_MYSQL, "MYSQL_GROUP_SUFFIX");
        List<Option> readByMariaDb = readOptionFiles("MARIADB_HOME", "MYSQL_HOME");
        MySqlClientOptions mysql = selectGroups(readOptionFiles("MYSQL_HOME"), mySqlGroups);
        MySqlClientOptions mariadb = selectGroups(
                readByMariaDb, addGroupSuffix(GROUPS_OF_MARIADB, "MARIADB_GROUP_SUFFIX", "MYSQL_GROUP_SUFFIX"));
        reportConflicts(mysql, mariadb, address);
        mariadb.all().forEach(option -> copyOption(option, collector));
        mysql.all().stream()
                .filter(option -> SERVER_CHECKS.contains(option.name()))
                .forEach(option -> copyOption(option, collector));
        VARIABLES.forEach(
                variable -> login.addOptionFromEnvironment(collector, variable.getKey(), variable.getValue()));
        if (login.environmentVariable(CLEAR_TEXT_VARIABLE).matches("[1Yy].*")) {
            collector.addOption(LoginOptions.CLEAR_TEXT, "true", CLEAR_TEXT_VARIABLE);
        }
        collector.setDefault("user", login.systemUser());
        applyTlsMode(address, MySqlClientOptions.chooseTlsMode(mysql, mariadb));
        if (mariadb.skipsTls() && !TlsFiles.hasMySqlTlsSetting(address)) {
            collector.set(DatabaseUrl.SKIP_SSL, "true");
        }
        if (collector.setting("dbname").isEmpty()) {
            collector.refuse("the address names no database, such as shop in mysql://job@db1/shop");
        }
        DatabaseUrl complete = chooseTransport(address.withSettings(collector.settings()), address);
        MySqlLoginPathFile.compare(MySqlLoginPathFile.locate(login), mySqlGroups, address, complete, collector);
        warnOfUncheckedCertificate(complete);
        return complete.withReplicaLogin(
                DatabaseUrl.ALL_REPLICAS,
                readReplicaLogin(selectGroups(readByMariaDb, Set.of(REPLICA_GROUP)), complete));
    }

    /** @param homeVariables the variables that name a directory with a {@code my.cnf}, of which the first counts */
    private List<Option> readOptionFiles(String... homeVariables) {
        Path defaultsFile = login.defaultsFile();
        if (defaultsFile != null) {
            if (!TextFiles.isReadable(defaultsFile)) {
                throw new IllegalArgumentException("--defaults-file: " + defaultsFile + " is not a readable file");
            }
            if (FilePermissions.isWorldWritable(defaultsFile)) {
                throw new IllegalArgumentException("--defaults-file: everybody can write to " + defaultsFile
                        + ", so mysql ignores it. Run chmod 600 " + defaultsFile);
            }
            return MySqlOptionFiles.read(List.of(defaultsFile), collector);
        }
        List<Path> files = new ArrayList<>(login.system().optionFiles());
        String directory = firstVariable(homeVariables);
        if (!directory.isEmpty()) {
            files.add(Path.of(directory, "my.cnf"));
        }
        files.add(login.home().resolve(".my.cnf"));
        return MySqlOptionFiles.read(files, collector);
    }

    private String firstVariable(String... names) {
        return Stream.of(names)
                .map(login::environmentVariable)
                .filter(value -> !value.isEmpty())
                .findFirst()
                .orElse("");
    }

    private Set<String> addGroupSuffix(List<String> groups, String... suffixVariables) {
        String suffix = firstVariable(suffixVariables).toLowerCase(Locale.ROOT);
        return groups.stream()
                .flatMap(group -> Stream.of(group, group + suffix))
                .collect(Collectors.toSet());
    }

    private MySqlClientOptions selectGroups(List<Option> options, Set<String> groups) {
        return new MySqlClientOptions(
                options.stream()
                        .filter(option -> groups.contains(option.group()))
                        .toList(),
                collector);
    }

    private void reportConflicts(MySqlClientOptions mysql, MySqlClientOptions mariadb, DatabaseUrl address) {
        for (Map.Entry<String, String> variable : VARIABLES) {
            Option forMariaDb = mariadb.find(variable.getValue());
            String forMySql = login.environmentVariable(variable.getKey());
            if (forMariaDb != null
                    && forMariaDb.name().matches("host|port")
                    && mysql.find(forMariaDb.name()) == null
                    && address.setting(forMariaDb.name()).isEmpty()
                    && !forMySql.isEmpty()
                    && !forMySql.equals(forMariaDb.value())) {
                collector.warn("like mariadb, freno uses " + forMariaDb.describe() + ". mysql does not read ["
                        + forMariaDb.group() + "], and would use " + variable.getKey());
            }
        }
        for (Option forMySql : mysql.all()) {
            Option forMariaDb = mariadb.find(forMySql.name());
            LoginOptions.KnownOption known =
                    LoginOptions.of(DatabaseProduct.MYSQL).find(forMySql.name(), "");
            if (forMariaDb == null
                    || known == null
                    || forMySql.value().isEmpty()
                    || forMySql.value().equals(forMariaDb.value())
                    || address.settings().containsKey(known.setting())) {
                continue;
            }
            String conflict = forMySql.name() + " differs for mysql, in [" + forMySql.group() + "] of "
                    + forMySql.file() + ", and for mariadb, in [" + forMariaDb.group() + "] of " + forMariaDb.file();
            if (SERVER_CHECKS.contains(forMySql.name()) && !forMariaDb.value().isEmpty()) {
                collector.refuse(conflict + ". Add the one that you mean to the address: ?" + forMySql.name() + "=…");
            } else if (SERVER_ADDRESS.contains(forMySql.name())) {
                collector.warn(conflict + ". freno uses that of mariadb, unless the address names one");
            }
        }
    }

    private void copyOption(Option option, SettingsCollector target) {
        if (!NOT_COPIED.contains(option.name()) && !option.value().isEmpty()) {
            boolean isPath = option.name().matches("ssl-(?!passphrase).*|.*-path");
            target.addOption(
                    option.name(), isPath ? login.expandHome(option.value()) : option.value(), option.describe());
        }
    }

    /**
     * Sets the TLS mode of the files, unless the address states a mode, which overrides them as a command line does. A
     * certificate in the address is checked even if a file has {@code skip-ssl}.
     */
    private void applyTlsMode(DatabaseUrl address, String modeOfFiles) {
        if (address.statesMySqlTlsMode()) {
            return;
        }
        String mode = TlsFiles.hasMySqlTlsSetting(address)
                ? TlsModes.stricter(DatabaseProduct.MYSQL, modeOfFiles, address.tlsSetting())
                : modeOfFiles;
        if (!mode.equals(address.withSettings(collector.settings()).tlsSetting())) {
            collector.set("sslMode", mode);
        }
    }

    private void warnOfUncheckedCertificate(DatabaseUrl complete) {
        String mode = complete.tlsSetting();
        boolean hasAuthority = TlsFiles.hasCaCertificate(complete);
        if (hasAuthority && (mode.equals(TlsModes.PREFER) || mode.equals(TlsModes.TRUST))) {
            collector.warn("the server's certificate is not checked, although an authority is named. To check it, use"
                    + " ssl-mode=VERIFY_CA or VERIFY_IDENTITY");
        } else if (!hasAuthority && mode.equals(TlsModes.VERIFY_CA)) {
            collector.warn("ssl-mode=VERIFY_CA without ssl-ca accepts a certificate for any host from any public"
                    + " authority, and mysql refuses that. Name your authority with ssl-ca");
        }
        String socket = complete.setting("socket");
        if (!socket.isEmpty() && Files.exists(Path.of(socket)) && !mode.matches("disable|prefer")) {
            collector.warn("on the socket " + socket + ", freno neither requires TLS nor checks the server's"
                    + " certificate. To connect by TCP, write the host 127.0.0.1");
        }
    }

    private Map<String, String> readReplicaLogin(MySqlClientOptions group, DatabaseUrl primary) {
        SettingsCollector ofReplicas = new SettingsCollector(DatabaseProduct.MYSQL);
        group.all().forEach(option -> copyOption(option, ofReplicas));
        ofReplicas.refusals().forEach(collector::refuse);
        Map<String, String> settings = new HashMap<>(ofReplicas.settings());
        settings.keySet().removeAll(Set.of("host", "port", "socket", "protocol", "dbname"));
        String mode = group.tlsModeOfGroups();
        if (group.statesTlsMode()) {
            settings.put("sslMode", mode);
        } else if (!mode.equals(TlsModes.PREFER) || settings.containsKey("mysqlcert")) {
            settings.put("sslMode", TlsModes.stricter(DatabaseProduct.MYSQL, mode, primary.tlsSetting()));
        }
        TlsModes.requireValid(DatabaseProduct.MYSQL, mode);
        return settings;
    }

    /**
     * Chooses between Unix socket and TCP. As in {@code mysql}, the host {@code localhost} or no host means the socket.
     */
    private DatabaseUrl chooseTransport(DatabaseUrl complete, DatabaseUrl address) {
        String protocol = complete.setting("protocol").toLowerCase(Locale.ROOT);
        if (!protocol.matches("|tcp|socket")) {
            collector.refuse("freno has no protocol '" + protocol + "': use tcp or socket");
        }
        if (!address.setting("socket").isEmpty()) {
            // A Unix socket in the URL takes precedence over a host from an option file such as ~/.my.cnf.
            return complete.withSetting("host", "localhost");
        }
        if (!complete.setting("host").matches("(?i)|localhost") || protocol.equals("tcp")) {
            return complete.withSetting("socket", "").withTransport(Transport.TCP);
        }
        DatabaseUrl local = !complete.setting("socket").isEmpty()
                ? complete
                : complete.withSetting(
                        "socket",
                        FilePermissions.findDefaultSocket(login.system().mySqlSockets(), login.systemUser(), collector)
                                .toString());
        if (protocol.equals("socket") || address.transport() == Transport.SOCKET) {
            return local.withTransport(Transport.SOCKET);
        }
        return local.withTransport(
                address.setting("port").isEmpty() ? Transport.SOCKET_THEN_TCP : Transport.TCP_THEN_SOCKET);
    }
}
