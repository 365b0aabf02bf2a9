package dev.freno.change.table;

import java.time.LocalDateTime;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A value of a MySQL or MariaDB {@code TIMESTAMP} key in the hour that occurs twice when daylight saving time ends. The
 * server compares such a column in the session's local time, in which two different keys are then equal. freno cannot
 * switch the session to UTC, because the user's condition depends on the zone. So such a key carries its Unix time, as in
 * {@code 2025-10-26 02:30:00 (Unix time 1761442200, repeats 3600 s)}, and is compared by that:
 *
 * <pre>{@code
 * at >= '2025-10-26 01:30:00' AND UNIX_TIMESTAMP(at) > 1761442200
 * }</pre>
 *
 * <p>The first term is for the index, and has a local time that occurs only once. All other keys are plain local times.
 *
 * <p>If the key begins with the {@code TIMESTAMP}, each chunk of that night reads the index entries of about three
 * hours.
 *
 * <p>Immutable.
 *
 * @param localTime the local time, without the fraction of a second
 * @param shiftSeconds how far the clocks are set back
 */
record RepeatedHour(LocalDateTime localTime, String unixTime, long shiftSeconds) {
    /** How far the clocks are set back within a day of the column's value; zero or less if they are not. */
    private static final String SHIFT = "(172800 - TIMESTAMPDIFF(SECOND, FROM_UNIXTIME(UNIX_TIMESTAMP(%1$s) - 86400),"
            + " FROM_UNIXTIME(UNIX_TIMESTAMP(%1$s) + 86400)))";

    /** The {@link TableKey.Column#selectFormat} of a {@code TIMESTAMP}. */
    static final String SELECT_FORMAT = "IF(" + SHIFT + " > 0"
            + " AND FROM_UNIXTIME(UNIX_TIMESTAMP(%1$s)) IN (FROM_UNIXTIME(UNIX_TIMESTAMP(%1$s) - " + SHIFT + "),"
            + " FROM_UNIXTIME(UNIX_TIMESTAMP(%1$s) + " + SHIFT + ")),"
            + " CONCAT(%1$s, ' (Unix time ', UNIX_TIMESTAMP(%1$s), ', repeats ', " + SHIFT
            + ", ' s)'), CAST(%1$s AS CHAR))";

    private static final Pattern TEXT = Pattern.compile("(.{19})[.\\d]* \\(Unix time ([.\\d]+), repeats (\\d+) s\\)");
    private static final DateTimeFormatter LOCAL_TIME = DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm:ss", Locale.ROOT);

    /** Parses a value that {@link #SELECT_FORMAT} has returned; null if its local time occurs only once. */
    static @Nullable RepeatedHour parse(String value) {
        Matcher parts = TEXT.matcher(value);
        return parts.matches()
                ? new RepeatedHour(
                        LocalDateTime.parse(parts.group(1), LOCAL_TIME), parts.group(2), Long.parseLong(parts.group(3)))
                : null;
    }

    /** Builds the comparison of a column with this value, with one placeholder for the {@link #unixTime}. */
    String comparisonSql(String column, String sign) {
        String notBefore = column + " >= '" + LOCAL_TIME.format(localTime.minusSeconds(shiftSeconds)) + "' AND ";
        String notAfter = column + " <= '" + LOCAL_TIME.format(localTime.plusSeconds(shiftSeconds)) + "' AND ";
        return "(" + (sign.startsWith("<") ? "" : notBefore) + (sign.startsWith(">") ? "" : notAfter)
                + "UNIX_TIMESTAMP(" + column + ") " + sign + " ?)";
    }
}
