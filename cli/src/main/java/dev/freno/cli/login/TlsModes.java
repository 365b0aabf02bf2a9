package dev.freno.cli.login;

import dev.freno.cli.login.DatabaseUrl.DatabaseProduct;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** The values of the settings {@code sslmode} of PostgreSQL and {@code sslMode} of MySQL, in the drivers' spelling. */
final class TlsModes {
    static final String DISABLE = "disable";

    /** Encrypts if the server offers TLS: MySQL's {@code PREFERRED}, and libpq's {@code prefer}. */
    static final String PREFER = "prefer";

    /** MariaDB's driver's name for the mode that always encrypts, and accepts any certificate. */
    static final String TRUST = "trust";

    static final String VERIFY_CA = "verify-ca";
    static final String VERIFY_FULL = "verify-full";

    private static final List<String> OF_MYSQL = List.of(DISABLE, PREFER, TRUST, VERIFY_CA, VERIFY_FULL);
    private static final List<String> OF_POSTGRESQL =
            List.of(DISABLE, "allow", PREFER, "require", VERIFY_CA, VERIFY_FULL);

    private static final Map<String, String> MYSQL_SPELLINGS = Map.ofEntries(
            Map.entry("disabled", DISABLE),
            Map.entry("false", DISABLE),
            Map.entry("0", DISABLE),
            Map.entry("allow", PREFER),
            Map.entry("preferred", PREFER),
            Map.entry("required", TRUST),
            Map.entry("require", TRUST),
            Map.entry("1", TRUST),
            Map.entry("verify-identity", VERIFY_FULL),
            Map.entry("true", VERIFY_FULL));

    private TlsModes() {}

    /** Translates a mode of {@code mysql} or a driver, such as {@code VERIFY_CA}. An unknown mode stays unknown. */
    static String ofMySqlOption(String value) {
        String mode = value.isEmpty() ? "''" : normalize(value);
        return MYSQL_SPELLINGS.getOrDefault(mode, mode);
    }

    /** Translates a mode of libpq, or the value of the JDBC option {@code ssl}. An unknown mode stays unknown. */
    static String ofPostgresOption(String value) {
        return switch (normalize(value)) {
            case "" -> "''";
            case "true" -> VERIFY_FULL;
            case "false" -> PREFER;
            default -> normalize(value);
        };
    }

    private static String normalize(String mode) {
        return mode.toLowerCase(Locale.ROOT).replace('_', '-');
    }

    /** Returns the mode that protects more. An unknown mode wins, so that it is reported and not dropped. */
    static String stricter(DatabaseProduct kind, String first, String second) {
        List<String> modes = weakestFirst(kind);
        return !modes.contains(first) || (modes.contains(second) && modes.indexOf(first) >= modes.indexOf(second))
                ? first
                : second;
    }

    private static List<String> weakestFirst(DatabaseProduct kind) {
        return kind == DatabaseProduct.MYSQL ? OF_MYSQL : OF_POSTGRESQL;
    }

    /** @throws IllegalArgumentException listing the valid modes */
    static void requireValid(DatabaseProduct kind, String mode) {
        if (!weakestFirst(kind).contains(mode)) {
            throw new IllegalArgumentException("'" + mode.replace("''", "") + "' is no TLS mode. Use "
                    + (kind == DatabaseProduct.MYSQL
                            ? "DISABLED, PREFERRED, REQUIRED, VERIFY_CA or VERIFY_IDENTITY"
                            : "disable, allow, prefer, require, verify-ca or verify-full"));
        }
    }
}
