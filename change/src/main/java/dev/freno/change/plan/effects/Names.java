package dev.freno.change.plan.effects;

import java.util.Collection;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Compares the names of columns and aliases without regard to quotes and case. */
public final class Names {
    static final Set<String> KEYWORDS_AFTER_TABLE = Set.of(
            "WHERE", "JOIN", "INNER", "LEFT", "RIGHT", "FULL", "CROSS", "ON", "USING", "GROUP", "ORDER", "LIMIT",
            "INTO", "SET", "FOR", "UNION", "LOOP");

    private static final Pattern WORD = Pattern.compile("[\\p{L}_][\\p{L}\\w$]*+");

    private Names() {}

    public static String normalize(String quoted) {
        return quoted.replace("`", "").replace("\"", "").toLowerCase(Locale.ROOT);
    }

    public static Set<String> normalize(Collection<String> quoted) {
        return quoted.stream().map(Names::normalize).collect(Collectors.toCollection(TreeSet::new));
    }

    /** Returns the words of any text in lower case, including those in strings and comments. */
    public static Set<String> findWords(String text) {
        return normalize(WORD.matcher(text).results().map(MatchResult::group).toList());
    }
}
