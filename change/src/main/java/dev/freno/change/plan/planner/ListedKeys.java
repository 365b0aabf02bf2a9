package dev.freno.change.plan.planner;

import dev.freno.change.plan.ChangePlan;
import dev.freno.change.plan.ChangePlan.ChangeWithWhereClause;
import dev.freno.change.syntax.Conjuncts;
import dev.freno.change.syntax.Span;
import dev.freno.change.syntax.SqlTemplate;
import dev.freno.change.syntax.SqlTokenizer.Token;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a long list of keys in a condition, as in {@code id IN (3, 17, …) AND state = 'old'}, out of the chunks. Whether a
 * row is in the list depends on its key alone, so no other session can change that. Once a search with the whole condition
 * has found a key, the chunk only needs to test {@code state = 'old'} again.
 */
public final class ListedKeys {
    /** A shorter list costs less than a search. */
    private static final int MIN_LIST_CHARACTERS = 4_000;

    /** Reserved words and signs, which cannot name a column. */
    private static final Set<String> SYNTAX =
            Set.of("IN", "NOT", "OR", "AND", "NULL", "(", ")", "[", "]", ",", ".", "=", "-", ":", "::");

    private static final Set<String> WORDS_BEFORE_BRACKET = Set.of("ANY", "ARRAY", "VALUES");
    private static final Set<String> MYSQL_FUNCTIONS = Set.of("UNHEX", "UUID_TO_BIN");
    private static final Pattern NUMBER = Pattern.compile("\\d+(\\.\\d*)?|0x\\p{XDigit}+");

    private final SqlTemplate sql;
    private final List<String> keyColumns;

    private ListedKeys(ChangePlan plan, String condition) {
        this.sql = plan.statements().get(0).of(condition);
        this.keyColumns = plan.key().columnNames().stream()
                .map(column -> toComparable(sql.unquoteIdentifier(column), true))
                .toList();
    }

    /**
     * Returns the plan for chunks that consist only of keys which have matched the whole condition. A range of keys must
     * never run with it, because it would also change the rows that are not listed.
     *
     * @return null if the condition has no long list of keys
     */
    public static @Nullable ChangePlan planWithoutList(ChangePlan plan) {
        ChangeWithWhereClause matching = plan.matching();
        if (matching == null
                || matching.where().length() < MIN_LIST_CHARACTERS
                || !plan.key().isUnique()
                || !matching.analysis().isUnaffectedByOwnWrites()) {
            return null;
        }
        String condition = new ListedKeys(plan, matching.condition()).findOtherTerms();
        String where = matching.where().equals(matching.condition())
                ? condition
                : new ListedKeys(plan, matching.where()).findOtherTerms();
        return condition == null || where == null ? null : JobPlanner.replaceCondition(plan, condition, where);
    }

    /** Returns the condition without its lists of keys; null if it has none. */
    private @Nullable String findOtherTerms() {
        List<Span> terms = Conjuncts.split(new Span(sql, 0, sql.tokens.size()));
        List<String> others = new ArrayList<>();
        for (Span term : terms) {
            if (term.text().length() < MIN_LIST_CHARACTERS || !dependsOnlyOnKey(term)) {
                others.add("(" + term.text() + ")");
            }
        }
        if (others.size() == terms.size()) {
            return null;
        }
        return others.isEmpty() ? "TRUE" : String.join(" AND ", others);
    }

    private boolean dependsOnlyOnKey(Span term) {
        for (int i = term.start(); i < term.end(); i++) {
            if (!isConstantOrKey(i)) {
                return false;
            }
        }
        return true;
    }

    private boolean isConstantOrKey(int i) {
        Token token = sql.tokens.get(i);
        String word = wordAt(i);
        if (token.kind() == Token.Kind.TEXT
                || SYNTAX.contains(word)
                || NUMBER.matcher(token.text()).matches()) {
            return true;
        }
        if (token.kind() != Token.Kind.WORD && token.kind() != Token.Kind.NAME) {
            return false;
        }
        String next = wordAt(i + 1);
        if (next.equals("(") || next.equals("[")) {
            return WORDS_BEFORE_BRACKET.contains(word)
                    || (!sql.isPostgres() && MYSQL_FUNCTIONS.contains(word))
                    || isTypeOfCast(i);
        }
        String name = sql.unquoteIdentifier(token.text());
        boolean isQualifier = next.equals(".");
        return isQualifier
                || isTypeOfCast(i)
                || keyColumns.contains(toComparable(name, token.kind() == Token.Kind.NAME));
    }

    private boolean isTypeOfCast(int i) {
        return wordAt(i - 1).equals("::")
                || (wordAt(i - 1).equals(":") && wordAt(i - 2).equals(":"));
    }

    /** Returns an unquoted word in upper case, or a sign; empty for any other token. */
    private String wordAt(int i) {
        Token token = i < 0 || i >= sql.tokens.size() ? null : sql.tokens.get(i);
        return token != null && (token.kind() == Token.Kind.WORD || token.kind() == Token.Kind.SIGN)
                ? token.text().toUpperCase(Locale.ROOT)
                : "";
    }

    /** Only PostgreSQL distinguishes the columns {@code id} and {@code "ID"}. */
    private String toComparable(String column, boolean isQuoted) {
        return isQuoted && sql.isPostgres() ? column : column.toLowerCase(Locale.ROOT);
    }
}
