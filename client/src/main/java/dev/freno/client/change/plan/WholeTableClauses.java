package dev.freno.client.change.plan;

import dev.freno.client.change.sql.Query;
import dev.freno.client.change.sql.SqlTokenizer.Token;
import dev.freno.client.change.sql.TableKey;
import dev.freno.client.change.sql.Template;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Finds the clauses that need all rows of a table at once, such as {@code GROUP BY}, {@code DISTINCT} and {@code LIMIT}.
 * Applied to each chunk separately, they would have another result.
 */
final class WholeTableClauses {
    /** Keywords that make a statement skip rows of its chunk, which the job would never visit again. */
    private static final Set<String> LIMITS = Set.of("LIMIT", "FETCH", "SKIP");

    /** Keywords whose result for the whole table is not the union of their results for its chunks. */
    private static final Set<String> WHOLE =
            Set.of("GROUP", "DISTINCT", "DISTINCTROW", "HAVING", "OVER", "UNION", "EXCEPT", "INTERSECT", "RECURSIVE");

    private static final Pattern AGGREGATE =
            Pattern.compile("(?i)ANY_VALUE|AVG|\\w*AGG|(BIT|BOOL)_(AND|OR|XOR)|CORR|COUNT|COVAR_\\w+|EVERY|GROUP_CONCAT"
                    + "|MAX|MIN|MODE|PERCENTILE_\\w+|REGR_\\w+|ST_COLLECT|STD\\w*|SUM|VAR\\w*");

    /**
     * Matches an upsert like {@code SET n = n + EXCLUDED.n}, with which the sums of all chunks add up to the correct
     * total.
     */
    private static final Pattern ADDING_UPSERT = Pattern.compile("(?i).*(?:ONDUPLICATEKEYUPDATE|DOUPDATESET)"
            + "(?:(\\w+)=(?:(?:\\w+\\.)?\\1\\+(?:VALUES\\(\\1\\)|EXCLUDED\\.\\1)"
            + "|(?:VALUES\\(\\1\\)|EXCLUDED\\.\\1)\\+(?!EXCLUDED)(?:\\w+\\.)?\\1)(?:,|$))+");

    private WholeTableClauses() {}

    /** Refuses a statement that applies such a clause to the rows of its chunk. */
    static void check(Template statement, TableKey key) {
        List<String> whole = IntStream.range(0, statement.tokens.size())
                .filter(i -> needsWholeTable(statement, i)
                        && isAroundChunk(statement, i)
                        && !isOfGroupsByKey(statement, i, key))
                .mapToObj(i -> statement.tokens.get(i).text().toUpperCase(Locale.ROOT))
                .toList();
        if (!whole.isEmpty() && !addsUp(statement)) {
            String why = LIMITS.contains(whole.get(0))
                    ? " would leave out rows of the chunk. Remove it"
                    : " would return something else for a chunk than for the whole table";
            throw StatementCheck.refusal(statement, whole.get(0) + why);
        }
    }

    static boolean needsWholeTable(Template statement, int i) {
        return (statement.isKeyword(i, WHOLE) && !(statement.is(i, "UNION") && statement.is(i + 1, "ALL")))
                || (statement.isKeyword(i, LIMITS) && (!statement.is(i, "SKIP") || statement.is(i + 1, "LOCKED")))
                || (statement.is(i + 1, "(")
                        && AGGREGATE.matcher(statement.tokens.get(i).text()).matches());
    }

    /**
     * Whether a token belongs to the query that contains {@code {chunk}}, or to an enclosing query. In a statement with
     * {@code WITH}, all queries count, except for the subqueries of the query with {@code {chunk}}.
     */
    private static boolean isAroundChunk(Template statement, int i) {
        int query = statement.query(i);
        int first = statement.query(statement.chunks().get(0));
        boolean isInSubquery = statement.chunks().size() == 1
                && query > first
                && IntStream.iterate(query, verb -> verb >= 0, statement::query).anyMatch(verb -> verb == first);
        return (statement.find(0, "WITH") < statement.tokens.size() && !isInSubquery)
                || statement.chunks().stream()
                        .flatMapToInt(
                                chunk -> IntStream.iterate(statement.query(chunk), verb -> verb >= 0, statement::query))
                        .anyMatch(verb -> verb == query);
    }

    /**
     * Whether a grouping keyword or aggregate is harmless because its query groups by the chunked table's key, so that
     * no group spans two chunks.
     */
    private static boolean isOfGroupsByKey(Template statement, int i, TableKey key) {
        int chunk = statement.chunks().get(0);
        boolean isGrouping = statement.isKeyword(i, Set.of("GROUP", "HAVING"))
                || (statement.is(i + 1, "(")
                        && AGGREGATE.matcher(statement.text(i, i + 1)).matches())
                || (statement.is(i, "DISTINCT") && statement.is(i - 1, "("));
        if (!isGrouping
                || !key.isUnique()
                || !statement.is(statement.query(i), "SELECT")
                || statement.query(i) != statement.query(chunk)
                || statement.has(Set.of("ROLLUP", "CUBE", "GROUPING"))) {
            return false;
        }
        Query query = new Query(statement, statement.query(i));
        Query.Span list = new Query.Span(query.tail + 2, query.find(query.tail, query.end, "HAVING", "ORDER", "ON"));
        List<String> groups = !statement.is(query.tail, "GROUP")
                ? List.of()
                : query.items(list).stream()
                        .map(group -> comparable(statement.text(group.start(), group.end())))
                        .toList();
        return key.of(statement.tokens.get(chunk).alias()).names().stream()
                .allMatch(column -> groups.contains(comparable(column)));
    }

    private static String comparable(String column) {
        return column.replaceAll("[`\"]", "").toLowerCase(Locale.ROOT);
    }

    private static boolean addsUp(Template statement) {
        String text = statement.tokens.stream().map(Token::text).collect(Collectors.joining());
        return ADDING_UPSERT.matcher(text.replaceAll("[`\"]", "")).matches()
                && IntStream.range(0, statement.tokens.size())
                        .noneMatch(i -> needsWholeTable(statement, i)
                                && !statement.isKeyword(i, Set.of("GROUP", "SUM", "COUNT")));
    }
}
