package dev.freno.change.syntax;

import dev.freno.change.sql.RefusedException;
import dev.freno.change.sql.RefusedException.Reason;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Checks MySQL's optimizer hints. freno drops them like other comments, which is only right for hints that merely
 * choose a query plan. {@code SET_VAR(foreign_key_checks = OFF)}, for example, changes which rows are deleted.
 */
public final class OptimizerHints {
    /** The hints that only choose a plan or limit the time, without the prefix {@code NO_}. */
    private static final Set<String> PLAN_HINTS = TokenCursor.words("""
            BKA BNL DERIVED_CONDITION_PUSHDOWN GROUP_INDEX HASH_JOIN ICP INDEX INDEX_MERGE JOIN_FIXED_ORDER JOIN_INDEX
            JOIN_ORDER JOIN_PREFIX JOIN_SUFFIX MAX_EXECUTION_TIME MERGE MRR ORDER_INDEX QB_NAME RANGE_OPTIMIZATION
            RESOURCE_GROUP ROWID_FILTER SEMIJOIN SKIP_SCAN SPLIT_MATERIALIZED SUBQUERY""");

    /** The variables that only choose a plan or size a buffer. */
    private static final Pattern PLAN_VARIABLE = Pattern.compile(
            "(?i)\\s*+(optimizer_switch|range_optimizer_max_mem_size|(sort|join|read|read_rnd)_buffer_size"
                    + "|(tmp|max_heap)_table_size)\\s*+=");

    private static final Pattern HINT = Pattern.compile("(?i)\\b(?:NO_)?(\\w++)\\s*+\\(");

    private OptimizerHints() {}

    /** Refuses a statement, as written with its comments, if a hint can change its result. */
    public static void check(SqlTemplate statement) {
        for (String hints : statement.syntax.optimizerHints(statement.toString())) {
            Matcher hint = HINT.matcher(hints);
            while (hint.find()) {
                String name = hint.group(1).toUpperCase(Locale.ROOT);
                boolean setsPlanVariable = name.equals("SET_VAR")
                        && PLAN_VARIABLE
                                .matcher(hints)
                                .region(hint.end(), hints.length())
                                .lookingAt();
                if (!PLAN_HINTS.contains(name) && !setsPlanVariable) {
                    throw new RefusedException(
                            Reason.UNSUPPORTED_SYNTAX,
                            "line " + statement.lineOf(0) + ": freno cannot pass the optimizer hint " + name
                                    + " on to the chunks. Remove it. If it sets a variable, set that variable before the statement,"
                                    + " and set it back afterwards");
                }
            }
        }
    }
}
