package dev.freno.change.script;

import dev.freno.change.sql.RefusedException;
import dev.freno.change.sql.RefusedException.Reason;
import dev.freno.change.syntax.SqlStatement;
import dev.freno.change.syntax.SqlTemplate;
import dev.freno.change.syntax.SqlTokenizer.Token;
import dev.freno.change.syntax.TableSource;
import dev.freno.change.table.Dialect;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Divides a script that freno cannot run as a whole into steps for {@code psql} or {@code mysql}, and steps for freno.
 * Each step is a session of its own, so it repeats the earlier settings, and a temporary table becomes an ordinary one.
 * An instance is used once.
 */
final class StepPlanner {
    private static final Set<Reason> NEED_HELPER_TABLE = Set.of(Reason.READS_OWN_WRITES, Reason.NO_USABLE_KEY);

    /** Statements that one session runs, after the settings of the earlier steps. */
    record Step(boolean isForFreno, List<SqlTemplate> settings, List<SqlTemplate> statements) {
        List<SqlTemplate> all() {
            return Stream.concat(settings.stream(), statements.stream()).toList();
        }
    }

    private final ScriptText script;
    private final ScriptAdvisor advisor;
    private final PlanningSession session;
    private final Set<String> causes;
    private final Set<String> notes = new LinkedHashSet<>();
    private final List<Step> steps = new ArrayList<>();

    /** The settings of the earlier steps, and the settings since the last statement of a step. */
    private final List<SqlTemplate> earlierSettings = new ArrayList<>();

    private final List<SqlTemplate> pendingSettings = new ArrayList<>();

    /** The former temporary tables that the script has not dropped: the name as written, by the lower-case name. */
    private final Map<String, String> temporaryTables = new LinkedHashMap<>();

    private boolean mustBeginStep;

    /** Creates a planner that adds any further obstacles to {@code causes}. */
    StepPlanner(ScriptText script, ScriptAdvisor advisor, PlanningSession session, Set<String> causes) {
        this.script = script;
        this.advisor = advisor;
        this.session = session;
        this.causes = causes;
    }

    static boolean mayHelp(Reason reason, ScriptText script) {
        return reason == Reason.UNSUPPORTED_STATEMENT
                || reason == Reason.PROBABLE_MISTAKE
                || NEED_HELPER_TABLE.contains(reason)
                || script.statements().stream().anyMatch(statement -> isRefusedForSeveralChanges(reason, statement));
    }

    /** Whether a statement such as {@code WITH noted AS (UPDATE …) DELETE …} is refused because it has no chunks. */
    private static boolean isRefusedForSeveralChanges(Reason reason, SqlTemplate statement) {
        return (reason == Reason.NOT_LIMITED_TO_CHUNK
                        || reason == Reason.NEEDS_ALL_ROWS
                        || reason == Reason.CHANGES_ROW_TWICE
                        || NEED_HELPER_TABLE.contains(reason))
                && statement.tokenEquals(0, "WITH")
                && IntStream.range(0, statement.tokens.size())
                                .filter(i ->
                                        statement.beginsQuery(i) && statement.isKeyword(i, Set.of("UPDATE", "DELETE")))
                                .count()
                        > 1;
    }

    /** Returns the steps as text that begins with a line break; empty if freno finds none that would work. */
    String describeSteps(Script.Listener listener) throws SQLException {
        for (int i = 0; i < script.size(); i++) {
            if (!addStatement(i)) {
                return "";
            }
        }
        for (String table : temporaryTables.values()) {
            add(false, like(script.size() - 1, "DROP TABLE IF EXISTS " + table));
        }
        for (int i = 0; i < steps.size(); ) {
            int checked = steps.get(i).isForFreno() ? checkStep(i) : 1;
            if (checked < 0) {
                return "";
            }
            i += checked;
        }
        return steps.stream().allMatch(Step::isForFreno) || !haveFixedVariables()
                ? ""
                : new StepPrinter(script, steps, notes).format(listener);
    }

    /** Returns false if the statement prevents a division into steps. */
    private boolean addStatement(int index) throws SQLException {
        SqlTemplate statement = script.statements().get(index);
        StatementKind kind = StatementKind.of(statement);
        switch (kind) {
            case SETTING -> {
                StatementSafetyChecks.RefusalReason objection = SessionSettings.checkSetting(statement);
                if (objection != null && objection.replacement() == null) {
                    return false;
                }
                pendingSettings.add(statement);
            }
            case COMMIT -> {
                pendingSettings.removeIf(StepPlanner::endsAtCommit);
                mustBeginStep |= earlierSettings.removeIf(StepPlanner::endsAtCommit);
            }
            case BEGIN, NEEDLESS -> {}
            case LOCK -> notes.add("The steps leave out the lock, so other sessions can use the table meanwhile.");
            case CHANGE -> add(!changesTemporaryTable(statement) && !copiesLimitedRows(index), statement);
            case QUERY, MAINTENANCE ->
                add(!steps.isEmpty() && steps.get(steps.size() - 1).isForFreno() && !mustBeginStep, statement);
            case TEMPORARY_TABLE -> {
                return addOrdinaryTable(index);
            }
            case PROCEDURE -> {
                noteHowToReplaceLoop(script.written().get(index));
                add(false, script.written().get(index));
            }
            case UPKEEP, FOR_CLIENT -> {
                if (statement.tokenEquals(0, "DROP") && statement.tokenEquals(1, "TABLE")) {
                    statement.tokens.forEach(token -> temporaryTables.remove(keyOf(token.text())));
                }
                add(false, statement);
            }
            case ROLLBACK, OTHER -> {
                return false;
            }
        }
        return true;
    }

    private boolean copiesLimitedRows(int index) throws SQLException {
        BatchLimit limit =
                BatchLimit.findIn(CteInliner.inline(script.statements().get(index)));
        return limit != null
                && limit.needsClient(
                        script.after(index),
                        table -> session.findKey(settingsSoFar().toList(), table));
    }

    private void noteHowToReplaceLoop(SqlTemplate procedure) {
        int change = procedure.findKeyword(0, "DELETE", "UPDATE");
        if (change < procedure.tokens.size() || procedure.tokenEquals(0, "DO")) {
            notes.add("freno can replace a procedure that deletes or updates in a loop: give freno only that statement"
                    + (change < procedure.tokens.size() ? " (line " + procedure.lineOf(change) + ")" : "")
                    + ", without LIMIT, and with values in place of the variables.");
        }
    }

    private static boolean endsAtCommit(SqlTemplate setting) {
        return setting.isPostgres() && setting.isKeyword(1, Set.of("LOCAL", "CONSTRAINTS"));
    }

    private void add(boolean isForFreno, SqlTemplate statement) {
        if (steps.isEmpty() || steps.get(steps.size() - 1).isForFreno() != isForFreno || mustBeginStep) {
            steps.add(new Step(isForFreno, List.copyOf(earlierSettings), new ArrayList<>()));
            mustBeginStep = false;
        }
        List<SqlTemplate> statements = steps.get(steps.size() - 1).statements();
        statements.addAll(pendingSettings);
        earlierSettings.addAll(pendingSettings);
        pendingSettings.clear();
        statements.add(statement);
    }

    /** Returns a new statement that has the line of one of the script's statements. */
    private SqlTemplate like(int index, String text) {
        return new SqlTemplate(script.statements().get(index).syntax, text, script.line(index));
    }

    private static String keyOf(String identifier) {
        return identifier.replaceAll("[`\"]", "").toLowerCase(Locale.ROOT);
    }

    /** Nobody else uses such a table, and its rows are often chosen in a way that freno would refuse. */
    private boolean changesTemporaryTable(SqlTemplate statement) {
        SqlStatement parsed = statement.tree();
        List<? extends TableSource> targets = parsed instanceof SqlStatement.Insert insert
                ? List.of(insert.target())
                : parsed instanceof SqlStatement.Delete delete
                        ? delete.targets()
                        : parsed instanceof SqlStatement.Update update
                                        && (statement.isPostgres()
                                                || update.factors().size() == 1)
                                ? update.factors().subList(0, 1)
                                : List.of();
        return !targets.isEmpty()
                && targets.stream()
                        .allMatch(target -> target instanceof TableSource.Table table
                                && temporaryTables.containsKey(
                                        table.name().last().toLowerCase(Locale.ROOT)));
    }

    /** Replaces a statement that creates or drops a temporary table. Returns false if a real table has that name. */
    private boolean addOrdinaryTable(int index) throws SQLException {
        SqlTemplate statement = script.statements().get(index);
        int keyword = StatementKind.findTemporaryKeyword(statement);
        int at = keyword + 1;
        while (statement.isKeyword(at, Set.of("TABLE", "IF", "NOT", "EXISTS"))) {
            at++;
        }
        int onCommit = statement.findKeyword(at, "COMMIT") - 1;
        boolean hasOnCommit = statement.tokenEquals(onCommit, "ON");
        int end = at + 2 * statement.qualifiedNameAt(at).size() - 1;
        if (end <= at
                || statement.tokenEquals(end, ",")
                || (hasOnCommit && statement.tokenEquals(onCommit + 2, "DELETE"))) {
            return false;
        }
        String name = statement.textOfTokenRange(at, end);
        if (tableExists(name)) {
            causes.add(script.formatRefusal(
                    "an ordinary table could replace the temporary one, but there already is a table " + name
                            + ". Choose another name",
                    index));
            return false;
        }
        if (statement.tokenEquals(0, "DROP")) {
            temporaryTables.remove(keyOf(statement.tokens.get(end - 1).text()));
        } else {
            temporaryTables.put(keyOf(statement.tokens.get(end - 1).text()), name);
        }
        SqlTemplate lasting = hasOnCommit
                ? statement.of(statement.replaceTokens(
                        onCommit, onCommit + (statement.tokenEquals(onCommit + 2, "DROP") ? 3 : 4), ""))
                : statement;
        int first = statement.isKeyword(keyword - 1, Set.of("GLOBAL", "LOCAL")) ? keyword - 1 : keyword;
        add(false, like(index, lasting.replaceTokens(first, keyword + 1, "")));
        notes.add("The steps use an ordinary table in place of each temporary one, and drop it at the end.");
        return true;
    }

    private Stream<SqlTemplate> settingsSoFar() {
        return Stream.concat(earlierSettings.stream(), pendingSettings.stream());
    }

    private boolean tableExists(String name) throws SQLException {
        try (PlanningSession own = session.newSession()) {
            own.applySettings(settingsSoFar()
                    .filter(setting ->
                            SessionSettings.assignedUserVariables(setting).isEmpty())
                    .toList());
            return Dialect.of(own.connection()).hasTable(own.connection(), name);
        }
    }

    /**
     * Checks a step for freno on the tables as they are now, and corrects it. Returns the number of steps from this one
     * on that are settled, or -1 if freno would refuse the step.
     */
    private int checkStep(int index) throws SQLException {
        Step step = steps.get(index);
        if (step.statements().stream().noneMatch(statement -> StatementKind.of(statement) == StatementKind.CHANGE)) {
            steps.set(index, new Step(false, step.settings(), step.statements()));
            return 1;
        }
        ScriptAdvisor.Outcome outcome = advisor.correct(ScriptText.of(step.all(), script.hasLines()));
        List<SqlTemplate> corrected = outcome.script().statements();
        steps.set(index, new Step(true, List.of(), corrected));
        RefusedException refusal = outcome.refusal();
        if (outcome.isAccepted()) {
            return 1;
        }
        if (refusal != null && outcome.refusedStatement() >= 0) {
            int refused = outcome.refusedStatement();
            boolean hasSeveralChanges = isRefusedForSeveralChanges(refusal.reason(), corrected.get(refused));
            int settled = hasSeveralChanges || NEED_HELPER_TABLE.contains(refusal.reason())
                    ? useHelperTables(index, corrected, refused, hasSeveralChanges)
                    : -1;
            if (settled >= 0) {
                causes.add(String.valueOf(refusal.getMessage()));
                return settled;
            }
        }
        boolean mayDependOnEarlierStep = steps.subList(0, index).stream()
                .flatMap(earlier -> earlier.statements().stream())
                .anyMatch(statement ->
                        statement.isKeyword(0, Set.of("CREATE", "ALTER", "RENAME", "SELECT", "DO", "CALL")));
        boolean lacksDefinition = refusal == null || refusal.reason() == Reason.NO_USABLE_KEY;
        if (mayDependOnEarlierStep && lacksDefinition) {
            notes.add("freno can check a step that needs a new table or column only when you run that step.");
            return 1;
        }
        causes.addAll(outcome.causes());
        return -1;
    }

    /**
     * Divides a step at a statement that reads what it changes. Returns the number of settled steps, or -1.
     *
     * @param mayUseClient whether to leave the statement to {@code psql} if helper tables cannot replace it
     */
    private int useHelperTables(int index, List<SqlTemplate> statements, int refused, boolean mayUseClient)
            throws SQLException {
        List<SqlTemplate> before = statements.subList(0, refused);
        List<SqlTemplate> settings = before.stream()
                .filter(statement -> StatementKind.of(statement) == StatementKind.SETTING)
                .toList();
        SqlTemplate statement = statements.get(refused);
        List<HelperTable> helpers;
        try (PlanningSession own = session.newSession()) {
            own.applySettings(settings);
            helpers = HelperTable.of(own.connection(), statement);
        }
        if (helpers.isEmpty() && !mayUseClient) {
            return -1;
        }
        Function<String, SqlTemplate> atLine = text -> new SqlTemplate(statement.syntax, text, statement.lineOf(0));
        List<Step> parts = new ArrayList<>();
        if (before.size() > settings.size()) {
            parts.add(new Step(
                    before.stream().anyMatch(earlier -> StatementKind.of(earlier) == StatementKind.CHANGE),
                    List.of(),
                    before));
        }
        if (helpers.isEmpty()) {
            parts.add(new Step(false, settings, List.of(statement)));
            notes.add("The parts of the WITH statement depend on each other, so psql runs it in one transaction.");
        } else {
            parts.add(new Step(
                    false,
                    settings,
                    helpers.stream()
                            .flatMap(helper -> helper.create().stream())
                            .map(atLine)
                            .toList()));
            parts.add(new Step(
                    true,
                    settings,
                    helpers.stream().map(HelperTable::change).map(atLine).toList()));
            parts.add(new Step(
                    false,
                    settings,
                    helpers.stream()
                            .map(helper -> "DROP TABLE " + helper.name())
                            .map(atLine)
                            .toList()));
        }
        int settled = parts.size();
        if (refused + 1 < statements.size()) {
            parts.add(new Step(true, settings, statements.subList(refused + 1, statements.size())));
        }
        steps.remove(index);
        steps.addAll(index, parts);
        helpers.forEach(helper -> notes.add(helper.caveat()));
        return settled;
    }

    /** A step would compute a variable such as {@code @cutoff} again, and could get another value than an earlier step. */
    private boolean haveFixedVariables() {
        for (SqlTemplate setting : script.statements()) {
            List<String> variables = SessionSettings.assignedUserVariables(setting);
            boolean isConstant = IntStream.range(1, setting.tokens.size())
                    .allMatch(i -> setting.tokens.get(i).isLiteral()
                            || setting.tokens.get(i).kind() == Token.Kind.SIGN
                            || setting.tokenEquals(i - 1, "@"));
            if (variables.isEmpty() || isConstant) {
                continue;
            }
            int first = -1;
            for (int i = 0; i < steps.size(); i++) {
                List<SqlTemplate> all = steps.get(i).all();
                first = first < 0
                                && all.stream()
                                        .anyMatch(statement ->
                                                statement.toString().equals(setting.toString()))
                        ? i
                        : first;
                if (first >= 0
                        && i > first
                        && all.stream()
                                .anyMatch(statement -> !statement.toString().equals(setting.toString())
                                        && usesAny(statement, variables))) {
                    causes.add("the script must be divided between freno and mysql, and each part would compute "
                            + String.join(", ", variables)
                            + " again. Set it to a fixed value, and freno prints the steps");
                    return false;
                }
            }
        }
        return true;
    }

    private static boolean usesAny(SqlTemplate statement, List<String> variables) {
        return IntStream.range(0, statement.tokens.size())
                .mapToObj(i -> UserVariables.variableAtToken(statement, i))
                .anyMatch(used -> variables.stream().anyMatch(used::equalsIgnoreCase));
    }
}
