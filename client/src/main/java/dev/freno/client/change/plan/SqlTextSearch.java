package dev.freno.client.change.plan;

import dev.freno.client.change.sql.Catalog.TriggerEvent;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Finds table, column and function names in SQL text, such as a trigger body, with regular expressions. Comments and
 * strings are searched too; the resulting false positives only make freno treat a job more cautiously.
 */
final class SqlTextSearch {
    private static final String IDENTIFIER = "(?:[\\p{L}_][\\p{L}\\w$]*+|\"[^\"\\n]++\"|`[^`\\n]++`)";
    private static final String QUALIFIED_NAME = IDENTIFIER + "(?:\\." + IDENTIFIER + ")?+";
    private static final String WHITESPACE_OR_COMMENT = "(?:\\s|--[^\\n]*+|/\\*.*?\\*/)++";
    private static final String MODIFIERS =
            "(?:(?:ONLY|TABLE|INTO|FROM|LOW_PRIORITY|HIGH_PRIORITY|QUICK|IGNORE)\\b" + WHITESPACE_OR_COMMENT + ")*+";

    private static final Pattern WORD = Pattern.compile(IDENTIFIER);
    private static final Pattern CALL = Pattern.compile(
            "(?i)\\bCALL\\s++(?:" + IDENTIFIER + "\\.)?+(" + IDENTIFIER + ")|(" + IDENTIFIER + ")\\s*+\\(");
    private static final Pattern WRITE = Pattern.compile("(?is)\\b(INSERT|REPLACE|MERGE|UPDATE|DELETE|TRUNCATE)"
            + WHITESPACE_OR_COMMENT + MODIFIERS + "(" + QUALIFIED_NAME + ")");
    private static final Pattern READ =
            Pattern.compile("(?is)(?:\\b(?:FROM|JOIN|TABLE|USING|ONLY)\\b|,)(?:\\s|\\()*+(" + QUALIFIED_NAME + ")");

    /**
     * Matches the table list of a multi-table {@code UPDATE} or {@code DELETE}, in which MySQL can change any table.
     */
    private static final Pattern MULTI_TABLE_WRITE =
            Pattern.compile("(?is)(?:UPDATE\\s(?:(?!\\bSET\\b)[^;])*?(?:\\bJOIN\\b|,)|DELETE\\s++(?!FROM\\b)"
                    + "|DELETE\\s++FROM\\s++" + QUALIFIED_NAME + "\\s*+,)(?:(?!\\b(?:SET|WHERE)\\b)[^;])*+");

    private static final Pattern DYNAMIC_SQL = Pattern.compile("(?i)\\bEXECUTE\\b");

    /** Functions that return another value in each call. */
    private static final Set<String> NONDETERMINISTIC_FUNCTIONS = Set.of(
            "rand",
            "random",
            "random_normal",
            "random_bytes",
            "gen_random_uuid",
            "gen_random_bytes",
            "uuid",
            "uuid_short",
            "uuid_generate_v4",
            "uuidv4",
            "uuidv7",
            "nextval");

    /** An {@code INSERT}, {@code UPDATE} or {@code DELETE} found in SQL text, with its target table. */
    record Write(String table, TriggerEvent event) {}

    private SqlTextSearch() {}

    /** Normalises an identifier by removing its quotes and converting it to lower case. */
    static String normalizeName(String quoted) {
        return quoted.replaceAll("[`\"]", "").toLowerCase(Locale.ROOT);
    }

    static Set<String> normalizeNames(Collection<String> quoted) {
        return quoted.stream().map(SqlTextSearch::normalizeName).collect(Collectors.toCollection(TreeSet::new));
    }

    /** Returns all keywords and identifiers in SQL text, in lower case and without quotes. */
    static Set<String> findKeywordsAndIdentifiers(String sql) {
        return normalizeNames(
                WORD.matcher(sql).results().map(word -> word.group()).toList());
    }

    /** Returns the names of the functions and procedures that SQL text may call, in lower case. */
    static Set<String> findCalledRoutines(String sql) {
        return normalizeNames(CALL.matcher(sql)
                .results()
                .map(call -> call.group(call.group(1) == null ? 2 : 1))
                .toList());
    }

    /**
     * Returns the names that may be tables because they follow {@code FROM}, {@code JOIN} or a comma, as they are
     * written.
     */
    static Set<String> findReadTables(String sql) {
        return READ.matcher(sql).results().map(read -> read.group(1)).collect(Collectors.toCollection(TreeSet::new));
    }

    static List<Write> findWrites(String sql) {
        List<Write> writes = new ArrayList<>();
        for (Matcher write = WRITE.matcher(sql); write.find(); ) {
            String verb = write.group(1).toUpperCase(Locale.ROOT);
            String table = write.group(2);
            TriggerEvent event =
                    switch (verb) {
                        case "DELETE", "TRUNCATE" -> TriggerEvent.DELETE;
                        case "UPDATE" -> TriggerEvent.UPDATE;
                        default -> TriggerEvent.INSERT;
                    };
            writes.add(new Write(table, event));
            // An INSERT can update rows ON CONFLICT or ON DUPLICATE KEY.
            if (event == TriggerEvent.INSERT
                    && (!verb.equals("INSERT")
                            || findKeywordsAndIdentifiers(sql).contains("update"))) {
                writes.add(new Write(table, TriggerEvent.UPDATE));
            }
            Matcher joined = MULTI_TABLE_WRITE.matcher(sql).region(write.start(), sql.length());
            if (joined.lookingAt()) {
                findReadTables(joined.group()).forEach(other -> writes.add(new Write(other, event)));
            }
        }
        return writes;
    }

    /** Whether a routine's body contains dynamic SQL ({@code EXECUTE}). */
    static boolean usesDynamicSql(String source) {
        return DYNAMIC_SQL.matcher(source).find();
    }

    static boolean isNondeterministic(String sql) {
        return !Collections.disjoint(findCalledRoutines(sql), NONDETERMINISTIC_FUNCTIONS)
                || findKeywordsAndIdentifiers(sql).contains("tablesample");
    }
}
