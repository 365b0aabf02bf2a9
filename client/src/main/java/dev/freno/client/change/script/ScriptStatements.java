package dev.freno.client.change.script;

import dev.freno.client.change.script.StatementSafetyChecks.RefusalReason;
import dev.freno.client.change.sql.RefusedException;
import dev.freno.client.change.sql.RefusedException.Reason;
import dev.freno.client.change.sql.SqlTemplate;
import dev.freno.client.change.sql.SqlTokenizer;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Splits the text of a script into statements, and applies the checks that need no database connection. */
final class ScriptStatements {
    private static final String BYTE_ORDER_MARK = "\uFEFF";
    private static final int LONGEST_QUOTATION = 200;

    private ScriptStatements() {}

    /** Splits SQL texts into statements, which keep their comments and lines. */
    static List<SqlTemplate> parse(SqlTokenizer tokenizer, List<String> texts) {
        return texts.stream()
                .map(text -> new SqlTemplate(tokenizer, text.startsWith(BYTE_ORDER_MARK) ? text.substring(1) : text))
                .flatMap(text -> text.splitStatements().stream())
                .toList();
    }

    static boolean isBegin(SqlTemplate statement) {
        return statement.toString().matches("(?i)BEGIN( WORK| TRANSACTION)?|START TRANSACTION")
                || statement.toString().matches("(?i)SET (SESSION |@@)?autocommit ?= ?(0|OFF|FALSE)");
    }

    static boolean isCommit(SqlTemplate statement) {
        return statement.toString().matches("(?i)(COMMIT|END)( WORK| TRANSACTION)?")
                || statement.toString().matches("(?i)SET (SESSION |@@)?autocommit ?= ?(1|ON|TRUE)");
    }

    /**
     * Checks all statements of a script at once, so that a single suggested script can fix every problem.
     *
     * @throws RefusedException if a statement is refused; the suggested replacement is not validated yet
     */
    static void checkAllStatements(List<SqlTemplate> statements) {
        List<String> causes = new ArrayList<>();
        List<String> advice = new ArrayList<>();
        boolean hasRemedy = true;
        SqlTemplate open = null;
        for (SqlTemplate statement : statements) {
            open = isBegin(statement) ? statement : isCommit(statement) ? null : open;
            RefusalReason objection = checkStatement(statement);
            String replacement = objection == null ? statement.toString() : objection.replacement();
            if (objection != null) {
                causes.add(formatRefusal(objection.cause(), statement));
            }
            hasRemedy &= replacement != null;
            if (replacement != null && !replacement.isEmpty()) {
                advice.add(replacement);
            }
        }
        if (open != null && causes.isEmpty()) {
            causes.add(
                    formatRefusal("the script does not commit this transaction, but freno commits each chunk", open));
            advice.add("COMMIT");
        }
        if (!causes.isEmpty()) {
            throw new RefusedException(
                    Reason.UNSUPPORTED_STATEMENT, String.join("\n", causes), hasRemedy ? advice : List.of());
        }
    }

    private static @Nullable RefusalReason checkStatement(SqlTemplate statement) {
        if (isBegin(statement) || isCommit(statement)) {
            return null;
        }
        if (statement.isKeyword(0, Set.of("ROLLBACK", "ABORT"))) {
            return new RefusalReason("freno commits each chunk, so it cannot roll a script back. Use --dry-run", null);
        }
        if (SessionSettings.isSessionSettingStatement(statement)) {
            return SessionSettings.checkSetting(statement);
        }
        if (!StatementSafetyChecks.changesRows(statement)) {
            return StatementSafetyChecks.refuseUnsupportedStatement(statement);
        }
        return statement.chunkPlaceholderIndexes().isEmpty()
                ? StatementSafetyChecks.checkDataChange(CteInliner.inline(statement))
                : StatementSafetyChecks.checkSessionState(statement);
    }

    /** Formats the reason for a refusal, followed by the abbreviated statement on a new line. */
    static String formatRefusal(String cause, SqlTemplate statement) {
        return cause + ":\n  " + abbreviate(statement.toString());
    }

    static String abbreviate(String sql) {
        return sql.length() > LONGEST_QUOTATION ? sql.substring(0, LONGEST_QUOTATION) + " …" : sql;
    }
}
