package dev.freno.change.plan.effects;

import dev.freno.change.syntax.SqlTemplate;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Finds how the body of a trigger or rule uses the row that has fired it: {@code OLD} and {@code NEW}. */
public final class TriggerRow {
    private TriggerRow() {}

    /** Returns the lower-case columns that a body names; null if it uses the whole row other than to return it. */
    public static @Nullable Set<String> findColumnsUsed(SqlTemplate body) {
        Set<String> columns = new HashSet<>();
        boolean isInReturn = false;
        for (int i = 0; i < body.tokens.size(); i++) {
            isInReturn = body.tokenEquals(i, "RETURN") || (isInReturn && !body.tokenEquals(i, ";"));
            if (body.tokenEquals(i, "OLD") || body.tokenEquals(i, "NEW")) {
                List<String> name = body.qualifiedNameAt(i);
                if (name.size() > 1) {
                    columns.add(Names.normalize(name.get(1)));
                } else if (!isInReturn) {
                    return null;
                }
            }
        }
        return columns;
    }

    /**
     * Maps each column of the row to the column that must equal it, as in {@code WHERE order_id = OLD.id}. Empty for a
     * statement with a join, a subquery, or anything but {@code AND} between its terms.
     */
    public static Map<String, String> findComparisons(SqlTemplate statement) {
        Map<String, String> comparisons = new HashMap<>();
        boolean isSimple = !statement.containsKeyword(Set.of("OR", "NOT", "CASE", "BETWEEN", "IS", "USING", "JOIN"))
                && (statement.tokenEquals(0, "DELETE") || statement.findKeyword(0, "FROM") == statement.tokens.size());
        int where = isSimple ? statement.findKeyword(0, "WHERE") : statement.tokens.size();
        List<String> tokens = where < statement.tokens.size()
                ? statement.normalizedTokens(where + 1, statement.tokens.size())
                : List.of();
        String condition = String.join(" ", tokens).toLowerCase(Locale.ROOT);
        for (String term : condition.contains("select") ? new String[0] : condition.split(" and ", -1)) {
            String[] sides =
                    term.replaceAll("^[( ]+|[) ]+$", "").replace(" . ", ".").split(" = ", -1);
            for (int i = 0; sides.length == 2 && i < 2; i++) {
                if (sides[i].matches("(old|new)\\.\\w+") && sides[1 - i].matches("(?!old\\.|new\\.)(\\w+\\.)?\\w+")) {
                    comparisons.put(sides[i].substring("old.".length()), sides[1 - i].replaceFirst(".*\\.", ""));
                }
            }
        }
        return comparisons;
    }
}
