package dev.freno.change.cost;

import java.util.List;
import java.util.Random;

/** Generates conditions on the table {@code mixed (id, a, b, c, word)} with groups, windows and joins. */
final class GeneratedConditions {
    private final Random random;

    GeneratedConditions(long seed) {
        this.random = new Random(seed);
    }

    private String oneOf(String... choices) {
        return choices[random.nextInt(choices.length)];
    }

    String next() {
        String tested = oneOf("id", "id", "id", "a", "c", "word");
        String rows = subquery(tested.equals("word") ? tested : oneOf(tested, tested, tested, "b"));
        String filter = oneOf("n > 1", "n = 1", "n < 4", "TRUE");
        String keys = "SELECT k FROM " + rows + " s WHERE " + filter;
        String other = tested.equals("word") ? tested : oneOf("id", "a", "b", "c");
        String otherKeys = "SELECT " + other + " FROM mixed WHERE "
                + oneOf("c = 2", other + " IS NOT NULL AND c = 2", other + " IS NOT NULL OR c = 2", "b IS NOT NULL")
                + oneOf("", " GROUP BY 1");
        String joined = "s.k = mixed." + tested;
        String condition = oneOf(
                tested + " IN (" + keys + ")",
                tested + " NOT IN (" + keys + ")",
                tested + oneOf(" IN (", " NOT IN (") + keys + oneOf(" UNION ", " UNION ALL ", " EXCEPT ", " INTERSECT ")
                        + otherKeys + ")",
                tested + " NOT IN (" + otherKeys + ")",
                "NOT (" + tested + " IN (" + keys + "))",
                "(" + tested + " IN (" + keys + ")) IS NULL",
                "(" + tested + ", c) IN (SELECT k, n FROM " + rows + " s)",
                "(" + tested + ", b) NOT IN (SELECT k, NULLIF(n, 2) FROM " + rows + " s)",
                "EXISTS (SELECT 1 FROM " + rows + " s WHERE " + joined + " AND " + filter + ")",
                "NOT EXISTS (SELECT 1 FROM " + rows + " s WHERE " + joined + " AND " + filter + ")",
                "EXISTS (SELECT 1 FROM " + rows + " s WHERE " + joined + " OR n = mixed.c)",
                "EXISTS (SELECT 1 FROM (SELECT 1 AS one) one LEFT JOIN " + rows + " s ON " + joined
                        + " WHERE n IS NULL)",
                oneOf("", "NOT ") + "EXISTS (SELECT 1 FROM mixed m " + oneOf("", "LEFT ") + "JOIN " + rows
                        + " s ON s.k = m." + tested + " WHERE m.a = mixed.c AND " + filter + ")",
                "c < (SELECT COUNT(*) FROM " + rows + " s LEFT JOIN mixed m ON m.id = mixed.id AND s.k = m." + tested
                        + " WHERE n = 2)",
                "id IN (SELECT m.id FROM mixed m " + oneOf("", "LEFT ", "RIGHT ") + "JOIN " + rows + " s ON s.k = m."
                        + tested + " WHERE " + filter + ")");
        return condition + oneOf("", "", " OR b = 1", " AND c > 0");
    }

    /** Returns a subquery with the columns {@code k}, which has the values of the given column, and {@code n}. */
    private String subquery(String column) {
        String groups = oneOf("a", "c", "word", "a, b", "c, a", "b, word, a", "LOWER(word)", "COALESCE(a, c)");
        String from = " FROM mixed" + oneOf("", "", " WHERE c < 4", " WHERE b IS NULL OR c = 1");
        String window = "OVER (PARTITION BY " + groups + " ORDER BY id)";
        List<String> forms = List.of(
                "SELECT " + oneOf("MIN", "MAX") + "(" + column + ") AS k, COUNT(*) AS n" + from + " GROUP BY " + groups,
                "SELECT " + column + " AS k, COUNT(*) AS n" + from + " GROUP BY "
                        + oneOf("1", "k", column, column + ", c"),
                "SELECT " + column + " AS k, ROW_NUMBER() " + window + " AS n" + from,
                "SELECT " + column + " AS k, COUNT(*) " + window + " + RANK() OVER (" + oneOf("", "PARTITION BY a ")
                        + "ORDER BY id DESC) % 2 AS n" + from,
                "SELECT " + column + " AS k, c AS n" + from + oneOf(" UNION", " UNION ALL", " EXCEPT", " INTERSECT")
                        + " SELECT " + column + ", " + oneOf("c", "b") + " FROM mixed WHERE id % 3 > 0",
                "SELECT DISTINCT " + column + " AS k, c AS n" + from,
                "SELECT MAX(" + column + ") AS k, COUNT(*) % 3 AS n" + from,
                "SELECT MIN(x." + column + ") AS k, COUNT(y.id) AS n FROM mixed x " + oneOf("", "LEFT ", "RIGHT ")
                        + "JOIN mixed y ON y.a = x.c AND y.id < 30 GROUP BY " + oneOf("x.a", "y.b", "x.word, y.b"));
        return "(" + forms.get(random.nextInt(forms.size())) + oneOf("", "", "", "", " ORDER BY 2, 1 LIMIT 9") + ")";
    }
}
