package dev.freno.cli.login;

import dev.freno.cli.login.DatabaseUrl.DatabaseProduct;
import dev.freno.cli.login.LoginOptions.KnownOption;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;

/**
 * Collects the settings of a login from its sources, in the order of their precedence: the first source that has an
 * option wins. Every option from an address, a variable or a file passes through {@link #addOption}, which honours it,
 * recognises it as harmless, or records a refusal that names it. Not thread-safe.
 */
final class SettingsCollector {
    /** The settings whose value is a switch, which MySQL's clients write as 1, ON or TRUE, or without a value. */
    private static final Set<String> SWITCHES = Set.of(
            "allowPublicKeyRetrieval", LoginOptions.CLEAR_TEXT, "ssl-verify-server-cert", "fallbackToSystemTrustStore");

    /** The values that a setting may have, as regular expressions. The drivers would ignore some wrong values. */
    private static final Map<String, String> VALID_VALUES = Map.of(
            "connectTimeout", "\\d{1,9}",
            "loginTimeout", "\\d{1,6}",
            "socketTimeout", "\\d{1,10}",
            "channelBinding", "disable|prefer|require",
            "sslNegotiation", "postgres|direct",
            "sslsni", "0|1",
            "ssl_min_protocol_version", "(?i)(TLSv1(\\.[123])?)?",
            "ssl_max_protocol_version", "(?i)(TLSv1(\\.[123])?)?",
            "ssl", "true|false|on");

    private final DatabaseProduct kind;
    private final Map<String, String> settings = new HashMap<>();
    private final Map<String, String> sources = new HashMap<>();
    private final List<String> warnings = new ArrayList<>();
    private final List<String> refusals = new ArrayList<>();

    SettingsCollector(DatabaseProduct kind) {
        this.kind = kind;
    }

    /** Starts with the settings of an address, which take precedence over all others. */
    SettingsCollector(DatabaseUrl address) {
        this(address.kind());
        settings.putAll(address.settings());
        address.settings().keySet().forEach(setting -> sources.put(setting, "the address"));
    }

    /**
     * Translates a connection option, and adds it unless the setting has a value already.
     *
     * @param name the option's name in {@code psql}, {@code mysql}, or the driver of any language
     * @param source the option and its place, for messages: "PGSSLMODE", or "ssl-ca in /root/.my.cnf"
     */
    void addOption(String name, String value, String source) {
        KnownOption option = LoginOptions.of(kind).find(name, value);
        if (option == null) {
            refuseOption(source);
        } else if (option.use() != LoginOptions.Use.HARMLESS && !settings.containsKey(option.setting())) {
            String translated = translate(name, option.setting(), value);
            String valid = SWITCHES.contains(option.setting()) ? "true|false" : VALID_VALUES.get(option.setting());
            if (valid != null && !translated.matches(valid)) {
                refuse(source + " has a value that freno does not understand");
                return;
            }
            settings.put(option.setting(), translated);
            sources.put(option.setting(), source);
        }
    }

    private String translate(String name, String setting, String value) {
        if (SWITCHES.contains(setting)) {
            return parseSwitch(value);
        }
        boolean isMySql = kind == DatabaseProduct.MYSQL;
        String lowerCase = value.toLowerCase(Locale.ROOT);
        return switch (LoginOptions.normalize(name)) {
            case "schema" -> '"' + value.replace("\"", "\"\"") + '"';
            case "requiressl" -> value.startsWith("1") ? "require" : TlsModes.PREFER;
            case "sslmode" -> isMySql ? TlsModes.ofMySqlOption(value) : TlsModes.ofPostgresOption(value);
            // In JDBC URLs, "true" asks for verification. "1" and no value only turn TLS on, as mariadb --ssl does.
            case "ssl", "usessl" ->
                !isMySql
                        ? TlsModes.ofPostgresOption(value.isEmpty() ? "true" : value)
                        : lowerCase.matches("|1|on") ? "on" : parseSwitch(value);
            // connect_timeout is in seconds everywhere, but MariaDB's connectTimeout is in milliseconds.
            case "connecttimeout" -> isMySql && name.matches(".*[-_].*") ? value + "000" : value;
            default -> value;
        };
    }

    /** Returns "true" or "false" for the value of a switch, and any other value as it is. */
    static String parseSwitch(String value) {
        return switch (value.toLowerCase(Locale.ROOT)) {
            case "", "1", "on", "true" -> "true";
            case "0", "off", "false" -> "false";
            default -> value;
        };
    }

    /** Returns a setting; empty if no source has it. */
    String setting(String name) {
        return settings.getOrDefault(name, "");
    }

    boolean hasSetting(String name) {
        return settings.containsKey(name);
    }

    /** Replaces a setting with a value that freno has derived. */
    void set(String name, String value) {
        settings.put(name, value);
    }

    /** Sets a default for a setting that is missing or empty. */
    void setDefault(String name, String value) {
        if (setting(name).isEmpty() && !value.isEmpty()) {
            settings.put(name, value);
        }
    }

    /** Returns the option and the place from which a setting came; the setting's name if it is a default. */
    String describeSource(String name) {
        String source = sources.getOrDefault(name, name);
        return source.equals("the address") ? LoginOptions.of(kind).clientName(name) + " in the address" : source;
    }

    void refuseOption(String source) {
        refuse("freno cannot do what " + source + " asks for. If the job does not need it, leave it out");
    }

    /**
     * Records why freno must not log in with these settings. If an error leaves it open which server is meant, callers
     * throw instead, so that a bare database name cannot fall through to the other kind of server.
     */
    void refuse(String message) {
        refusals.add(message);
    }

    /** Records a way in which freno is more lenient than the database's own client. */
    void warn(String message) {
        if (!warnings.contains(message)) {
            warnings.add(message);
        }
    }

    Map<String, String> settings() {
        return Map.copyOf(settings);
    }

    List<String> warnings() {
        return List.copyOf(warnings);
    }

    List<String> refusals() {
        return List.copyOf(refusals);
    }

    /** @throws IllegalArgumentException with the first refusal, if there is one */
    void requireNoRefusal() {
        if (!refusals.isEmpty()) {
            throw new IllegalArgumentException(refusals.getFirst());
        }
    }
}
