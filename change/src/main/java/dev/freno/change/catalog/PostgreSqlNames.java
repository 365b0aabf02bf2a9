package dev.freno.change.catalog;

import java.nio.charset.StandardCharsets;
import java.sql.SQLException;
import java.util.Collection;
import java.util.Locale;
import java.util.stream.Collectors;

/**
 * Looks up the lower-case names of the analysis in PostgreSQL's catalog. {@code lower(relname)} alone misses two kinds of
 * names: the server lowers only the ASCII letters of a name, so {@code "Überweisungen"} keeps its capital, and it
 * truncates a name to 63 bytes. So the server lists the names of these kinds, and a lookup uses its spelling.
 *
 * <p>Not thread-safe.
 */
final class PostgreSqlNames {
    /** A truncated name can have fewer than 63 bytes, because the server does not split a character. */
    private static final int MIN_TRUNCATED_BYTES = 60;

    private static final String IRREGULAR_NAMES = """
            SELECT DISTINCT name FROM (SELECT relname AS name FROM pg_class WHERE relkind IN ('r', 'p', 'v', 'm', 'f', 'S')
                UNION ALL SELECT proname FROM pg_proc WHERE oid >= 16384) names
            WHERE name !~ '^[ -~]*$' OR octet_length(name::text) >=\s""" + MIN_TRUNCATED_BYTES;

    private final CatalogQueries queries;

    PostgreSqlNames(CatalogQueries queries) {
        this.queries = queries;
    }

    static String toLowerCase(String name) {
        return name.toLowerCase(Locale.ROOT);
    }

    /** Returns the irregular names of tables and functions that the lower-case names can stand for, one on each line. */
    String findSpellings(Collection<String> names) throws SQLException {
        return queries.column(IRREGULAR_NAMES).stream()
                .filter(stored -> names.stream().anyMatch(name -> canStandFor(name, stored)))
                .collect(Collectors.joining("\n"));
    }

    /** Whether the server can resolve a name, of which freno has only the lower-case form, to a name in its catalog. */
    static boolean canStandFor(String name, String stored) {
        boolean mayBeTruncated = stored.getBytes(StandardCharsets.UTF_8).length >= MIN_TRUNCATED_BYTES;
        return mayBeTruncated ? name.startsWith(toLowerCase(stored)) : name.equals(toLowerCase(stored));
    }
}
