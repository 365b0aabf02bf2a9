package dev.freno.client.change.plan;

import dev.freno.client.change.sql.ParsedQuery;
import dev.freno.client.change.sql.RefusedException.Reason;
import dev.freno.client.change.sql.SqlTemplate;
import dev.freno.client.change.sql.SqlTokenizer.Token;
import dev.freno.client.change.sql.TableKey;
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
final class UnchunkableClauseCheck {
    /** Keywords that make a statement skip rows of its chunk, which the job would never visit again. */
    private static final Set<String> LIMIT_KEYWORDS = Set.of("LIMIT", "FETCH", "SKIP");

    /** Keywords whose result for the whole table is not the union of their results for its chunks. */
    private static final Set<String> WHOLE_TABLE_KEYWORDS =
            Set.of("GROUP", "DISTINCT", "DISTINCTROW", "HAVING", "OVER", "UNION", "EXCEPT", "INTERSECT", "RECURSIVE");

    private static final Pattern AGGREGATE_FUNCTION =
            Pattern.compile("(?i)ANY_VALUE|AVG|\\w*AGG|(BIT|BOOL)_(AND|OR|XOR)|CORR|COUNT|COVAR_\\w+|EVERY|GROUP_CONCAT"
                    + "|MAX|MIN|MODE|PERCENTILE_\\w+|REGR_\\w+|ST_COLLECT|STD\\w*|SUM|VAR\\w*");

    /**
     * Matches an upsert like {@code SET n = n + EXCLUDED.n}, with which the sums of all chunks add up to the correct
     * total.
     */
    private static final Pattern ADDING_UPSERT = Pattern.compile("(?i).*(?:ONDUPLICATEKEYUPDATE|DOUPDATESET)"
            + "(?:(\\w+)=(?:(?:\\w+\\.)?\\1\\+(?:VALUES\\(\\1\\)|EXCLUDED\\.\\1)"
            + "|(?:VALUES\\(\\1\\)|EXCLUDED\\.\\1)\\+(?!EXCLUDED)(?:\\w+\\.)?\\1)(?:,|$))+");

    private UnchunkableClauseCheck() {}

    /** Refuses a statement that applies {@code GROUP BY}, {@code DISTINCT}, {@code LIMIT} or the like to a chunk. */
    static void check(SqlTemplate statement, TableKey key) {
        List<String> wholeTableKeywords = IntStream.range(0, statement.tokens.size())
                .filter(i -> clauseNeedsAllRows(statement, i)
                        && isInChunkedOrOuterQuery(statement, i)
                        && !isGroupingByKey(statement, i, key))
                .mapToObj(i -> statement.tokens.get(i).text().toUpperCase(Locale.ROOT))
                .toList();
        if (!wholeTableKeywords.isEmpty() && !isAdditiveUpsert(statement)) {
            String why = LIMIT_KEYWORDS.contains(wholeTableKeywords.get(0))
                    ? " would leave out rows of the chunk. Remove it"
                    : " would return something else for a chunk than for the whole table";
            throw StatementCheck.refusal(Reason.NEEDS_ALL_ROWS, statement, wholeTableKeywords.get(0) + why);
        }
    }

    static boolean clauseNeedsAllRows(SqlTemplate statement, int i) {
        return (statement.isKeyword(i, WHOLE_TABLE_KEYWORDS)
                        && !(statement.tokenEquals(i, "UNION") && statement.tokenEquals(i + 1, "ALL")))
                || (statement.isKeyword(i, LIMIT_KEYWORDS)
                        && (!statement.tokenEquals(i, "SKIP") || statement.tokenEquals(i + 1, "LOCKED")))
                || (statement.tokenEquals(i + 1, "(")
                        && AGGREGATE_FUNCTION
                                .matcher(statement.tokens.get(i).text())
                                .matches());
    }

    /**
     * Whether a token belongs to the query that contains {@code {chunk}}, or to an enclosing query. In a statement with
     * {@code WITH}, all queries count, except for the subqueries of the query with {@code {chunk}}.
     */
    private static boolean isInChunkedOrOuterQuery(SqlTemplate statement, int i) {
        int query = statement.enclosingQueryStart(i);
        int first = statement.enclosingQueryStart(
                statement.chunkPlaceholderIndexes().get(0));
        boolean isInSubquery = statement.chunkPlaceholderIndexes().size() == 1
                && query > first
                && IntStream.iterate(query, verb -> verb >= 0, statement::enclosingQueryStart)
                        .anyMatch(verb -> verb == first);
        return (statement.findKeyword(0, "WITH") < statement.tokens.size() && !isInSubquery)
                || statement.chunkPlaceholderIndexes().stream()
                        .flatMapToInt(chunk -> IntStream.iterate(
                                statement.enclosingQueryStart(chunk),
                                verb -> verb >= 0,
                                statement::enclosingQueryStart))
                        .anyMatch(verb -> verb == query);
    }

    /**
     * Whether a grouping keyword or aggregate is harmless because its query groups by the chunked table's key, so that
     * no group spans two chunks.
     */
    private static boolean isGroupingByKey(SqlTemplate statement, int i, TableKey key) {
        int chunk = statement.chunkPlaceholderIndexes().get(0);
        boolean isGrouping = statement.isKeyword(i, Set.of("GROUP", "HAVING"))
                || (statement.tokenEquals(i + 1, "(")
                        && AGGREGATE_FUNCTION
                                .matcher(statement.textOfTokenRange(i, i + 1))
                                .matches())
                || (statement.tokenEquals(i, "DISTINCT") && statement.tokenEquals(i - 1, "("));
        if (!isGrouping
                || !key.isUnique()
                || !statement.tokenEquals(statement.enclosingQueryStart(i), "SELECT")
                || statement.enclosingQueryStart(i) != statement.enclosingQueryStart(chunk)
                || statement.containsKeyword(Set.of("ROLLUP", "CUBE", "GROUPING"))) {
            return false;
        }
        ParsedQuery query = new ParsedQuery(statement, statement.enclosingQueryStart(i));
        ParsedQuery.TokenRange list = new ParsedQuery.TokenRange(
                query.tail + 2, query.findKeyword(query.tail, query.end, "HAVING", "ORDER", "ON"));
        List<String> groups = !statement.tokenEquals(query.tail, "GROUP")
                ? List.of()
                : query.splitAtCommas(list).stream()
                        .map(group -> normalizeColumn(statement.textOfTokenRange(group.start(), group.end())))
                        .toList();
        return key.of(statement.tokens.get(chunk).tableAliasPrefix()).columnNames().stream()
                .allMatch(column -> groups.contains(normalizeColumn(column)));
    }

    private static String normalizeColumn(String column) {
        return column.replaceAll("[`\"]", "").toLowerCase(Locale.ROOT);
    }

    private static boolean isAdditiveUpsert(SqlTemplate statement) {
        String text = statement.tokens.stream().map(Token::text).collect(Collectors.joining());
        return ADDING_UPSERT.matcher(text.replaceAll("[`\"]", "")).matches()
                && IntStream.range(0, statement.tokens.size())
                        .noneMatch(i -> clauseNeedsAllRows(statement, i)
                                && !statement.isKeyword(i, Set.of("GROUP", "SUM", "COUNT")));
    }
}
