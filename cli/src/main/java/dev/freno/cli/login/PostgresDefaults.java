package dev.freno.cli.login;

import dev.freno.cli.login.DatabaseUrl.Transport;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * Completes a PostgreSQL address as libpq does: from {@code pg_service.conf}, variables such as {@code PGHOST}, and the
 * files in the home directory.
 */
final class PostgresDefaults {
    /**
     * The variables of libpq 18 that set a connection option. Without the prefix {@code PG}, each is the option's name.
     * {@code PGREQUIRESSL} comes after {@code PGSSLMODE}, which takes precedence.
     */
    static final List<String> VARIABLES = List.of("""
            PGHOST PGHOSTADDR PGPORT PGDATABASE PGUSER PGPASSWORD PGPASSFILE PGOPTIONS PGAPPNAME PGCONNECT_TIMEOUT
            PGCLIENTENCODING PGSSLMODE PGREQUIRESSL PGSSLNEGOTIATION PGSSLCOMPRESSION PGSSLCERT PGSSLKEY PGSSLCERTMODE
            PGSSLROOTCERT PGSSLCRL PGSSLCRLDIR PGSSLSNI PGSSLMINPROTOCOLVERSION PGSSLMAXPROTOCOLVERSION PGREQUIREPEER
            PGREQUIREAUTH PGCHANNELBINDING PGMINPROTOCOLVERSION PGMAXPROTOCOLVERSION PGGSSENCMODE PGKRBSRVNAME PGGSSLIB
            PGGSSDELEGATION PGTARGETSESSIONATTRS PGLOADBALANCEHOSTS""".split("\\s+"));

    /** The variables whose value is one of a few words, for which {@code psql} rejects an empty value. */
    private static final Set<String> VARIABLES_WITH_KEYWORDS = Set.of(
            "PGSSLMODE",
            "PGSSLNEGOTIATION",
            "PGSSLCERTMODE",
            "PGCHANNELBINDING",
            "PGGSSENCMODE",
            "PGTARGETSESSIONATTRS");

    /** The environment variables that set a session parameter, such as {@code PGTZ} for {@code TimeZone}. */
    private static final List<Map.Entry<String, String>> SESSION_VARIABLES =
            List.of(Map.entry("PGTZ", "TimeZone"), Map.entry("PGDATESTYLE", "DateStyle"), Map.entry("PGGEQO", "geqo"));

    /** The methods of {@code require_auth} that the JDBC driver has. libpq also has {@code oauth}. */
    private static final List<String> AUTHENTICATION_METHODS =
            List.of("none", "password", "md5", "gss", "sspi", "scram-sha-256");

    private final LoginResolver login;
    private final SettingsCollector collector;

    PostgresDefaults(LoginResolver login, SettingsCollector collector) {
        this.login = login;
        this.collector = collector;
    }

    /** Fills in the settings that an address lacks: from the service file, then from variables, then the defaults. */
    DatabaseUrl applyTo(DatabaseUrl address) {
        String service =
                collector.hasSetting("service") ? collector.setting("service") : login.environmentVariable("PGSERVICE");
        if (!service.isEmpty()) {
            PostgresServiceFile.addService(service, login, collector);
        }
        addVariables();
        collector.setDefault("user", login.systemUser());
        collector.setDefault("dbname", collector.setting("user"));
        collector.setDefault("host", collector.setting("hostaddr"));
        checkHostLists();
        addPasswordFile();
        addTlsFiles();
        checkTlsMode();
        translateRequireAuth();
        if (!collector.setting("host").isEmpty()) {
            // A host that is a directory, such as /tmp, becomes a Unix socket in splitIntoSingleHostUrls().
            return address.withSettings(collector.settings()).withTransport(Transport.TCP);
        }
        int port = address.withSettings(collector.settings()).server().port();
        List<Path> sockets = login.system().postgresSocketDirectories().stream()
                .map(directory -> DatabaseUrl.postgresSocket(directory.toString(), port))
                .toList();
        collector.set(
                "socket",
                FilePermissions.findDefaultSocket(sockets, login.systemUser(), collector)
                        .toString());
        return address.withSettings(collector.settings())
                .withTransport(address.transport() == Transport.SOCKET ? Transport.SOCKET : Transport.SOCKET_THEN_TCP);
    }

    private void addVariables() {
        for (String variable : VARIABLES) {
            login.addOptionFromEnvironment(collector, variable, variable.substring("PG".length()));
        }
        for (String variable : new TreeSet<>(login.environment().keySet())) {
            boolean isEmpty = login.environmentVariable(variable).isEmpty();
            if (isEmpty && VARIABLES_WITH_KEYWORDS.contains(variable)) {
                collector.warn(variable + " is empty. psql rejects that, and freno treats the variable as not set");
            } else if (!VARIABLES.contains(variable) && variable.matches("PG_?(SSL|TLS|GSS|REQUIRE|CHANNEL).*")) {
                collector.warn(variable + " has no effect: neither psql nor freno has such a variable");
            }
        }
        // These come last in "options", so that they override the same parameter in PGOPTIONS, as in libpq.
        for (Map.Entry<String, String> variable : SESSION_VARIABLES) {
            String value = login.environmentVariable(variable.getKey());
            if (!value.isEmpty()) {
                String earlier = collector.setting("options");
                collector.set(
                        "options",
                        earlier + (earlier.isEmpty() ? "" : " ") + "-c " + variable.getValue() + "="
                                + value.replaceAll("([\\\\\\s])", "\\\\$1"));
            }
        }
    }

    /** Like libpq, refuses to guess which port or {@code hostaddr} belongs to which host. */
    private void checkHostLists() {
        int hosts = collector.setting("host").split(",", -1).length;
        for (String name : List.of("port", "hostaddr")) {
            int values = collector.setting(name).split(",", -1).length;
            boolean isForAllHosts =
                    name.equals("port") ? values == 1 : collector.setting(name).isEmpty();
            if (values != hosts && !isForAllHosts) {
                collector.refuse(collector.describeSource(name) + " has " + values
                        + " values, but the number of hosts is " + hosts);
            }
        }
    }

    private void addPasswordFile() {
        if (!collector.setting("password").isEmpty()) {
            collector.set("passfile", "");
            return;
        }
        collector.setDefault("passfile", login.home().resolve(".pgpass").toString());
        Path file = Path.of(collector.setting("passfile"));
        if (FilePermissions.isOpenToOthers(file)) {
            collector.warn("other users have access to " + file + ", so psql ignores it. Run chmod 600 " + file);
        }
    }

    private void addTlsFiles() {
        collector.setDefault("sslrootcert", existingTlsFile("root.crt"));
        if (collector.setting("sslcrldir").isEmpty()) {
            collector.setDefault("sslcrl", existingTlsFile("root.crl"));
        }
        collector.setDefault("sslcert", existingTlsFile("postgresql.crt"));
        collector.setDefault("sslkey", existingTlsFile("postgresql.key"));
        collector.setDefault("sslkey", existingTlsFile("postgresql.pk8"));
        Path key = Path.of(collector.setting("sslkey"));
        if (FilePermissions.isKeyOpenToOthers(key)) {
            collector.warn(
                    "other users have access to the private key " + key + ", so psql refuses it. Run chmod 600 " + key);
        }
    }

    private String existingTlsFile(String name) {
        Path file = login.home().resolve(".postgresql").resolve(name);
        return Files.exists(file) ? file.toString() : "";
    }

    private void checkTlsMode() {
        String authority = collector.setting("sslrootcert");
        if (authority.equals(TlsFiles.SYSTEM_AUTHORITIES)) {
            if (!collector.setting("sslmode").matches("|verify-full")) {
                collector.refuse("sslrootcert=system needs sslmode=verify-full");
            }
            collector.set("sslmode", TlsModes.VERIFY_FULL);
        } else if (collector.setting("sslmode").equals("require") && !authority.isEmpty()) {
            // As in libpq, sslmode=require also verifies the server's certificate if a CA file is configured.
            collector.set("sslmode", TlsModes.VERIFY_CA);
        }
        if (collector.setting("sslNegotiation").equals("direct")
                && !collector.setting("sslmode").matches("require|verify-.*")) {
            collector.refuse(
                    collector.describeSource("sslNegotiation") + " needs sslmode=require, verify-ca or verify-full");
        }
    }

    /**
     * Replaces {@code require_auth} with the list of permitted methods. The driver does not know {@code oauth}, and it
     * permits every method if a list forbids them all.
     */
    private void translateRequireAuth() {
        String value = collector.setting("requireAuth");
        if (value.isEmpty()) {
            return;
        }
        boolean isNegated = value.startsWith("!");
        List<String> named = new ArrayList<>();
        for (String entry : value.toLowerCase(Locale.ROOT).split(",", -1)) {
            String method = entry.strip().replaceFirst("^!", "");
            if (entry.strip().startsWith("!") != isNegated
                    || !(AUTHENTICATION_METHODS.contains(method) || method.equals("oauth"))) {
                collector.refuse(collector.describeSource("requireAuth") + " must list methods such as scram-sha-256,"
                        + " either all with \"!\" or all without");
                return;
            }
            named.add(method);
        }
        List<String> permitted = AUTHENTICATION_METHODS.stream()
                .filter(method -> named.contains(method) != isNegated)
                .toList();
        if (permitted.isEmpty()) {
            collector.refuse(collector.describeSource("requireAuth") + " permits no method that freno has");
        }
        collector.set("requireAuth", String.join(",", permitted));
    }
}
