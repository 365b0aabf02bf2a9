package dev.freno.change.catalog;

import java.sql.SQLException;
import java.util.Collection;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/** Finds the words without which SQL cannot have a value of a user-defined type, and so cannot call a cast of that type. */
final class PostgreSqlCasts {
    /** Lists the type with its arrays and domains, the functions that return or accept them, and their columns. */
    private static final String USES = """
            WITH used AS (SELECT oid AS id, typname FROM pg_type WHERE CAST(? AS oid) IN (oid, typelem, typbasetype))
            SELECT typname AS word, CAST(0 AS oid) AS relation FROM used
            UNION SELECT proname, 0 FROM pg_proc, used WHERE id = prorettype OR id = ANY (proargtypes) OR id = ANY (proallargtypes)
            UNION SELECT attname, CASE relkind WHEN 'c' THEN 0 ELSE attrelid END
                FROM pg_attribute JOIN used ON atttypid = id JOIN pg_class c ON c.oid = attrelid""";

    private PostgreSqlCasts() {}

    /** Returns the words in lower case. They include {@code *} if one of the job's tables has a column of the type. */
    static Set<String> findWords(CatalogQueries queries, String typeOid, Collection<String> tableOids)
            throws SQLException {
        Set<String> words = new HashSet<>();
        for (Map<String, String> row : queries.rows(USES, typeOid)) {
            boolean isColumnOfJob = tableOids.contains(row.getOrDefault("relation", ""));
            if (isColumnOfJob || "0".equals(row.get("relation"))) {
                words.add(PostgreSqlNames.toLowerCase(row.getOrDefault("word", "")));
            }
            if (isColumnOfJob) {
                words.add("*");
            }
        }
        return words;
    }
}
