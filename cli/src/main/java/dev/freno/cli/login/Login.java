package dev.freno.cli.login;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Finds what an address lacks where the database's own programs look for it: in {@code PGHOST} and the other variables
 * of libpq, its files for services and passwords, in {@code ~/.my.cnf} and MySQL's variables. So no password is in the
 * list of processes.
 *
 * @param environment of this process
 */
public record Login(Map<String, String> environment, Path home, String systemUser) {
    /** Options for which libpq has a variable, such as {@code PGHOST}: those that decide what a session is like. */
    private static final List<String> OPTIONS_OF_POSTGRESQL = List.of("""
            host hostaddr port database user password passfile options appname sslmode requiressl sslnegotiation sslcert
            sslkey sslrootcert sslcrl sslcrldir requirepeer requireauth channelbinding gssencmode krbsrvname
            connect_timeout targetsessionattrs""".split("\\s+"));

    /** They set what PostgreSQL calls by these names. */
    private static final Map<String, String> SETTINGS_OF_POSTGRESQL =
            variables("PGTZ TimeZone\nPGDATESTYLE DateStyle\nPGGEQO geqo");

    private static final Map<String, String> VARIABLES_OF_MYSQL =
            variables("MYSQL_HOST host\nMYSQL_TCP_PORT port\nMYSQL_PWD password");

    /** The parts of an option file that {@code mariadb} reads, and {@code mysql} among them. */
    private static final Set<String> GROUPS =
            Set.of("client", "mysql", "client-server", "client-mariadb", "mariadb-client");

    /** What else is in them is about the program itself. */
    private static final Pattern OPTIONS_OF_MYSQL = Pattern.compile(
            "host|port|user|password|database|init-command|ssl(-mode|-ca|-cert|-key|-crl|-verify-server-cert)?");

    private static final Set<String> OFF = Set.of("0", "off", "false");

    /**
     * A line of a file of passwords: host, port, database, user and password. A backslash is before a colon that is
     * part of a name.
     */
    private static final Pattern PASSWORD =
            Pattern.compile(String.join(":", Collections.nCopies(5, "((?:\\\\.|[^:])*+)")) + ".*");

    /** What is before a comment. In quotes, a {@code #} begins none, and a backslash protects the next letter. */
    private static final Pattern WITHOUT_COMMENT =
            Pattern.compile("(?:\"(?:\\\\.|[^\"])*+(?:\"|$)|'(?:\\\\.|[^'])*+(?:'|$)|[^#'\"])*+");

    private static final Pattern ESCAPE = Pattern.compile("\\\\([btnrs\\\\\"'])");

    private static Map<String, String> variables(String lines) {
        Map<String, String> variables = new LinkedHashMap<>();
        lines.lines().map(line -> line.split(" ")).forEach(words -> variables.put(words[0], words[1]));
        return variables;
    }

    /**
     * The address with all that is known.
     *
     * @throws IllegalArgumentException naming the setting that freno cannot honour
     */
    public DatabaseUrl complete(DatabaseUrl url) {
        DatabaseUrl complete = url.kind() == DatabaseUrl.Kind.POSTGRESQL ? ofPostgreSql(url) : ofMySql(url);
        complete.servers();
        return complete;
    }

    private DatabaseUrl ofPostgreSql(DatabaseUrl url) {
        Map<String, String> settings = new HashMap<>(url.settings());
        String service = settings.getOrDefault("service", environment.getOrDefault("PGSERVICE", ""));
        if (!service.isEmpty()) {
            Path file = file("PGSERVICEFILE", ".pg_service.conf");
            Map<String, String> its = section(file, service);
            if (its.isEmpty()) {
                throw new IllegalArgumentException("there is no service '" + service + "' in " + file);
            }
            its.forEach(
                    (option, value) -> DriverOptions.put(settings, url.kind(), option, value, option + " in " + file));
        }
        OPTIONS_OF_POSTGRESQL.forEach(
                option -> addVariable(settings, url.kind(), "PG" + option.toUpperCase(Locale.ROOT), option));
        // libpq sends these after the options, so they count more.
        SETTINGS_OF_POSTGRESQL.forEach((variable, setting) -> {
            String value = environment.getOrDefault(variable, "");
            if (!value.isEmpty()) {
                settings.merge(
                        "options",
                        "-c " + setting + "=" + value.replaceAll("([\\\\\\s])", "\\\\$1"),
                        (one, other) -> one + " " + other);
            }
        });
        DatabaseUrl known = new DatabaseUrl(url.kind(), settings).or("user", systemUser);
        known = known.or("dbname", known.user())
                .or("sslrootcert", usual("root.crt"))
                .or("sslcert", usual("postgresql.crt"))
                .or("sslkey", usual("postgresql.key"));
        if (known.setting("sslmode").equals("require")
                && !known.setting("sslrootcert").isEmpty()) {
            known = known.with("sslmode", "verify-ca"); // as libpq does
        }
        return known.or("password", passwordFile(known));
    }

    /** A file for TLS, if it is where libpq looks for it. */
    private String usual(String name) {
        Path file = home.resolve(".postgresql").resolve(name);
        return Files.exists(file) ? file.toString() : "";
    }

    private void addVariable(Map<String, String> settings, DatabaseUrl.Kind kind, String variable, String option) {
        String value = environment.getOrDefault(variable, "");
        if (!value.isEmpty()) {
            DriverOptions.put(settings, kind, option, value, variable);
        }
    }

    private Path file(String variable, String usual) {
        String file = environment.getOrDefault(variable, "");
        return file.isEmpty() ? home.resolve(usual) : Path.of(file);
    }

    private static List<String> lines(Path file) {
        try {
            return Files.exists(file) ? Files.readAllLines(file) : List.of();
        } catch (IOException unreadable) {
            throw new UncheckedIOException(unreadable);
        }
    }

    /** Of the file of services. */
    private static Map<String, String> section(Path file, String name) {
        Map<String, String> options = new LinkedHashMap<>();
        String section = "";
        for (String line : lines(file)) {
            String text = line.strip();
            if (text.startsWith("[")) {
                section = text;
            } else if (section.equals("[" + name + "]") && !text.startsWith("#") && text.contains("=")) {
                String[] option = text.split("=", 2);
                options.putIfAbsent(option[0], option[1]);
            }
        }
        return options;
    }

    /** A {@code *} in the file fits any. */
    private String passwordFile(DatabaseUrl url) {
        List<String> wanted =
                List.of(url.server().host(), Integer.toString(url.server().port()), url.database(), url.user());
        String named = url.setting("passfile");
        for (String line : lines(named.isEmpty() ? home.resolve(".pgpass") : Path.of(named))) {
            Matcher fields = PASSWORD.matcher(line);
            boolean fits = fields.matches() && !line.startsWith("#");
            for (int i = 0; fits && i < wanted.size(); i++) {
                String field = withoutBackslashes(fields.group(i + 1));
                fits = field.equals("*") || field.equals(wanted.get(i));
            }
            if (fits) {
                return withoutBackslashes(fields.group(wanted.size() + 1));
            }
        }
        return "";
    }

    private static String withoutBackslashes(String field) {
        return field.replaceAll("\\\\(.)", "$1");
    }

    private DatabaseUrl ofMySql(DatabaseUrl url) {
        Map<String, String> settings = new HashMap<>(url.settings());
        Path file = home.resolve(".my.cnf");
        Map<String, String> options = optionFile(file);
        if (options.containsKey("socket") && !settings.containsKey("host") && !options.containsKey("host")) {
            throw new IllegalArgumentException("freno connects over TCP, and not over the socket in " + file
                    + ": write localhost into the address");
        }
        options.forEach((option, value) -> {
            if (OPTIONS_OF_MYSQL.matcher(option).matches() && !OFF.contains(value.toLowerCase(Locale.ROOT))) {
                DriverOptions.put(settings, url.kind(), option, value, option + " in " + file);
            }
        });
        VARIABLES_OF_MYSQL.forEach((variable, option) -> addVariable(settings, url.kind(), variable, option));
        DatabaseUrl known = new DatabaseUrl(url.kind(), settings).or("user", systemUser);
        if (known.database().isEmpty()) {
            throw new IllegalArgumentException("the address names no database, such as shop in mysql://job@db1/shop");
        }
        return known;
    }

    /** The last of two equal options counts. */
    private static Map<String, String> optionFile(Path file) {
        Map<String, String> options = new LinkedHashMap<>();
        boolean isForClients = false;
        for (String line : lines(file)) {
            Matcher bare = WITHOUT_COMMENT.matcher(line);
            String text = bare.lookingAt() ? bare.group().strip() : "";
            if (text.startsWith("[")) {
                isForClients = GROUPS.contains(text.replaceAll("^\\[\\s*|\\s*].*$", ""));
            } else if (text.startsWith("!include")) {
                throw new IllegalArgumentException("freno does not follow " + text + " in " + file);
            } else if (isForClients && !text.isEmpty() && !text.startsWith(";")) {
                String[] option = (text + (text.contains("=") ? "" : "=")).split("=", 2);
                options.put(option[0].strip().replace('_', '-').replaceFirst("^loose-", ""), value(option[1].strip()));
            }
        }
        return options;
    }

    private static String value(String text) {
        String bare = text.replaceFirst("^([\"'])(.*)\\1$", "$2");
        return ESCAPE.matcher(bare)
                .replaceAll(escape -> Matcher.quoteReplacement(
                        switch (escape.group(1)) {
                            case "b" -> "\b";
                            case "t" -> "\t";
                            case "n" -> "\n";
                            case "r" -> "\r";
                            case "s" -> " ";
                            default -> escape.group(1);
                        }));
    }
}
