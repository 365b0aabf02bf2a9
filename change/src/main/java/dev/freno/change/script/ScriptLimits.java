package dev.freno.change.script;

import dev.freno.change.sql.RefusedException;
import dev.freno.change.sql.RefusedException.Reason;
import dev.freno.change.syntax.SqlTemplate;
import dev.freno.change.syntax.SqlTokenizer;
import java.util.List;
import java.util.Locale;

/** The limits on the input of {@code freno change}. Below them, checking a script takes time in proportion to its size. */
public final class ScriptLimits {
    /** MariaDB accepts no longer statement by default ({@code max_allowed_packet}). */
    public static final int MAX_MEBIBYTES = 16;

    static final int MAX_STATEMENTS = 5_000;

    /** The constants of an {@code IN} list count as one token. */
    static final int MAX_TOKENS_OF_STATEMENT = 50_000;

    public static final String ADVICE = "Load the keys of the rows into a table, and use one statement with the"
            + " condition id IN (SELECT id FROM that_table). Or divide the script among several commands";

    private ScriptLimits() {}

    static void checkSize(List<String> texts) {
        if (texts.stream().mapToLong(String::length).sum() > (long) MAX_MEBIBYTES << 20) {
            throw tooLarge("the script is larger than " + MAX_MEBIBYTES + " MiB");
        }
    }

    static void checkNumberOfStatements(int statements) {
        if (statements > MAX_STATEMENTS) {
            throw tooLarge(String.format(Locale.ROOT, "the script has more than %,d statements", MAX_STATEMENTS));
        }
    }

    static void checkStatement(SqlTemplate statement) {
        int depth = 0;
        for (int i = 0; i < statement.tokens.size(); i++) {
            depth += statement.tokenEquals(i, "(") ? 1 : statement.tokenEquals(i, ")") ? -1 : 0;
            if (depth > SqlTokenizer.MAX_DEPTH_OF_INPUT) {
                throw SqlTokenizer.nestedTooDeeply(statement.lineOf(i));
            }
        }
        if (statement.tokens.size() > MAX_TOKENS_OF_STATEMENT && !StatementKind.isInsertOfValues(statement)) {
            throw tooLarge(String.format(
                    Locale.ROOT,
                    "line %d: the statement has more than %,d words and symbols, not counting the constants of IN (…)",
                    statement.lineOf(0),
                    MAX_TOKENS_OF_STATEMENT));
        }
    }

    private static RefusedException tooLarge(String problem) {
        return new RefusedException(Reason.INPUT_TOO_LARGE, problem + ". " + ADVICE);
    }
}
