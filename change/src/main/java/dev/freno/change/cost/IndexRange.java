package dev.freno.change.cost;

import dev.freno.change.syntax.Conjuncts;
import dev.freno.change.syntax.Span;
import dev.freno.change.syntax.SqlTemplate;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The terms of a condition that determine which entries of an index a search reads. With an index on {@code created},
 * the range of {@code created < '2021-01-01' AND tries > 5} is the first term. Each matching row lies within the range,
 * so a term that is misjudged affects only the cost of a job.
 *
 * @param condition the terms, joined by {@code AND}; empty if none was recognised
 * @param hasFilter whether the whole condition has further terms, so that a search can read more rows than it finds
 */
public record IndexRange(String condition, boolean hasFilter) {
    // In these patterns, %1$s stands for the column.
    private static final String EQUALITY =
            "%1$s\\s*(=|<=>|\\sIN\\b|\\sIS\\s+(?!\\s|NOT|DISTINCT)).*|.*[^<>!]=\\s*%1$s|(NOT\\s+)?%1$s";
    private static final String INEQUALITY =
            "%1$s\\s*(<(?!>)|>|\\sBETWEEN\\b|\\sIS\\s+NOT\\s+NULL).*|.*(<|[^<]>)=?\\s*%1$s";

    /** Finds the range of a condition in an index. The names of the columns are quoted. */
    public static IndexRange find(SqlTemplate condition, List<String> indexColumns, List<String> tableColumns) {
        List<Span> terms = Conjuncts.split(new Span(condition, 0, condition.tokens.size()));
        List<String> candidates = terms.stream()
                .filter(term -> countColumns(term, tableColumns) <= 1)
                .map(Span::text)
                .collect(Collectors.toCollection(ArrayList::new));
        List<String> range = new ArrayList<>();
        for (String quoted : indexColumns) {
            String column = condition.unquoteIdentifier(quoted);
            List<String> equalities = removeTerms(candidates, EQUALITY, column);
            range.addAll(equalities);
            range.addAll(removeTerms(candidates, INEQUALITY, column));
            if (equalities.isEmpty()) {
                break;
            }
        }
        return new IndexRange(
                range.stream().map(term -> "(" + term + ")").collect(Collectors.joining(" AND ")),
                range.size() < terms.size());
    }

    /** A term with a second column, such as {@code created < expires}, is a filter. */
    private static long countColumns(Span term, List<String> tableColumns) {
        List<String> words = term.tokens().stream()
                .filter(token -> !token.isLiteral())
                .map(token -> stripQuotes(token.text()))
                .distinct()
                .toList();
        return tableColumns.stream()
                .map(IndexRange::stripQuotes)
                .filter(words::contains)
                .count();
    }

    private static String stripQuotes(String name) {
        return name.replace("`", "").replace("\"", "").toLowerCase(Locale.ROOT);
    }

    private static List<String> removeTerms(List<String> terms, String shape, String column) {
        String name = "([\\w\"`]+\\.){0,2}[\"`]?" + Pattern.quote(column) + "[\"`]?";
        Pattern pattern = Pattern.compile(shape.formatted(name), Pattern.CASE_INSENSITIVE | Pattern.DOTALL);
        List<String> removed = terms.stream().filter(pattern.asMatchPredicate()).toList();
        terms.removeAll(removed);
        return removed;
    }
}
