package dev.freno.change.script;

import dev.freno.change.catalog.Catalog;
import dev.freno.change.catalog.Routine;
import dev.freno.change.catalog.TableId;
import dev.freno.change.plan.FiredTriggers;
import dev.freno.change.plan.effects.ExpressionEffects;
import dev.freno.change.plan.effects.SqlCode;
import dev.freno.change.plan.effects.Write;
import dev.freno.change.sql.RefusedException;
import dev.freno.change.syntax.ClockReading;
import dev.freno.change.syntax.Conditions;
import dev.freno.change.syntax.Expression;
import dev.freno.change.syntax.SqlStatement;
import dev.freno.change.syntax.SqlTemplate;
import dev.freno.change.syntax.SqlTokenizer;
import dev.freno.change.syntax.TableSource;
import dev.freno.change.table.Dialect;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;

/**
 * Detects a script whose jobs cannot agree about the time, although freno writes one {@link FixedTime} into their
 * conditions. Either a view, a function, a policy or a trigger reads the clock, or a condition tests a time that an earlier job has stored. Not
 * thread-safe.
 */
final class ClockCheck {
    private static final String POLICY = "a row level security policy of ";

    private final StoredTimes storedTimes = new StoredTimes();
    private int jobsThatDependOnTime;

    /** The first view, function, policy or trigger of the script that reads the clock; empty if there is none. */
    private String hiddenReader = "";

    private boolean isHiddenReaderATrigger;

    /**
     * Checks the statements of the script's next job.
     *
     * @param settings the {@code SET} statements between the previous job and this job
     * @param writes the writes of the job, with which its triggers are found; empty with {@code --allow-triggers}
     * @param wordsOfOtherJobs returns the lower-case words of the statements of the script's other jobs
     * @return the reason to refuse the script; empty if there is none
     */
    String checkJob(
            Connection connection,
            List<SqlTemplate> settings,
            List<SqlTemplate> changes,
            List<Write> writes,
            Supplier<Set<String>> wordsOfOtherJobs)
            throws SQLException {
        Catalog catalog = Catalog.of(connection, Dialect.of(connection));
        boolean dependsOnTime = settings.stream()
                .anyMatch(setting ->
                        !setting.isPostgres() && !ClockReading.findIn(setting).isEmpty());
        for (SqlTemplate change : changes) {
            StoredTimes.Column column = storedTimes.findTestedColumn(connection, change);
            if (column != null) {
                return explainStoredTime(column, change.isPostgres());
            }
            String reader = findHiddenReader(catalog, change);
            hiddenReader = hiddenReader.isEmpty() ? reader : hiddenReader;
            dependsOnTime |= !reader.isEmpty()
                    || !FixedTime.keepConfirmed(connection, FixedTime.findReadings(change, true))
                            .isEmpty();
        }
        for (SqlTemplate change : changes) {
            storedTimes.add(catalog, change);
        }
        SqlTokenizer syntax = changes.get(0).syntax;
        List<TriggerClock> triggers = TriggerClock.findAll(catalog, syntax, writes);
        storedTimes.addIndirect(catalog, syntax, writes, triggers);
        for (TriggerClock clock : triggers) {
            if (clock.testsTime() && clock.selectsRowsFor(wordsOfOtherJobs.get())) {
                dependsOnTime = true;
                isHiddenReaderATrigger |= hiddenReader.isEmpty();
                hiddenReader = hiddenReader.isEmpty()
                        ? "the trigger " + clock.trigger().name()
                        : hiddenReader;
            }
        }
        jobsThatDependOnTime += dependsOnTime ? 1 : 0;
        return hiddenReader.isEmpty() || jobsThatDependOnTime < 2 ? "" : explainHiddenReader();
    }

    private static String explainStoredTime(StoredTimes.Column column, boolean isPostgres) {
        String cause = " the time of each chunk in " + column.table() + "." + column.name()
                + ", but this condition compares that column with the time at which the script began, and so would"
                + " select other rows than in one transaction. ";
        if (!column.trigger().isEmpty()) {
            return "the trigger " + column.trigger() + " of an earlier statement can store" + cause
                    + "Run the statements as two commands. " + FiredTriggers.WAY_OUT;
        }
        return "an earlier statement stores" + cause
                + (isPostgres
                        ? "Write the same fixed time into both statements"
                        : "Begin the script with SET @now = NOW(), and write @now in both statements")
                + ", or run them as two commands";
    }

    private String explainHiddenReader() {
        return hiddenReader
                + " reads the clock again in each chunk, so the statements of this script would not agree about the time,"
                + " and a later one could change rows that were too new for an earlier one. "
                + (isHiddenReaderATrigger
                        ? "If the statements are unrelated, run them as separate commands. " + FiredTriggers.WAY_OUT
                        : "Write its condition into the statements, where freno gives now() one value"
                                + (hiddenReader.startsWith(POLICY) ? ", and use a role that bypasses the policy" : "")
                                + ". If the statements are unrelated, run them as separate commands");
    }

    /** Names a view, function or policy by which the clock decides which rows a statement changes; empty if there is none. */
    private static String findHiddenReader(Catalog catalog, SqlTemplate change) throws SQLException {
        Conditions conditions = Conditions.of(change);
        StringBuilder tests = new StringBuilder();
        for (Expression expression : change.tree().descendants(Expression.class)) {
            for (Expression.Call call : expression.calls()) {
                tests.append(conditions.contains(call.span()) ? call.name().text() + "() " : "");
            }
        }
        String function = findFunction(ExpressionEffects.ofCalls(catalog, change.of(tests.toString())), change);
        if (!function.isEmpty()) {
            return function;
        }
        for (TableSource.Table table : change.tree().descendants(TableSource.Table.class)) {
            TableId id = catalog.resolve(table.name().text());
            boolean isTarget = change.tree() instanceof SqlStatement.Insert insert && table.equals(insert.target());
            if (id != null && id.kind() != TableId.Kind.VIEW && !isTarget && hasPolicyWithClock(catalog, id, change)) {
                return POLICY + id.displayName();
            }
            if (id != null && id.kind() == TableId.Kind.VIEW && !isTarget) {
                ExpressionEffects behind = ExpressionEffects.behind(catalog, change.syntax, id);
                String view = findView(behind.viewDefinitions(), conditions.words());
                String reader = view.isEmpty() ? findFunction(behind, change) : view;
                if (!reader.isEmpty()) {
                    return reader;
                }
                for (ExpressionEffects.IndirectRead read : behind.reads()) {
                    if (hasPolicyWithClock(catalog, read.table(), change)) {
                        return POLICY + read.table().displayName();
                    }
                }
            }
        }
        return "";
    }

    private static boolean hasPolicyWithClock(Catalog catalog, TableId table, SqlTemplate change) throws SQLException {
        for (String condition : catalog.rowSecurityConditions(table)) {
            SqlTemplate policy = change.of(condition);
            ExpressionEffects behind = ExpressionEffects.of(catalog, policy);
            if (FixedTime.isReadByDefinition(policy)
                    || !findFunction(behind, change).isEmpty()
                    || !findView(behind.viewDefinitions(), new SqlCode(policy).words())
                            .isEmpty()) {
                return true;
            }
        }
        return false;
    }

    private static String findFunction(ExpressionEffects effects, SqlTemplate change) {
        for (Routine routine : effects.calledRoutines()) {
            SqlCode body = SqlCode.ofSource(change.syntax, routine.source());
            if (body != null && !ClockReading.findIn(body.sql()).isEmpty()) {
                return "the function " + routine.name() + "()";
            }
        }
        return "";
    }

    /** A column of a view such as {@code now() AS read_at} selects no rows, unless a condition or another view uses it. */
    private static String findView(Map<TableId, SqlCode> definitions, Set<String> testedColumns) {
        for (Map.Entry<TableId, SqlCode> view : definitions.entrySet()) {
            Set<String> used = new HashSet<>(testedColumns);
            definitions.forEach((other, code) -> used.addAll(other.equals(view.getKey()) ? Set.of() : code.words()));
            if (selectsRowsByClock(view.getValue().sql(), used)) {
                return "the view " + view.getKey().displayName();
            }
        }
        return "";
    }

    /** PostgreSQL converts {@code 'today'} when it creates a view, so such a string in a definition is text. */
    private static boolean selectsRowsByClock(SqlTemplate definition, Set<String> testedColumns) {
        SqlTemplate query = definition.splitStatements().stream().findFirst().orElse(definition);
        List<ClockReading> readings = ClockReading.findIn(query).stream()
                .filter(reading -> reading.kind() != ClockReading.Kind.STRING)
                .toList();
        if (readings.isEmpty()) {
            return false;
        }
        try {
            Conditions conditions = Conditions.ofView(query, testedColumns);
            return readings.stream().anyMatch(reading -> conditions.contains(reading.span()));
        } catch (RefusedException notInGrammar) {
            return true;
        }
    }
}
