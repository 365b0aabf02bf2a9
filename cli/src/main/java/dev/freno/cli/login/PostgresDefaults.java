package dev.freno.cli.login;

import dev.freno.cli.login.DatabaseUrl.DatabaseProduct;
import dev.freno.cli.login.DatabaseUrl.Transport;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Completes a PostgreSQL address as libpq does: from {@code pg_service.conf}, variables such as {@code PGHOST}, and the
 * files in the home directory.
 */
final class PostgresDefaults {
    /**
     * The libpq environment variables that set a connection option, in lower case and without the prefix {@code PG}:
     * {@code sslmode} stands for {@code PGSSLMODE}, and {@code appname} for {@code PGAPPNAME}.
     */
    private static final List<String> OPTIONS_WITH_VARIABLE = List.of("""
            host hostaddr port database user password passfile options appname sslmode requiressl sslnegotiation sslcert
            sslkey sslrootcert sslcrl sslcrldir requirepeer requireauth channelbinding gssencmode krbsrvname
            connect_timeout targetsessionattrs""".split("\\s+"));

    /** The environment variables that set a session parameter, such as {@code PGTZ} for {@code TimeZone}. */
    private static final List<Map.Entry<String, String>> SESSION_VARIABLES =
            List.of(Map.entry("PGTZ", "TimeZone"), Map.entry("PGDATESTYLE", "DateStyle"), Map.entry("PGGEQO", "geqo"));

    private final LoginResolver login;

    PostgresDefaults(LoginResolver login) {
        this.login = login;
    }

    /**
     * Fills in the settings that a PostgreSQL address lacks: first from {@code pg_service.conf}, then from environment
     * variables.
     */
    DatabaseUrl applyTo(DatabaseUrl address) {
        Map<String, String> settings = new HashMap<>(address.settings());
        addServiceFileSettings(settings, settings.getOrDefault("service", login.environmentVariable("PGSERVICE")));
        for (String option : OPTIONS_WITH_VARIABLE) {
            login.addOptionFromEnvironment(
                    settings, DatabaseProduct.POSTGRESQL, "PG" + option.toUpperCase(Locale.ROOT), option);
        }
        addSessionVariables(settings);
        DatabaseUrl url = address.withSettings(settings).withDefaultSetting("user", login.systemUser());
        url = withDefaultSocket(withTlsFiles(
                url.withDefaultSetting("dbname", url.user()).withDefaultSetting("host", url.setting("hostaddr"))));
        if (!url.password().isEmpty()) {
            return url.withSetting("passfile", "");
        }
        url = url.withDefaultSetting("passfile", login.home().resolve(".pgpass").toString());
        return url.withSetting(
                "password", url.splitIntoSingleHostUrls().getFirst().password());
    }

    private void addServiceFileSettings(Map<String, String> settings, String service) {
        if (service.isEmpty()) {
            return;
        }
        Path userFile = pathFromEnvironment("PGSERVICEFILE", login.home().resolve(".pg_service.conf"));
        Path systemFile = pathFromEnvironment("PGSYSCONFDIR", login.system().postgresSettings())
                .resolve("pg_service.conf");
        Path file = Stream.of(userFile, systemFile)
                .filter(candidate -> !readServiceDefinition(candidate, service).isEmpty())
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException(
                        "there is no service '" + service + "' in " + userFile + " or " + systemFile));
        readServiceDefinition(file, service)
                .forEach((option, value) -> DriverOptions.addOption(
                        settings, DatabaseProduct.POSTGRESQL, option, value, option + " in " + file));
    }

    private Path pathFromEnvironment(String variable, Path byDefault) {
        return login.environmentVariable(variable).isEmpty() ? byDefault : Path.of(login.environmentVariable(variable));
    }

    private static Map<String, String> readServiceDefinition(Path file, String service) {
        Map<String, String> options = new LinkedHashMap<>();
        String section = "";
        for (String line : TextFiles.readLines(file)) {
            String text = line.strip();
            if (text.startsWith("[")) {
                section = text;
            } else if (section.startsWith("[" + service + "]") && !text.startsWith("#") && text.contains("=")) {
                String[] option = text.split("=", 2);
                options.putIfAbsent(option[0].strip(), option[1]);
            }
        }
        return options;
    }

    /**
     * Appends {@code PGTZ}, {@code PGDATESTYLE} and {@code PGGEQO} to the connection's {@code options}, so that they
     * override the same parameter in {@code PGOPTIONS}, as in libpq.
     */
    private void addSessionVariables(Map<String, String> settings) {
        for (Map.Entry<String, String> variable : SESSION_VARIABLES) {
            String value = login.environmentVariable(variable.getKey());
            if (!value.isEmpty()) {
                settings.merge(
                        "options",
                        "-c " + variable.getValue() + "=" + value.replaceAll("([\\\\\\s])", "\\\\$1"),
                        (earlier, added) -> earlier + " " + added);
            }
        }
    }

    private DatabaseUrl withTlsFiles(DatabaseUrl url) {
        DatabaseUrl withFiles = url.withDefaultSetting("sslrootcert", existingTlsFile("root.crt"))
                .withDefaultSetting("sslcert", existingTlsFile("postgresql.crt"))
                .withDefaultSetting("sslkey", existingTlsFile("postgresql.key"))
                .withDefaultSetting("sslkey", existingTlsFile("postgresql.pk8"));
        String authority = withFiles.setting("sslrootcert");
        if (authority.equals(TlsFiles.SYSTEM_AUTHORITIES)) {
            if (!withFiles.setting("sslmode").matches("|verify-full")) {
                throw new IllegalArgumentException("sslrootcert=system needs sslmode=verify-full");
            }
            return withFiles.withSetting("sslmode", "verify-full");
        }
        // As in libpq, sslmode=require also verifies the server's certificate if a CA file is configured.
        return withFiles.setting("sslmode").equals("require") && !authority.isEmpty()
                ? withFiles.withSetting("sslmode", "verify-ca")
                : withFiles;
    }

    private String existingTlsFile(String name) {
        Path file = login.home().resolve(".postgresql").resolve(name);
        return Files.exists(file) ? file.toString() : "";
    }

    /** Adds the default Unix socket to an address without a host, as libpq does. */
    private DatabaseUrl withDefaultSocket(DatabaseUrl url) {
        if (!url.setting("host").isEmpty()) {
            // A host that is a directory, such as /tmp, becomes a Unix socket later, in splitByServer().
            return url.withTransport(Transport.TCP);
        }
        List<Path> sockets = login.system().postgresSocketDirectories().stream()
                .map(directory -> DatabaseUrl.postgresSocket(
                        directory.toString(), url.server().port()))
                .toList();
        Path socket = sockets.stream().filter(Files::exists).findFirst().orElse(sockets.getFirst());
        return url.withSetting("socket", socket.toString())
                .withTransport(url.transport() == Transport.SOCKET ? Transport.SOCKET : Transport.SOCKET_THEN_TCP);
    }
}
