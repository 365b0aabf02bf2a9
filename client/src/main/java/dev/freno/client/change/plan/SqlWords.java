package dev.freno.client.change.plan;

import dev.freno.client.change.sql.Catalog.Event;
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
final class SqlWords {
    private static final String PART = "(?:[\\p{L}_][\\p{L}\\w$]*+|\"[^\"\\n]++\"|`[^`\\n]++`)";
    private static final String NAME = PART + "(?:\\." + PART + ")?+";
    private static final String BLANK = "(?:\\s|--[^\\n]*+|/\\*.*?\\*/)++";
    private static final String MODIFIERS =
            "(?:(?:ONLY|TABLE|INTO|FROM|LOW_PRIORITY|HIGH_PRIORITY|QUICK|IGNORE)\\b" + BLANK + ")*+";

    private static final Pattern WORD = Pattern.compile(PART);
    private static final Pattern CALL =
            Pattern.compile("(?i)\\bCALL\\s++(?:" + PART + "\\.)?+(" + PART + ")|(" + PART + ")\\s*+\\(");
    private static final Pattern WRITE = Pattern.compile(
            "(?is)\\b(INSERT|REPLACE|MERGE|UPDATE|DELETE|TRUNCATE)" + BLANK + MODIFIERS + "(" + NAME + ")");
    private static final Pattern READ =
            Pattern.compile("(?is)(?:\\b(?:FROM|JOIN|TABLE|USING|ONLY)\\b|,)(?:\\s|\\()*+(" + NAME + ")");

    /**
     * Matches the table list of a multi-table {@code UPDATE} or {@code DELETE}, in which MySQL can change any table.
     */
    private static final Pattern JOINED_WRITE =
            Pattern.compile("(?is)(?:UPDATE\\s(?:(?!\\bSET\\b)[^;])*?(?:\\bJOIN\\b|,)|DELETE\\s++(?!FROM\\b)"
                    + "|DELETE\\s++FROM\\s++" + NAME + "\\s*+,)(?:(?!\\b(?:SET|WHERE)\\b)[^;])*+");

    private static final Pattern EXECUTES_TEXT = Pattern.compile("(?i)\\bEXECUTE\\b");

    /** Functions that return another value in each call. */
    private static final Set<String> CHANCE = Set.of(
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
    record Write(String table, Event event) {}

    private SqlWords() {}

    /** Normalises an identifier by removing its quotes and converting it to lower case. */
    static String name(String quoted) {
        return quoted.replaceAll("[`\"]", "").toLowerCase(Locale.ROOT);
    }

    static Set<String> names(Collection<String> quoted) {
        return quoted.stream().map(SqlWords::name).collect(Collectors.toCollection(TreeSet::new));
    }

    /** Returns all keywords and identifiers in SQL text, in lower case and without quotes. */
    static Set<String> words(String sql) {
        return names(WORD.matcher(sql).results().map(word -> word.group()).toList());
    }

    /** Returns the names of the functions and procedures that SQL text may call, in lower case. */
    static Set<String> calls(String sql) {
        return names(CALL.matcher(sql)
                .results()
                .map(call -> call.group(call.group(1) == null ? 2 : 1))
                .toList());
    }

    /**
     * Returns the names that may be tables because they follow {@code FROM}, {@code JOIN} or a comma, as they are
     * written.
     */
    static Set<String> reads(String sql) {
        return READ.matcher(sql).results().map(read -> read.group(1)).collect(Collectors.toCollection(TreeSet::new));
    }

    static List<Write> writes(String sql) {
        List<Write> writes = new ArrayList<>();
        for (Matcher write = WRITE.matcher(sql); write.find(); ) {
            String verb = write.group(1).toUpperCase(Locale.ROOT);
            String table = write.group(2);
            Event event =
                    switch (verb) {
                        case "DELETE", "TRUNCATE" -> Event.DELETE;
                        case "UPDATE" -> Event.UPDATE;
                        default -> Event.INSERT;
                    };
            writes.add(new Write(table, event));
            // An INSERT can update rows ON CONFLICT or ON DUPLICATE KEY.
            if (event == Event.INSERT && (!verb.equals("INSERT") || words(sql).contains("update"))) {
                writes.add(new Write(table, Event.UPDATE));
            }
            Matcher joined = JOINED_WRITE.matcher(sql).region(write.start(), sql.length());
            if (joined.lookingAt()) {
                reads(joined.group()).forEach(other -> writes.add(new Write(other, event)));
            }
        }
        return writes;
    }

    /** Whether a routine's body contains dynamic SQL ({@code EXECUTE}). */
    static boolean executesText(String source) {
        return EXECUTES_TEXT.matcher(source).find();
    }

    static boolean usesChance(String sql) {
        return !Collections.disjoint(calls(sql), CHANCE) || words(sql).contains("tablesample");
    }
}
