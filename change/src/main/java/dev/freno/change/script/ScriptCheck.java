package dev.freno.change.script;

import dev.freno.change.script.StatementSafetyChecks.RefusalReason;
import dev.freno.change.sql.RefusedException;
import dev.freno.change.sql.RefusedException.Reason;
import dev.freno.change.syntax.Query;
import dev.freno.change.syntax.SqlStatement;
import dev.freno.change.syntax.SqlTemplate;
import dev.freno.change.syntax.With;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Checks the text of all statements of a script at once, so that one message names each obstacle, and one suggested
 * script removes them all.
 */
final class ScriptCheck {
    private static final int MAX_QUOTED_FOR_ONE_CAUSE = 10;

    private final ScriptText script;
    private final List<StatementKind> kinds;
    private final PlanningSession session;

    /** The statements that are refused, by the cause. */
    private final Map<String, List<Integer>> refused = new LinkedHashMap<>();

    private boolean hasRemedy = true;
    private Reason reason = Reason.PROBABLE_MISTAKE;

    ScriptCheck(ScriptText script, List<StatementKind> kinds, PlanningSession session) {
        this.script = script;
        this.kinds = kinds;
        this.session = session;
    }

    /**
     * Refuses the script if the text of a statement shows an obstacle.
     *
     * @throws RefusedException with a suggested replacement that is not validated yet
     * @throws SQLException if the server rejects a statement that freno does not understand
     */
    void check() throws SQLException {
        List<String> advice = new ArrayList<>();
        int openTransaction = -1;
        for (int i = 0; i < script.size(); i++) {
            StatementKind kind = kinds.get(i);
            openTransaction = kind == StatementKind.BEGIN ? i : kind == StatementKind.COMMIT ? -1 : openTransaction;
            RefusalReason objection = findObjection(i);
            String replacement = objection == null ? script.statements().get(i).toString() : objection.replacement();
            if (objection != null) {
                refused.computeIfAbsent(objection.cause(), cause -> new ArrayList<>())
                        .add(i);
                reason = kind == StatementKind.CHANGE ? reason : Reason.UNSUPPORTED_STATEMENT;
            }
            hasRemedy &= replacement != null;
            if (replacement != null && !replacement.isEmpty()) {
                advice.add(replacement);
            }
        }
        if (openTransaction >= 0 && refused.isEmpty()) {
            refused.put(
                    "the script does not commit this transaction, but freno commits each chunk",
                    List.of(openTransaction));
            advice.add("COMMIT");
        }
        if (!refused.isEmpty()) {
            throw new RefusedException(reason, describeCauses(), hasRemedy ? advice : List.of());
        }
    }

    /** Refuses only what is not in freno's grammar, for statements that freno has built from the command's options. */
    void checkSyntax() throws SQLException {
        for (int i = 0; i < script.size(); i++) {
            parse(i);
        }
    }

    private String describeCauses() {
        List<String> lines = new ArrayList<>();
        refused.forEach((cause, statements) -> {
            lines.add(cause + ":");
            statements.stream().limit(MAX_QUOTED_FOR_ONE_CAUSE).forEach(i -> lines.add("  " + script.quote(i)));
            if (statements.size() > MAX_QUOTED_FOR_ONE_CAUSE) {
                lines.add("  and " + (statements.size() - MAX_QUOTED_FOR_ONE_CAUSE) + " more");
            }
        });
        return String.join("\n", lines);
    }

    private @Nullable RefusalReason findObjection(int index) throws SQLException {
        SqlTemplate statement = script.statements().get(index);
        return switch (kinds.get(index)) {
            case BEGIN, COMMIT, MAINTENANCE -> null;
            case SETTING -> SessionSettings.checkSetting(statement);
            case CHANGE -> checkChange(index);
            case QUERY -> checkQuery(index);
            case UPKEEP -> new RefusalReason("freno does not run this kind of maintenance or report", "");
            case FOR_CLIENT ->
                new RefusalReason(
                        StatementKind.isInsertOfValues(statement)
                                ? "INSERT … VALUES takes no rows from a table, so freno cannot split it"
                                : "freno does not run this, because it cannot be split into chunks",
                        null);
            case PROCEDURE ->
                new RefusalReason("freno does not run procedures, because it cannot split their statements", null);
            case TEMPORARY_TABLE ->
                new RefusalReason("a temporary table exists in one session, but freno uses several", null);
            case LOCK -> new RefusalReason("freno cannot hold a lock on a table, because it commits each chunk", null);
            case NEEDLESS -> new RefusalReason("freno paces and reports its work itself, so this is not needed", "");
            case ROLLBACK ->
                new RefusalReason("freno commits each chunk, so it cannot roll a script back. Use --dry-run", null);
            case OTHER -> new RefusalReason(explainOtherStatement(statement), null);
        };
    }

    /** Never advises to just remove the statement, which may fill a table that a later {@code NOT IN} reads. */
    private static String explainOtherStatement(SqlTemplate statement) {
        String client = statement.isPostgres() ? "psql" : "mysql";
        String text = statement.toString();
        if (!text.matches("(?is)(\\\\|source\\b).*")) {
            return "freno executes only DELETE, UPDATE, INSERT … SELECT, SELECT, SET, ANALYZE and VACUUM. Check the"
                    + " spelling. " + StatementKind.describeHowToRunInPlace(statement);
        }
        String cause = "this is a command of " + client + ", and freno executes only SQL. ";
        if (text.matches("(?is)(source|\\\\(\\.|ir?|include(_relative)?))\\s.*")) {
            return cause + "Write the statements of that file in its place";
        }
        if (text.matches("(?is)\\\\(c|connect|r|u)\\s.*")) {
            return cause + "Run the statements after it as a command of their own, with that database in --database";
        }
        return cause
                + "Remove it only if no later statement depends on it. Otherwise, write its result into the script";
    }

    private @Nullable RefusalReason checkQuery(int index) throws SQLException {
        boolean locksRows = parse(index).descendants(Query.class).stream().anyMatch(query -> query.locking() != null);
        return locksRows
                ? new RefusalReason(
                        "freno cannot keep rows locked, because it commits each chunk. Remove the clause that locks them",
                        null)
                : StatementSafetyChecks.checkSessionState(script.statements().get(index));
    }

    private @Nullable RefusalReason checkChange(int index) throws SQLException {
        SqlStatement parsed = parse(index);
        SqlTemplate statement = script.statements().get(index);
        if (!statement.chunkPlaceholderIndexes().isEmpty()) {
            return StatementSafetyChecks.checkSessionState(statement);
        }
        // A misspelt WHERE can pass for an alias. PostgreSQL also rejects LIMIT here, but freno has better advice.
        boolean lacksWhere = parsed instanceof SqlStatement.Delete delete
                && delete.where() == null
                && delete.targets().get(0).alias() != null
                && delete.limit() == null;
        RefusalReason objection = StatementSafetyChecks.checkDataChange(
                CteInliner.inline(statement),
                script.after(index),
                table -> session.findKey(findSettingsBefore(index), table));
        // The suggested replacement has its WITH queries inlined, which could hide a misspelt column from the server.
        if (lacksWhere || (objection != null && !parsed.descendants(With.class).isEmpty())) {
            askServer(index);
        }
        return objection;
    }

    /** Parses a statement. If it is not in freno's grammar, the server's error is more helpful, if there is one. */
    private SqlStatement parse(int index) throws SQLException {
        try {
            return script.parse(index);
        } catch (RefusedException unknown) {
            if (unknown.reason() == Reason.UNSUPPORTED_SYNTAX) {
                askServer(index);
            }
            boolean setsPsqlVariable = IntStream.range(0, index)
                    .anyMatch(i -> kinds.get(i) == StatementKind.OTHER
                            && script.statements().get(i).toString().startsWith("\\set "));
            String advice = setsPsqlVariable
                    ? ". freno does not replace the variables of psql. Write their values into the statements, and remove \\set"
                    : "";
            throw new RefusedException(
                    unknown.reason(),
                    unknown.getMessage() + advice + ":\n  "
                            + ScriptText.abbreviate(
                                    script.statements().get(index).toString()),
                    unknown);
        }
    }

    /** Asks on a session of its own, with the script's earlier settings. An earlier obstacle without a remedy could create a table. */
    private void askServer(int index) throws SQLException {
        if (!hasRemedy) {
            return;
        }
        try (PlanningSession own = session.newSession()) {
            own.applySettings(findSettingsBefore(index));
            ServerCheck.requireValid(own.connection(), script, index);
        }
    }

    private List<SqlTemplate> findSettingsBefore(int index) {
        return IntStream.range(0, index)
                .filter(i -> kinds.get(i) == StatementKind.SETTING)
                .mapToObj(script.statements()::get)
                .filter(setting -> SessionSettings.checkSetting(setting) == null)
                .toList();
    }
}
