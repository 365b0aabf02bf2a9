package dev.freno.cli.login;

import dev.freno.core.store.InstanceKey;
import dev.freno.server.config.TlsSettings;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The address of a database and the login to it, for example {@code postgresql://job@db1/shop}. {@link LoginResolver} adds the
 * settings that the user left out. Immutable.
 *
 * @param settings the connection options, under the keys that {@link LoginOptions} gives them
 * @param transport whether to connect by TCP, or to the Unix socket in the setting {@code socket}
 * @param replicaLogins the settings that differ on replicas, by {@code host:port} or {@link #ALL_REPLICAS}
 * @param origin the variables and files that have completed this address; null for an address as it was written
 */
public record DatabaseUrl(
        DatabaseProduct kind,
        Map<String, String> settings,
        Transport transport,
        Map<String, Map<String, String>> replicaLogins,
        @Nullable LoginOrigin origin) {
    static final String ALL_REPLICAS = "*";

    /** The setting that marks an address as used only for monitoring, added by {@link #forMonitoring}. */
    static final String MONITORING = "monitoring";

    private static final String SESSION_NAME = "sessionName";

    /** The setting that keeps all servers of an address such as {@code db1,db2} in the address of one of them. */
    private static final String LISTED_SERVERS = "listedServers";

    /** The setting that records {@code skip-ssl} in an option file, which {@code mariadb} obeys and {@code mysql} ignores. */
    static final String SKIP_SSL = "skipSsl";

    private static final String LOCALHOST = "localhost";

    /** The database product: MySQL or PostgreSQL. MariaDB counts as MySQL. */
    public enum DatabaseProduct {
        MYSQL("mysql", "MySQL", 3306, "MYSQL_PWD or ~/.my.cnf"),
        POSTGRESQL("postgresql", "PostgreSQL", 5432, "PGPASSWORD or ~/.pgpass");

        private final String store;
        /** The key under {@code Stores} in a configuration file: "MySQL" or "PostgreSQL". */
        public final String section;

        private final int port;
        private final String passwordPlaces;

        DatabaseProduct(String store, String section, int port, String passwordPlaces) {
            this.store = store;
            this.section = section;
            this.port = port;
            this.passwordPlaces = passwordPlaces;
        }

        /** Returns the store type in the URL of a check: "mysql" or "postgresql". */
        public String storeType() {
            return store;
        }

        /** Returns the database product's default TCP port. */
        public int defaultPort() {
            return port;
        }

        /** Names the variable and the file in which freno looks for a password, such as "PGPASSWORD or ~/.pgpass". */
        public String describePasswordSources() {
            return passwordPlaces;
        }
    }

    /**
     * Whether to connect by TCP or by Unix socket. The first login settles on either {@link #TCP} or {@link #SOCKET}.
     */
    public enum Transport {
        TCP,
        SOCKET,
        /**
         * Tries the Unix socket, then TCP. A URL without a host means the socket to psql, but TCP to many applications.
         */
        SOCKET_THEN_TCP,
        /**
         * Tries TCP, then the Unix socket, for MySQL's {@code localhost:PORT}. The socket's server must have that port.
         */
        TCP_THEN_SOCKET
    }

    public DatabaseUrl {
        settings = Map.copyOf(settings);
        replicaLogins = Map.copyOf(replicaLogins);
    }

    /**
     * Parses a URL, or libpq's {@code host=… dbname=…}.
     *
     * @throws IllegalArgumentException saying what is wrong. The message never quotes the whole text, which can contain
     *     a password
     */
    public static DatabaseUrl parse(String text) {
        return AddressParser.parse(text.strip());
    }

    /**
     * Returns the address that {@code psql NAME} or {@code mysql NAME} would use, without a fallback from socket to
     * TCP.
     */
    static DatabaseUrl forDatabaseName(DatabaseProduct kind, String database) {
        return new DatabaseUrl(kind, Map.of(), Transport.SOCKET, Map.of(), null).withDefaultSetting("dbname", database);
    }

    /** Returns a copy of this address with a default for a setting. A value that the address already has is kept. */
    DatabaseUrl withDefaultSetting(String setting, String value) {
        return value.isEmpty() || !setting(setting).isEmpty() ? this : withSetting(setting, value);
    }

    /** Returns a copy of this address in which one setting, such as {@code host}, has the given value. */
    public DatabaseUrl withSetting(String setting, String value) {
        Map<String, String> changed = new HashMap<>(settings);
        changed.put(setting, value);
        return withSettings(changed);
    }

    /**
     * Returns this address for sessions that only monitor replication. On MySQL, such a session selects no database,
     * because a monitoring account often has no privilege on it.
     */
    DatabaseUrl forMonitoring() {
        return withSetting(MONITORING, "true");
    }

    boolean isForMonitoring() {
        return !setting(MONITORING).isEmpty();
    }

    /** Returns the sessions' {@code application_name} on PostgreSQL, or their {@code program_name} on MySQL. */
    String applicationName() {
        return isForMonitoring() ? "freno" : settings.getOrDefault(SESSION_NAME, "freno change");
    }

    /** Returns the {@code application_name} of a job: the one that the user has set, or else freno's own. */
    public String effectiveApplicationName() {
        return optionsFor(LoginOptions.Use.JOB_SESSION).getOrDefault("ApplicationName", applicationName());
    }

    /** Returns this address with another {@link #applicationName}. One that the user has set still takes precedence. */
    public DatabaseUrl withSessionName(String name) {
        return withSetting(SESSION_NAME, name);
    }

    /**
     * Returns a comment with the name of {@link #withSessionName}, for the start of each statement. Empty if {@code
     * application_name} has that name. MySQL's process list shows no {@code program_name}.
     */
    public String sessionComment() {
        boolean isNameShown = kind == DatabaseProduct.POSTGRESQL
                && !optionsFor(LoginOptions.Use.JOB_SESSION).containsKey("ApplicationName");
        return isNameShown || setting(SESSION_NAME).isEmpty() ? "" : "/* " + setting(SESSION_NAME) + " */ ";
    }

    DatabaseUrl withSettings(Map<String, String> replacement) {
        return new DatabaseUrl(kind, replacement, transport, replicaLogins, origin);
    }

    DatabaseUrl withTransport(Transport replacement) {
        return new DatabaseUrl(kind, settings, replacement, replicaLogins, origin);
    }

    DatabaseUrl withReplicaLogin(String replica, Map<String, String> login) {
        if (login.isEmpty()) {
            return this;
        }
        Map<String, Map<String, String>> changed = new HashMap<>(replicaLogins);
        changed.put(replica, Map.copyOf(login));
        return new DatabaseUrl(kind, settings, transport, changed, origin);
    }

    DatabaseUrl withOrigin(LoginOrigin replacement) {
        return new DatabaseUrl(kind, settings, transport, replicaLogins, replacement);
    }

    /** Returns the ways in which freno is more lenient with this login than psql or mysql, for the user to read. */
    public List<String> warnings() {
        return origin == null
                ? List.of()
                : origin.warnings().stream()
                        .map(text -> "Warning: " + text + ".")
                        .toList();
    }

    /** Returns the reasons why freno must not log in with this address. */
    List<String> refusals() {
        return origin == null ? List.of() : origin.refusals();
    }

    /**
     * Returns this address with the account that its files have now, so that a rotated password needs no restart. A
     * password from the prompt stays, and so does the old password while a file is empty because it is being rewritten.
     */
    private DatabaseUrl withCurrentAccounts() {
        DatabaseUrl current = origin == null ? null : origin.readFilesAgain();
        if (origin == null || current == null) {
            return this;
        }
        DatabaseUrl updated = this;
        boolean isFromPrompt = !setting("password").equals(origin.settings().getOrDefault("password", ""));
        if (!isFromPrompt && !current.setting("password").isEmpty()) {
            updated = withSetting("user", current.user()).withSetting("password", current.setting("password"));
        }
        Map<String, String> ofReplicas = new HashMap<>(replicaLogins.getOrDefault(ALL_REPLICAS, Map.of()));
        ofReplicas.putAll(current.replicaLogins.getOrDefault(ALL_REPLICAS, Map.of()));
        return updated.withReplicaLogin(ALL_REPLICAS, ofReplicas);
    }

    /** Returns a setting of this database address; empty if the setting is missing. */
    String setting(String name) {
        return settings.getOrDefault(name, "");
    }

    /** Throws an {@link IllegalArgumentException} for a host, port or TLS mode that no connection could use. */
    void requireValid() {
        servers();
        tlsMode();
    }

    /** Returns the first server of this address. A server behind a Unix socket is called {@code localhost}. */
    public InstanceKey server() {
        return servers().getFirst();
    }

    /** Returns all servers of an address such as {@code db1,db2}. The job writes to the primary among them. */
    public List<InstanceKey> servers() {
        String[] hosts = setting("host").split(",", -1);
        boolean isOnePort = !setting("port").contains(",");
        List<InstanceKey> servers = new ArrayList<>();
        for (int i = 0; i < hosts.length; i++) {
            if (hosts[i].startsWith("@")) {
                throw new IllegalArgumentException("freno cannot connect to the abstract socket " + hosts[i]
                        + ": use a socket in a directory, or TCP");
            }
            String port = commaSeparatedValueAt("port", isOnePort ? 0 : i);
            if (!port.matches("\\d{0,5}")) {
                throw new IllegalArgumentException("the port of the database is not a number");
            }
            servers.add(new InstanceKey(
                    hosts[i].isEmpty() || hosts[i].startsWith("/") ? LOCALHOST : hosts[i],
                    port.matches("0*") ? kind.port : Integer.parseInt(port)));
        }
        return servers;
    }

    /** Returns one element of a comma-separated setting, such as the second host; empty if the list is shorter. */
    private String commaSeparatedValueAt(String setting, int index) {
        String[] elements = setting(setting).split(",", -1);
        return index < elements.length ? elements[index].strip() : "";
    }

    /** Splits an address with several hosts into one address per server, each with its socket. */
    List<DatabaseUrl> splitIntoSingleHostUrls() {
        List<InstanceKey> servers = servers();
        List<DatabaseUrl> addresses = new ArrayList<>();
        for (int i = 0; i < servers.size(); i++) {
            InstanceKey server = servers.get(i);
            DatabaseUrl address = withHostAndPort(server).withSetting("hostaddr", commaSeparatedValueAt("hostaddr", i));
            String host = commaSeparatedValueAt("host", i);
            if (kind == DatabaseProduct.POSTGRESQL && host.startsWith("/")) {
                address = address.withSetting(
                                "socket", postgresSocket(host, server.port()).toString())
                        .withTransport(Transport.SOCKET);
            }
            addresses.add(
                    servers.size() == 1
                            ? address
                            : address.withSetting(
                                    LISTED_SERVERS,
                                    servers.stream().map(InstanceKey::toString).collect(Collectors.joining(","))));
        }
        return addresses;
    }

    static Path postgresSocket(String directory, int port) {
        return Path.of(directory, ".s.PGSQL." + port);
    }

    private DatabaseUrl withHostAndPort(InstanceKey server) {
        return withSetting("host", server.host()).withSetting("port", Integer.toString(server.port()));
    }

    /** Returns the password in {@code .pgpass} for this address's first server; empty if there is none. */
    private String findPasswordInFile() {
        String file = setting("passfile");
        return file.isEmpty()
                ? ""
                : PgpassFile.findPassword(
                        Path.of(file), splitIntoSingleHostUrls().getFirst());
    }

    /**
     * Returns the address and login for one server, with the password that the files have now. A replica gets the
     * account for replicas, and is reached by TCP.
     */
    DatabaseUrl forServer(InstanceKey server) {
        DatabaseUrl primary = withCurrentAccounts().splitIntoSingleHostUrls().getFirst();
        return server.equals(server()) ? primary : primary.forReplica(server);
    }

    private DatabaseUrl forReplica(InstanceKey server) {
        Map<String, String> login = new HashMap<>(replicaLogins.getOrDefault(ALL_REPLICAS, Map.of()));
        login.putAll(replicaLogins.getOrDefault(server.toString(), Map.of()));
        // freno only monitors replicas. So select no database there and skip the job's init-command, for which the
        // replica's account may lack the privileges.
        DatabaseUrl replica = withHostAndPort(server)
                .forMonitoring()
                .withSetting(kind == DatabaseProduct.MYSQL ? "initSql" : "hostaddr", "")
                .withTransport(Transport.TCP);
        for (Map.Entry<String, String> setting : login.entrySet()) {
            replica = replica.withSetting(setting.getKey(), setting.getValue());
        }
        if (login.containsKey("password")) {
            return replica;
        }
        // A standby has the roles and passwords of its primary. But like psql, send a host that the address lists no
        // password from another host's line in .pgpass.
        String ownLine = replica.findPasswordInFile();
        boolean isListed = List.of(setting(LISTED_SERVERS).split(",")).contains(server.toString());
        return replica.withSetting(
                "password", !ownLine.isEmpty() ? ownLine : isListed ? setting("password") : password());
    }

    /** The Unix socket to try first; null for TCP. */
    @Nullable Path socket() {
        return transport == Transport.SOCKET || transport == Transport.SOCKET_THEN_TCP
                ? setting("socket").isEmpty() ? null : Path.of(setting("socket"))
                : null;
    }

    /**
     * Returns the TLS mode for a session with one server. If {@link #isTlsOptional} is true, a server without TLS is
     * accepted too.
     */
    TlsSettings.Mode tlsMode() {
        TlsModes.requireValid(kind, tlsSetting());
        TlsSettings.Mode mode =
                switch (tlsSetting()) {
                    case TlsModes.DISABLE -> TlsSettings.Mode.DISABLED;
                    case TlsModes.VERIFY_CA -> TlsSettings.Mode.VERIFY_CA;
                    case TlsModes.VERIFY_FULL -> TlsSettings.Mode.VERIFY_FULL;
                    default -> TlsSettings.Mode.REQUIRED;
                };
        if (socket() == null || mode == TlsSettings.Mode.DISABLED) {
            return mode;
        }
        // Verify no certificate on a Unix socket, which file permissions protect. PostgreSQL has no TLS on a socket,
        // but a MySQL account with REQUIRE SSL may need it there.
        return kind == DatabaseProduct.POSTGRESQL ? TlsSettings.Mode.DISABLED : TlsSettings.Mode.REQUIRED;
    }

    /** Whether freno falls back to an unencrypted session if the server does not offer TLS. */
    boolean isTlsOptional() {
        return tlsMode() == TlsSettings.Mode.REQUIRED
                && (socket() != null || tlsSetting().matches("allow|prefer"));
    }

    /**
     * Returns the effective TLS mode. By default, psql and mysql prefer TLS, and mysql verifies the certificate if a CA
     * is configured.
     */
    String tlsSetting() {
        String mode = setting(kind == DatabaseProduct.MYSQL ? "sslMode" : "sslmode");
        if (!mode.isEmpty() || kind == DatabaseProduct.POSTGRESQL) {
            return mode.isEmpty() ? TlsModes.PREFER : mode;
        }
        if (setting("ssl").equals("true") || setting(MySqlClientOptions.VERIFY).equals("true")) {
            return TlsModes.VERIFY_FULL;
        }
        if (setting("ssl").equals("false")) {
            return TlsModes.DISABLE;
        }
        if (TlsFiles.hasCaCertificate(this)) {
            return TlsModes.VERIFY_CA;
        }
        return setting("ssl").isEmpty() ? TlsModes.PREFER : TlsModes.TRUST;
    }

    /** Whether a MySQL address has a TLS mode that no option file can change. */
    boolean statesMySqlTlsMode() {
        return !setting("sslMode").isEmpty()
                || setting("ssl").matches("true|false")
                || setting(MySqlClientOptions.VERIFY).equals("true");
    }

    public String database() {
        return setting("dbname");
    }

    /** Returns the database user; empty if the address names none. */
    public String user() {
        return setting("user");
    }

    /** Returns the database password, which may be read from {@code .pgpass}; empty if there is none. */
    public String password() {
        return setting("password").isEmpty() ? findPasswordInFile() : setting("password");
    }

    /** Returns the settings with one use, such as those that the JDBC driver gets for every login. */
    Map<String, String> optionsFor(LoginOptions.Use use) {
        Map<String, String> options = new TreeMap<>(settings);
        options.keySet().retainAll(LoginOptions.of(kind).settingsFor(use));
        options.values().removeIf(String::isEmpty);
        return options;
    }

    /** Returns the address as a URL without the password. */
    @Override
    public String toString() {
        return kind.store + "://" + user() + "@" + server() + "/" + database();
    }
}
