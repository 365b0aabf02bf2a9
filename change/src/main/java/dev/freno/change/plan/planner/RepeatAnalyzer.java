package dev.freno.change.plan.planner;

import dev.freno.change.catalog.Catalog.TriggerEvent;
import dev.freno.change.catalog.TableId;
import dev.freno.change.plan.RepeatSafety;
import dev.freno.change.plan.RepeatSafety.DoneMark;
import dev.freno.change.plan.RepeatSafety.Level;
import dev.freno.change.plan.effects.ChunkedStatement;
import dev.freno.change.plan.effects.ConditionTerm;
import dev.freno.change.plan.effects.ExpressionEffects;
import dev.freno.change.plan.effects.JobEffects;
import dev.freno.change.plan.effects.Names;
import dev.freno.change.plan.effects.Read;
import dev.freno.change.syntax.Expression;
import dev.freno.change.syntax.RowSelection;
import dev.freno.change.syntax.SqlStatement;
import dev.freno.change.syntax.SqlStatement.Assignment;
import dev.freno.change.syntax.SqlTemplate;
import dev.freno.change.syntax.TableSource.Factor;
import dev.freno.change.syntax.TableSource.Table;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** The one place that decides whether a job is safe to repeat. Whatever it cannot prove is {@link Level#UNSAFE}. */
public final class RepeatAnalyzer {
    /** The spellings of the time at which the transaction began, which is another one in each chunk. */
    private static final Pattern TIME = Pattern.compile(
            "(?i)\\b(now|today|age|localtime(stamp)?|current_(date|time|timestamp)|transaction_timestamp)\\b");

    private final JobEffects effects;
    private final List<String> key;

    public RepeatAnalyzer(JobEffects effects, List<String> key) {
        this.effects = effects;
        this.key = key;
    }

    /** Judges a delete, update or move, given its {@code DELETE} or {@code UPDATE}. */
    public RepeatSafety ofJobWithCondition(ChunkedStatement statement) throws SQLException {
        boolean selectsSameRows = effects.terms().stream()
                .allMatch(term -> !term.isRandom() && effects.findConflict(term.allReads()) == null);
        if (statement.targets().get(0).assignments().isEmpty()) {
            return new RepeatSafety(selectsSameRows ? Level.SAME_RESULT : Level.PROCESSED_ROWS_ARE_GONE);
        }
        DoneMark doneMark = selectsSameRows && key.isEmpty() ? findDoneMark(statement) : null;
        if (selectsSameRows && assignsSameValuesAgain()) {
            return new RepeatSafety(Level.SAME_RESULT, "", Set.of(), doneMark);
        }
        // A chunk tests the guard by the old keys of its rows, so the keys must stay.
        String guard =
                selectsSameRows && !effects.mayChangeColumns(key) ? findGuardCondition(statement, effects.terms()) : "";
        return new RepeatSafety(
                guard.isEmpty() ? Level.UNSAFE : Level.IF_CHANGED_ROWS_STOP_MATCHING, guard, Set.of(), doneMark);
    }

    /**
     * The application can make an updated row match again, so the new values must not depend on the old ones. And a term
     * such as {@code seen < now()} is no mark, because it becomes true again by itself.
     */
    private @Nullable DoneMark findDoneMark(ChunkedStatement update) throws SQLException {
        if (readsAssignedColumn()) {
            return null;
        }
        List<ConditionTerm> lasting =
                effects.terms().stream().filter(term -> !readsTime(term)).toList();
        String guard = findGuardCondition(update, lasting);
        if (!guard.isEmpty()) {
            return new DoneMark(guard, "");
        }
        List<Assignment> assignments = update.targets().get(0).assignments();
        for (Assignment assignment : assignments) {
            Expression test = lasting.stream()
                    .map(ConditionTerm::expression)
                    .filter(term -> wordsAfterColumn(term).equals(List.of("IS", "NULL"))
                            && update.columnsOf(assignment).containsAll(findColumns(term)))
                    .findFirst()
                    .orElse(null);
            if (test == null
                    || assignment.columns().size() > 1
                    || !assignment.subscripts().isEmpty()) {
                continue;
            }
            if (assignment.value().text().equalsIgnoreCase("DEFAULT")) {
                return new DoneMark(test.text(), "");
            }
            // Skipping a row is only invisible if no trigger would have fired for it, and no other column would change.
            if (assignments.size() == 1 && assignsSameValuesAgain()) {
                return new DoneMark(test.text(), assignment.value().text());
            }
        }
        return null;
    }

    private static boolean readsTime(ConditionTerm term) {
        return term.indirect().stream().anyMatch(ExpressionEffects::readsClock)
                || TIME.matcher(term.expression().text()).find();
    }

    private boolean readsAssignedColumn() {
        return effects.reads().stream()
                .filter(read -> read.purpose() == Read.Purpose.VALUE)
                .anyMatch(effects::writesAnyColumnOf);
    }

    /** {@code SET b = a} does, unless {@code a} changes with it, as a generated column or {@code ON UPDATE} can make it do. */
    private boolean assignsSameValuesAgain() {
        return effects.triggers().isEmpty()
                && effects.indirect().stream().allMatch(called -> called.isFreeOfSideEffects() && !called.isRandom())
                && !readsAssignedColumn();
    }

    /**
     * Returns the terms that can mark a row as done, such as {@code state = 'old'} in
     * {@code SET n = n + 1, state = 'new' WHERE state = 'old'}. A term qualifies if it has the same value for all updated
     * rows, so that the first updated row shows whether the job is safe. {@code total < 40} does not qualify in
     * {@code SET total = total + 30}: it becomes false for some rows, and stays true for others.
     */
    private String findGuardCondition(ChunkedStatement update, List<ConditionTerm> terms) throws SQLException {
        List<String> guards = new ArrayList<>();
        for (ConditionTerm term : terms) {
            Set<String> columns = findColumns(term.expression());
            boolean qualifies = !term.readsOtherRows() && !columns.isEmpty();
            for (String column : columns) {
                qualifies &= assignsConstant(update, column, term.expression());
            }
            if (qualifies) {
                guards.add("(" + term.expression().text() + ")");
            }
        }
        return String.join(" AND ", guards);
    }

    /** A random value also counts as a constant if the term only tests the column with {@code IS NULL}. */
    private boolean assignsConstant(ChunkedStatement update, String column, Expression term) throws SQLException {
        List<Assignment> assignments = update.targets().get(0).assignments().stream()
                .filter(assignment -> update.columnsOf(assignment).contains(column))
                .toList();
        if (assignments.size() != 1 || !assignments.get(0).value().subqueries().isEmpty()) {
            return false;
        }
        Expression value = assignments.get(0).value();
        // With WHERE n = 0, even SET n = n + 1 assigns a constant.
        boolean isFixed = effects.terms().stream().anyMatch(other -> isEquality(other.expression(), column));
        return (isFixed ? Set.of(column) : Set.<String>of()).containsAll(findColumns(value))
                && (!update.isRandom(value) || wordsAfterColumn(term).equals(List.of("IS", "NULL")));
    }

    private static boolean isEquality(Expression term, String column) {
        List<String> rest = wordsAfterColumn(term);
        return rest.size() == 2
                && rest.get(0).equals("=")
                && term.span().source().tokens.get(term.span().end() - 1).isLiteral()
                && Names.normalize(term.names().get(0).last()).equals(column);
    }

    /** Returns the tokens after the name with which a term begins; none if the term begins otherwise. */
    private static List<String> wordsAfterColumn(Expression term) {
        boolean startsWithName = !term.names().isEmpty()
                && term.names().get(0).span().start() == term.span().start();
        return startsWithName
                ? term.span()
                        .source()
                        .normalizedTokens(
                                term.names().get(0).span().end(), term.span().end())
                : List.of();
    }

    private static Set<String> findColumns(Expression expression) {
        Set<String> columns = new HashSet<>();
        expression.names().forEach(name -> columns.add(Names.normalize(name.last())));
        return columns;
    }

    /** Judges statements that run as they are written, and whose reads do not conflict with their writes. */
    public RepeatSafety ofStatements(List<ChunkedStatement> statements) throws SQLException {
        boolean onlyDeletes =
                effects.writes().stream().allMatch(write -> write.cause().statementEvent() == TriggerEvent.DELETE);
        for (int i = 0; i < statements.size() && !onlyDeletes; i++) {
            ChunkedStatement statement = statements.get(i);
            boolean areRowsGone = deletesItsRows(statement);
            for (ChunkedStatement later : statements.subList(i + 1, statements.size())) {
                areRowsGone |= deletesAllRowsOf(later, statement);
            }
            if (!areRowsGone) {
                return new RepeatSafety(Level.UNSAFE);
            }
        }
        boolean isRandom = effects.indirect().stream().anyMatch(ExpressionEffects::isRandom);
        return new RepeatSafety(isRandom ? Level.PROCESSED_ROWS_ARE_GONE : Level.SAME_RESULT);
    }

    /** Whether each {@code {chunk}} of a statement is in a {@code DELETE}, as in {@code WITH gone AS (DELETE …) INSERT …}. */
    private static boolean deletesItsRows(ChunkedStatement statement) {
        List<SqlStatement.Delete> deletes = statement.scopes.root.descendants(SqlStatement.Delete.class);
        return statement.targets().stream().allMatch(target -> target.statement() instanceof SqlStatement.Delete)
                && statement.scopes.sql.chunkPlaceholderIndexes().stream()
                        .allMatch(chunk -> deletes.stream()
                                .anyMatch(delete -> delete.span().contains(chunk)));
    }

    /** Whether a {@code DELETE} has no table and no term that an earlier statement lacks, and so removes all of its rows. */
    private static boolean deletesAllRowsOf(ChunkedStatement delete, ChunkedStatement earlier) throws SQLException {
        if (!(delete.scopes.root instanceof SqlStatement.Delete)) {
            return false;
        }
        Set<Object> filters = findFilters(delete, earlier);
        return findFilters(earlier, earlier).containsAll(filters);
    }

    /** Returns the tables and the terms of the queries around {@code {chunk}}, without the lookup of the earlier copy. */
    private static Set<Object> findFilters(ChunkedStatement statement, ChunkedStatement earlier) throws SQLException {
        TableId archive = earlier.scopes.root instanceof SqlStatement.Insert insert
                ? earlier.scopes.tableOf(insert.target())
                : null;
        SqlTemplate sql = statement.scopes.sql;
        Set<Object> filters = new HashSet<>();
        for (RowSelection query : statement.scopes.root.descendants(RowSelection.class)) {
            if (!query.span().containsChunkPlaceholder()) {
                continue;
            }
            for (Factor factor : query.factors()) {
                TableId table = statement.scopes.tableOf(factor);
                filters.add(table == null ? factor.text() : table);
            }
            List<Expression> terms = new ArrayList<>();
            query.from().forEach(source -> terms.addAll(source.descendantsOutsideOfSubqueries(Expression.class)));
            terms.addAll(query.where() == null ? List.of() : query.where().conjuncts());
            for (Expression term : terms) {
                List<Table> tables = term.descendants(Table.class);
                boolean findsCopy = tables.size() == 1
                        && archive != null
                        && archive.equals(statement.scopes.tableOf(tables.get(0)))
                        && !sql.of(term.text()).containsKeyword(Set.of("NOT"));
                if (!findsCopy && !term.span().containsChunkPlaceholder()) {
                    filters.add(IntStream.range(term.span().start(), term.span().end())
                            .filter(i -> !sql.tokenEquals(i, ".") && !sql.isQualifier(i))
                            .mapToObj(i -> sql.normalizedTokens(i, i + 1))
                            .toList());
                }
            }
        }
        return filters;
    }
}
