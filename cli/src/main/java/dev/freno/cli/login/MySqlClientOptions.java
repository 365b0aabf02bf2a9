package dev.freno.cli.login;

import dev.freno.cli.login.DatabaseUrl.DatabaseProduct;
import dev.freno.cli.login.LoginOptions.KnownOption;
import dev.freno.cli.login.MySqlOptionFiles.Option;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The options that one client, {@code mysql} or {@code mariadb}, takes from its groups of the option files. If an
 * option occurs twice, the last value counts.
 */
final class MySqlClientOptions {
    static final String SSL = "ssl";
    static final String SSL_MODE = "ssl-mode";
    static final String VERIFY = "ssl-verify-server-cert";

    /** The options that turn TLS on again in {@code mariadb} if they come after {@code skip-ssl}. */
    private static final Set<String> IMPLYING_TLS =
            Set.of("ssl-ca", "ssl-capath", "ssl-cert", "ssl-key", "ssl-crl", "ssl-crlpath");

    private static final Set<String> SWITCHES = Set.of(SSL, VERIFY, "get-server-public-key", LoginOptions.CLEAR_TEXT);

    /** Matches the names of options that protect a login, which freno refuses even with the prefix {@code loose-}. */
    private static final String PROTECTING_NAME = "(ssl|tls|server-public|password|dns-srv|network-name).*";

    private static final List<String> NAMES = LoginOptions.of(DatabaseProduct.MYSQL).all().stream()
            .filter(KnownOption::isOfClient)
            .map(option -> option.name().replaceFirst("=.*", ""))
            .toList();

    private final Map<String, Option> lastByName = new LinkedHashMap<>();

    /** Resolves the prefixes and abbreviations of the options, and reports those that freno cannot honour. */
    MySqlClientOptions(List<Option> options, SettingsCollector collector) {
        Map<String, Option> unknown = new LinkedHashMap<>();
        for (Option written : options) {
            Option option = resolveName(written);
            (NAMES.contains(option.name()) ? lastByName : unknown).put(option.name(), option);
            if (SWITCHES.contains(option.name()) && !option.value().matches("true|false")) {
                collector.refuse(option.describe() + " must be ON or OFF");
            }
            if (IMPLYING_TLS.contains(option.name()) && !option.value().isEmpty() && skipsTls()) {
                lastByName.put(SSL, option.with(SSL, "true"));
            }
        }
        if (skipsTls() && value(VERIFY).equals("true")) {
            collector.warn("skip-ssl contradicts " + VERIFY + ", so freno uses TLS and checks the certificate");
        }
        unknown.values().forEach(option -> reportUnknown(option, collector));
    }

    /** Expands {@code skip-ssl} to {@code ssl=false}, and {@code pass} to {@code password}, as the clients do. */
    private static Option resolveName(Option option) {
        String name = expandAbbreviation(option.name());
        boolean isNegated = false;
        if (!NAMES.contains(name) && name.matches("(skip|disable|enable)-.+")) {
            isNegated = !name.startsWith("enable-");
            name = expandAbbreviation(name.substring(name.indexOf('-') + 1));
        }
        if (!SWITCHES.contains(name)) {
            return option.with(name.equals("password1") ? "password" : name, isNegated ? "" : option.value());
        }
        String state = SettingsCollector.parseSwitch(option.value());
        return option.with(name, isNegated && state.matches("true|false") ? "" + state.equals("false") : state);
    }

    /** Returns the only option that begins with this text, or else the text itself. */
    private static String expandAbbreviation(String name) {
        List<String> candidates = NAMES.stream()
                .filter(full -> full.startsWith(name) && !full.equals("password1"))
                .toList();
        return candidates.size() == 1 ? candidates.getFirst() : name;
    }

    private static void reportUnknown(Option option, SettingsCollector collector) {
        if (option.name().matches("ssl-cipher|tls-ciphersuites")
                && option.value().isEmpty()) {
            return;
        }
        if (option.name().matches(PROTECTING_NAME)) {
            collector.refuseOption(option.describe());
        } else if (option.isLoose() || option.name().equals("bind-address")) {
            collector.warn("freno ignores " + option.describe());
        } else {
            collector.refuse("freno cannot do what " + option.describe() + " asks for. If the job does not need it,"
                    + " leave it out, or write loose-" + option.name());
        }
    }

    Collection<Option> all() {
        return lastByName.values();
    }

    @Nullable Option find(String name) {
        return lastByName.get(name);
    }

    /** Returns an option's value; empty if the option is missing. */
    String value(String name) {
        Option option = lastByName.get(name);
        return option == null ? "" : option.value();
    }

    boolean skipsTls() {
        return value(SSL).equals("false");
    }

    private boolean hasAuthority() {
        return !value("ssl-ca").isEmpty() || !value("ssl-capath").isEmpty();
    }

    private boolean hasMariaDbTlsSwitch() {
        return lastByName.containsKey(SSL) || lastByName.containsKey(VERIFY);
    }

    /** Whether the options state a TLS mode, and do not only imply one by naming a certificate. */
    boolean statesTlsMode() {
        return lastByName.containsKey(SSL_MODE) || skipsTls();
    }

    private String tlsModeOfMySql() {
        if (lastByName.containsKey(SSL_MODE)) {
            return TlsModes.ofMySqlOption(value(SSL_MODE));
        }
        return hasAuthority() ? TlsModes.VERIFY_CA : TlsModes.PREFER;
    }

    private String tlsModeOfMariaDb() {
        if (value(VERIFY).equals("true")) {
            return TlsModes.VERIFY_FULL;
        }
        if (skipsTls()) {
            return TlsModes.DISABLE;
        }
        if (hasAuthority()) {
            return TlsModes.VERIFY_CA;
        }
        return value(SSL).equals("true") ? TlsModes.TRUST : TlsModes.PREFER;
    }

    /**
     * Returns the TLS mode for {@code mariadb}'s groups, or for a group that only freno reads. {@code mariadb} stops at
     * {@code ssl-mode} without {@code loose-}, so such a group is written for {@code mysql}, and gets that mode.
     */
    String tlsModeOfGroups() {
        Option mode = find(SSL_MODE);
        if (mode == null) {
            return tlsModeOfMariaDb();
        }
        return mode.isLoose() || hasMariaDbTlsSwitch()
                ? TlsModes.stricter(DatabaseProduct.MYSQL, tlsModeOfMySql(), tlsModeOfMariaDb())
                : tlsModeOfMySql();
    }

    /**
     * Returns the stricter of the TLS modes that the two clients would use. {@code mysql} 8.4 ignores {@code skip-ssl}:
     * it still encrypts if the server offers TLS, and still checks {@code ssl-ca}.
     */
    static String chooseTlsMode(MySqlClientOptions mysql, MySqlClientOptions mariadb) {
        return TlsModes.stricter(DatabaseProduct.MYSQL, mysql.tlsModeOfMySql(), mariadb.tlsModeOfGroups());
    }
}
