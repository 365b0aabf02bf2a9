package dev.freno.server.net;

import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The version that a MySQL or MariaDB server announces in its greeting.
 *
 * @param mariaDb true for MariaDB; false for MySQL and compatible servers
 * @param number the version as one comparable number, such as 8000036 for 8.0.36; 0 if the version cannot be parsed
 */
public record ServerVersion(boolean mariaDb, int number) {
    /** The prefix that MariaDB puts before its version number, for compatibility with old replicas. */
    private static final String MARIADB_DISGUISE = "5.5.5-";

    private static final Pattern NUMBERS = Pattern.compile("(\\d{1,3})\\.(\\d{1,3})(?:\\.(\\d{1,3}))?.*");

    /** Parses a server version such as {@code 8.0.36-28} or {@code 5.5.5-10.6.12-MariaDB-log}. Never throws. */
    public static ServerVersion parse(String announced) {
        boolean mariaDb = announced.toLowerCase(Locale.ROOT).contains("mariadb");
        String text = mariaDb && announced.startsWith(MARIADB_DISGUISE)
                ? announced.substring(MARIADB_DISGUISE.length())
                : announced;
        Matcher numbers = NUMBERS.matcher(text);
        if (!numbers.matches()) {
            return new ServerVersion(mariaDb, 0);
        }
        String patch = numbers.group(3);
        return of(
                mariaDb,
                Integer.parseInt(numbers.group(1)),
                Integer.parseInt(numbers.group(2)),
                patch == null ? 0 : Integer.parseInt(patch));
    }

    public static ServerVersion of(boolean mariaDb, int major, int minor, int patch) {
        return new ServerVersion(mariaDb, (major * 1_000 + minor) * 1_000 + patch);
    }

    /** Formats the version for messages, such as {@code MySQL 8.0.36}. */
    @Override
    public String toString() {
        return (mariaDb ? "MariaDB " : "MySQL ") + number / 1_000_000 + "." + number / 1_000 % 1_000 + "."
                + number % 1_000;
    }

    public boolean isAtLeast(int major, int minor, int patch) {
        return number >= of(mariaDb, major, minor, patch).number;
    }
}
