package dev.freno.change.checkpoint;

import dev.freno.change.table.Dialect;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Locale;
import java.util.UUID;
import java.util.regex.Pattern;

/**
 * The names of the rows in {@code freno_jobs}. A new row's name ends with its <em>origin</em>, a number for the server and
 * the database that have inserted it:
 *
 * <pre>
 * freno change 4b0bba2460aa &#64;018230957112    on the first shard
 * freno change 4b0bba2460aa &#64;774100312958    on the second shard
 * </pre>
 *
 * <p>So a replica that merges both shards gets no duplicate key, but two runs that start at once on one server do. A row is
 * looked up without its origin, so a promoted replica finds it. The rows of releases 1.x have no origin.
 */
public final class RowNames {
    private static final int DIGITS = 12;
    private static final long ORIGINS = 1_000_000_000_000L;
    private static final String MARK = " @";
    private static final Pattern ORIGIN = Pattern.compile(MARK + "\\d{" + DIGITS + "}\\z");

    /** The column {@code name} holds 128 characters. */
    private static final int LONGEST_STEM = 128 - MARK.length() - DIGITS;

    private static final int KEPT_OF_LONG_NAME = 100;

    /**
     * The condition for the rows of one name, with {@link #valuesToFind}. PostgreSQL uses the index only for the range, and
     * only the pattern is exact, because most collations ignore punctuation.
     */
    static final String HAS_NAME = "(name = ? OR (name BETWEEN ? AND ? AND name LIKE ? ESCAPE '!'))";

    private RowNames() {}

    /** Returns the parameters of {@link #HAS_NAME}, followed by further ones. */
    static Object[] valuesToFind(String name, Object... further) {
        String prefix = stem(name) + MARK;
        Object[] values = new Object[4 + further.length];
        values[0] = name;
        values[1] = prefix + "0".repeat(DIGITS);
        values[2] = prefix + "9".repeat(DIGITS);
        values[3] = escapeForLike(prefix) + "_".repeat(DIGITS);
        System.arraycopy(further, 0, values, 4, further.length);
        return values;
    }

    /** Escapes the wildcards in a text, for {@code LIKE ? ESCAPE '!'}. */
    static String escapeForLike(String text) {
        return text.replace("!", "!!").replace("%", "!%").replace("_", "!_");
    }

    /** Returns the end of the names of the rows that this server inserts into the session's {@code freno_jobs}. */
    static String readOrigin(Connection connection, Dialect dialect) throws SQLException {
        byte[] writer = JobsTableDialect.of(dialect).describeWriter(connection).getBytes(StandardCharsets.UTF_8);
        long hash = UUID.nameUUIDFromBytes(writer).getLeastSignificantBits();
        return String.format(Locale.ROOT, "%s%0" + DIGITS + "d", MARK, Math.floorMod(hash, ORIGINS));
    }

    /** Returns the part of a row's name before its origin: the name itself, unless that leaves no room for the origin. */
    static String stem(String name) {
        if (name.codePointCount(0, name.length()) <= LONGEST_STEM) {
            return name;
        }
        String start = name.substring(0, name.offsetByCodePoints(0, KEPT_OF_LONG_NAME));
        return String.format(Locale.ROOT, "%s %08x", start, name.hashCode());
    }

    /** Returns whether a row has this name, whichever server has inserted it. */
    public static boolean hasName(String rowName, String name) {
        return stem(withoutOrigin(rowName)).equals(stem(name));
    }

    /** Returns whether a row may be the checkpoint of the job with this name. A tenant's row keeps only the name's start. */
    public static boolean mayBelongTo(String rowName, String name) {
        return rowName.startsWith(name.substring(0, Math.min(name.length(), KEPT_OF_LONG_NAME)));
    }

    public static String withoutOrigin(String rowName) {
        return ORIGIN.matcher(rowName).replaceFirst("");
    }

    static boolean hasOrigin(String rowName) {
        return ORIGIN.matcher(rowName).find();
    }

    /**
     * Returns whether this server may delete a row. Another shard can have a row of the same name, if a release 1.x has
     * written both, or if the shard began as a copy of this one. A MySQL replica of both would stop at the second delete.
     */
    static boolean mayDelete(Dialect dialect, String rowName, String ownOrigin) {
        return rowName.endsWith(ownOrigin) || !JobsTableDialect.of(dialect).replicasStopAtMissingRow();
    }
}
