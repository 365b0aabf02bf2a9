package dev.freno.change.plan.check;

import dev.freno.change.catalog.Catalog;
import dev.freno.change.catalog.Routine;
import dev.freno.change.catalog.TableId;
import dev.freno.change.plan.effects.ExpressionEffects;
import dev.freno.change.plan.effects.ExpressionEffects.IndirectRead;
import dev.freno.change.plan.effects.JobEffects;
import dev.freno.change.plan.effects.Names;
import dev.freno.change.plan.effects.SqlCode;
import dev.freno.change.sql.RefusedException;
import dev.freno.change.sql.RefusedException.Reason;
import dev.freno.change.syntax.DynamicSql;
import dev.freno.change.syntax.SqlTemplate;
import dev.freno.change.syntax.SqlTokenizer;
import dev.freno.change.syntax.SystemCatalogs;
import java.sql.SQLException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Refuses a writing PostgreSQL trigger if a routine with {@code EXECUTE} can see the chunks. The other checks cannot follow
 * a value through such a routine, nor through one whose source freno cannot read.
 */
final class DynamicTriggerCheck {
    /** Matches the text {@code 'UPDATE %I SET …'}, but not the {@code 'UPDATE'} that a trigger compares with {@code TG_OP}. */
    private static final Pattern WRITING_SQL = Pattern.compile("(?i)\\b(INSERT|UPDATE|DELETE|MERGE)\\s");

    private static final Pattern TRIGGER_TABLE = Pattern.compile("\"?\\b" + DynamicSql.TRIGGER_TABLE + "\\b\"?");
    private static final Pattern UNKNOWN_SCHEMA = Pattern.compile("\"?\\b" + DynamicSql.UNKNOWN + "\\w*\"?\\.");
    private static final Pattern BEFORE_QUERIED_TABLE = Pattern.compile("(?i)\\b(FROM|JOIN)\\b[\\s,]*");
    private static final Pattern BEFORE_DELETED_TABLE = Pattern.compile("(?i)\\bDELETE\\s+FROM\\b");

    /** Matches stored text, unless that text is part of the name of a table or a channel. */
    private static final Pattern STORED_SQL = Pattern.compile(
            "(?i)(?<!\\b(INTO|UPDATE|FROM|TABLE|EXISTS|NOTIFY)\\s{1,9}|[\\w.\"])" + DynamicSql.STORED + "(?![\\w.\"])");

    private static final Pattern STRING = Pattern.compile("'[^']*'");

    /** A comma after a space does not count: it separates the texts of a variable, which may be names of tables. */
    private static final Pattern CALL_OF_UNKNOWN_ROUTINE = Pattern.compile(
            "(?i)(\\b(SELECT|CALL)\\s|[-+*/|=(]|\\S,)\\s*[\\w.\"]*" + DynamicSql.UNKNOWN + "[\\w\"]*\\s*\\(");

    /** The functions of PostgreSQL and of its extension tablefunc that run a query from an argument. */
    private static final Pattern QUERYING_FUNCTION = Pattern.compile("\\w+_to_xml\\w*|ts_stat|crosstab\\d?|connectby");

    /**
     * A routine that has {@code EXECUTE}.
     *
     * @param sql its source, followed by the SQL that it executes
     * @param hidesSql whether it executes SQL that its source does not show, as from a table
     */
    private record DynamicRoutine(
            String name, SqlTemplate sql, ExpressionEffects calls, boolean writes, boolean hidesSql) {}

    private final Catalog catalog;
    private final JobEffects effects;
    private final SqlTokenizer syntax;
    private final AddingTriggerCheck queries;

    DynamicTriggerCheck(Catalog catalog, JobEffects effects, SqlTokenizer syntax, AddingTriggerCheck queries) {
        this.catalog = catalog;
        this.effects = effects;
        this.syntax = syntax;
        this.queries = queries;
    }

    /** Returns the lower-case names of the trigger's routines that have {@code EXECUTE} and write. */
    Set<String> check(Routine trigger) throws SQLException {
        ExpressionEffects code = ExpressionEffects.ofRoutine(catalog, syntax, trigger);
        refuseRoutineWithoutSource(trigger, code);
        List<DynamicRoutine> routines = findDynamicRoutines(trigger, code);
        Set<String> writers = routines.stream()
                .filter(DynamicRoutine::writes)
                .map(DynamicRoutine::name)
                .collect(Collectors.toSet());
        boolean writes = !writers.isEmpty() || !code.writingRoutines().isEmpty();
        if (writes && routines.stream().anyMatch(DynamicRoutine::hidesSql)) {
            throw new RefusedException(
                    Reason.NEEDS_ALL_ROWS,
                    "the trigger " + trigger.name() + " has EXECUTE of SQL that is known only at run time."
                            + " If that SQL reads rows that the job changes, the trigger may leave other values in chunks"
                            + " than with the plain statement");
        }
        if (!writers.isEmpty() && trigger.firing().isPerStatement()) {
            throw refusal(trigger, "runs once for each statement");
        }
        for (DynamicRoutine routine : routines) {
            if (writes && mayReadChangedRows(routine)) {
                throw refusal(trigger, "may read rows that later chunks change");
            }
        }
        return writers;
    }

    private static void refuseRoutineWithoutSource(Routine trigger, ExpressionEffects code) {
        for (Routine routine : code.calledRoutines()) {
            boolean runsQuery = routine.source() == null
                    && QUERYING_FUNCTION.matcher(routine.name()).matches();
            if (runsQuery || routine.behavior() == Routine.Behavior.UNKNOWN) {
                throw new RefusedException(
                        Reason.NEEDS_ALL_ROWS,
                        "the trigger " + trigger.name()
                                + (routine.equals(trigger)
                                        ? " has code that"
                                        : " calls " + routine.name() + "(), whose code")
                                + " freno cannot read. If that code reads rows that the job changes, the trigger may leave"
                                + " other values in chunks than with the plain statement");
            }
        }
    }

    private static RefusedException refusal(Routine trigger, String cause) {
        return new RefusedException(
                Reason.NEEDS_ALL_ROWS,
                "the trigger " + trigger.name() + " writes, " + cause + ", and has EXECUTE, which freno cannot analyse."
                        + " In chunks, it may leave other values than with the plain statement");
    }

    private List<DynamicRoutine> findDynamicRoutines(Routine trigger, ExpressionEffects code) throws SQLException {
        List<DynamicRoutine> found = new ArrayList<>();
        Set<Routine> visited = new HashSet<>();
        Deque<Routine> pending = new ArrayDeque<>(code.calledRoutines());
        while (!pending.isEmpty()) {
            Routine routine = pending.pop();
            SqlCode source = visited.add(routine) ? SqlCode.ofSource(syntax, routine.source()) : null;
            if (source != null && source.sql().containsKeyword(Set.of("EXECUTE"))) {
                DynamicSql dynamic = new DynamicSql(source.sql(), findTextInputs(trigger, routine, source.sql()));
                SqlTemplate sql = withExecutedSql(source.sql(), dynamic);
                ExpressionEffects calls = ExpressionEffects.ofCalls(catalog, sql);
                List<String> commands =
                        dynamic.findCommands().stream().map(String::strip).toList();
                String hiddenVerb = dynamic.hasSqlInLiteral() ? DynamicSql.STORED : DynamicSql.UNKNOWN;
                boolean hidesVerb = commands.stream()
                        .anyMatch(text -> text.startsWith(hiddenVerb)
                                || CALL_OF_UNKNOWN_ROUTINE.matcher(text).find());
                boolean hidesSql = hidesVerb
                        || commands.stream()
                                .map(text -> STRING.matcher(text).replaceAll("''"))
                                .anyMatch(STORED_SQL.asPredicate());
                boolean writes = hidesVerb
                        || !source.changes().isEmpty()
                        || !calls.writingRoutines().isEmpty()
                        || hasWritingText(source.sql());
                found.add(new DynamicRoutine(Names.normalize(routine.name()), sql, calls, writes, hidesSql));
                pending.addAll(calls.calledRoutines());
            }
        }
        return found;
    }

    private DynamicSql.TextInputs findTextInputs(Routine trigger, Routine routine, SqlTemplate source)
            throws SQLException {
        List<String> names = new ArrayList<>(catalog.textParameters(routine));
        for (Routine function : ExpressionEffects.ofCalls(catalog, source).calledRoutines()) {
            if (function.source() != null
                    && ExpressionEffects.ofRoutine(catalog, syntax, function).reads().stream()
                            .anyMatch(read -> !SystemCatalogs.includes(
                                    source.of(read.table().name()).qualifiedNameAt(0)))) {
                names.add(function.name());
            }
        }
        return new DynamicSql.TextInputs(toUpperCase(names), toUpperCase(catalog.textColumnsOfTrigger(trigger)));
    }

    private static Set<String> toUpperCase(List<String> names) {
        return names.stream()
                .filter(name -> !name.isEmpty())
                .map(name -> name.toUpperCase(Locale.ROOT))
                .collect(Collectors.toSet());
    }

    /** The job's table and its schema stand in for the trigger's table and for an unknown schema. */
    private SqlTemplate withExecutedSql(SqlTemplate source, DynamicSql dynamic) {
        List<String> name = source.of(effects.table().name()).qualifiedNameAt(0);
        String table = name.get(name.size() - 1);
        String schema = name.size() > 1 ? quote(name.get(0)) + "." : "";
        StringBuilder sql = new StringBuilder(source.toString());
        for (String text : dynamic.findTexts()) {
            String resolved = TRIGGER_TABLE
                    .matcher(UNKNOWN_SCHEMA.matcher(text).replaceAll(Matcher.quoteReplacement(schema)))
                    .replaceAll(Matcher.quoteReplacement(quote(table)))
                    .replace(DynamicSql.TRIGGER_TABLE, table);
            // The pieces of a variable's text are separated by commas.
            Matcher tables = BEFORE_QUERIED_TABLE.matcher(resolved);
            if (SqlCode.ofSource(syntax, resolved) != null) {
                sql.append("\n;").append(tables.replaceAll("$1 "));
            } else if (tables.find()) {
                sql.append("\n;SELECT FROM ").append(DynamicSql.UNKNOWN);
            }
        }
        return source.of(sql.toString());
    }

    private static String quote(String name) {
        return '"' + name.replace("\"", "\"\"") + '"';
    }

    private static boolean hasWritingText(SqlTemplate source) {
        return source.splitStatements().stream()
                .filter(step -> !step.containsKeyword(Set.of("RAISE")))
                .flatMap(step -> step.tokens.stream())
                .anyMatch(token ->
                        token.isLiteral() && WRITING_SQL.matcher(token.text()).find());
    }

    private boolean mayReadChangedRows(DynamicRoutine routine) throws SQLException {
        ExpressionEffects named = ExpressionEffects.of(catalog, routine.sql());
        Set<TableId> tables = new HashSet<>(Set.of(effects.table()));
        named.reads().stream()
                .filter(effects::statementChanges)
                .map(IndirectRead::table)
                .forEach(tables::add);
        for (TableId view : named.viewDefinitions().keySet()) {
            if (readsChangedRows(ExpressionEffects.behind(catalog, syntax, view))) {
                tables.add(view);
            }
        }
        String withoutDeletes =
                BEFORE_DELETED_TABLE.matcher(routine.sql().toString()).replaceAll("DELETE");
        return readsChangedRows(routine.calls())
                || routine.sql().of(withoutDeletes).splitStatements().stream()
                        .anyMatch(statement -> queriesUnknownTable(statement)
                                || tables.stream().anyMatch(table -> queries.queriesOtherRows(statement, table)));
    }

    private boolean readsChangedRows(ExpressionEffects code) {
        return code.reads().stream().anyMatch(effects::statementChanges);
    }

    /** A plain {@code SELECT … FOR UPDATE} is taken for the lock on a counter that the trigger itself changes. */
    private static boolean queriesUnknownTable(SqlTemplate statement) {
        boolean locksRows =
                statement.isKeyword(0, Set.of("SELECT")) && statement.findKeyword(0, "FOR") < statement.tokens.size();
        return !locksRows
                && IntStream.range(0, statement.tokens.size())
                        .filter(i -> statement.isKeyword(i, Set.of("FROM", "JOIN", "USING", "ONLY")))
                        .anyMatch(i -> isUnknownName(statement, i + 1));
    }

    /** A sign in place of a name begins a placeholder of the trigger's own, such as {@code <table>}. */
    private static boolean isUnknownName(SqlTemplate sql, int token) {
        return token < sql.tokens.size()
                && (sql.tokens.get(token).text().matches("[<{\\[:@#?%]")
                        || sql.qualifiedNameAt(token).stream().anyMatch(part -> part.contains(DynamicSql.UNKNOWN)));
    }
}
