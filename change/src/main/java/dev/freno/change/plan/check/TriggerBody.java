package dev.freno.change.plan.check;

import static dev.freno.change.plan.check.EmbeddedAssignment.nameAt;

import dev.freno.change.catalog.Catalog;
import dev.freno.change.catalog.Catalog.TriggerEvent;
import dev.freno.change.plan.effects.SqlCode;
import dev.freno.change.syntax.SqlTemplate;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Follows the result of a query through the variables of a PL/pgSQL body, to the writes that it affects. */
final class TriggerBody {
    private static final Set<String> WORDS_WITHOUT_OPERAND = Set.of("DECLARE", "BEGIN", "ELSE", "LOOP", "EXCEPTION");
    private static final Set<String> LOOPS = Set.of("FOR", "FOREACH");
    private static final Set<String> WORDS_BEFORE_CONDITION =
            Set.of("IF", "ELSIF", "ELSEIF", "CASE", "WHEN", "WHILE", "FOR", "FOREACH");

    /** Enough to recognise {@code <<label>>} or {@code GET DIAGNOSTICS n} in a refusal. */
    private static final int QUOTED_TOKENS = 5;

    /** The statements whose results {@link #follow} can trace, besides declarations and assignments. */
    private static final Set<String> KNOWN_STATEMENTS = Set.of(
            "DECLARE",
            "BEGIN",
            "END",
            "EXCEPTION",
            "IF",
            "ELSIF",
            "ELSEIF",
            "ELSE",
            "CASE",
            "WHEN",
            "FOR",
            "FOREACH",
            "CONTINUE",
            "RETURN",
            "RAISE",
            "NULL",
            "NOTIFY",
            "LOCK",
            "ASSERT",
            "ANALYZE",
            "SELECT",
            "PERFORM",
            "WITH",
            "INSERT",
            "UPDATE",
            "DELETE",
            "TRUNCATE",
            "REFRESH");

    /**
     * A statement, or the condition of an {@code IF} or a loop.
     *
     * @param depth the number of conditions and loops around the step
     */
    private record Step(SqlTemplate sql, int depth) {
        boolean isCondition() {
            return sql.isKeyword(0, WORDS_BEFORE_CONDITION);
        }

        boolean assignsColumnOfRow() {
            return sql.tokenEquals(0, "NEW");
        }

        boolean readsAssignedColumn() {
            return IntStream.range(3, sql.tokens.size())
                    .anyMatch(i -> nameAt(sql, i).equals(nameAt(sql, 2)));
        }
    }

    /**
     * A place at which the body uses a value.
     *
     * @param sql the statement or condition
     * @param origin the place at which the value was queried; null if that is this place
     */
    record Use(
            SqlTemplate sql, int token, int step, @Nullable Use origin) {
        Use query() {
            return origin == null ? this : origin;
        }

        boolean isCall() {
            return sql.tokenEquals(token + 1, "(");
        }

        boolean isInQueryOfLoop() {
            return sql.tokenEquals(0, "FOR");
        }

        /** Returns another place in the same statement. */
        Use at(int otherToken) {
            return new Use(sql, otherToken, step, null);
        }

        /** Returns the assignment after {@code SET} in whose value this place is; null if there is none. */
        @Nullable EmbeddedAssignment findAssignment() {
            return EmbeddedAssignment.findAll(sql).stream()
                    .filter(assignment -> assignment.column() < token && token < assignment.end())
                    .findFirst()
                    .orElse(null);
        }
    }

    /** The tables and columns that a body writes if a condition holds, and those that it writes otherwise. */
    record Branches(Set<String> ifTrue, Set<String> ifFalse) {}

    private final List<Step> steps = new ArrayList<>();
    private final Set<String> writingRoutines;

    /** Takes the lower-case names of the routines whose call counts as a write. */
    TriggerBody(SqlCode body, Set<String> writingRoutines) {
        this.writingRoutines = writingRoutines;
        int depth = 0;
        for (SqlTemplate statement : body.sql().splitStatements()) {
            int start = 0;
            while (start < statement.tokens.size()) {
                int end = findEndOfStep(statement, start);
                SqlTemplate sql = statement.of(statement.textOfTokenRange(start, end));
                boolean closes = sql.tokenEquals(0, "END") && sql.isKeyword(1, Set.of("IF", "LOOP", "CASE"));
                boolean continues = sql.isKeyword(0, Set.of("ELSE", "ELSIF", "ELSEIF", "WHEN"));
                depth -= closes ? 1 : 0;
                steps.add(new Step(sql, continues ? depth - 1 : depth));
                depth += sql.isKeyword(0, Set.of("IF", "CASE", "WHILE", "FOR", "FOREACH", "LOOP")) ? 1 : 0;
                start = end;
            }
        }
    }

    private static int findEndOfStep(SqlTemplate statement, int start) {
        if (statement.isKeyword(start, WORDS_WITHOUT_OPERAND)) {
            return start + 1;
        }
        int size = statement.tokens.size();
        return statement.isKeyword(start, WORDS_BEFORE_CONDITION)
                ? Math.min(size, statement.findKeyword(start, "THEN", "LOOP") + 1)
                : size;
    }

    /** Describes the first step through which a value can travel unnoticed by {@link #follow}; empty if there is none. */
    String findUntraceableStep() {
        boolean isDeclaration = false;
        for (int i = 0; i < steps.size(); i++) {
            SqlTemplate sql = steps.get(i).sql();
            isDeclaration = sql.tokenEquals(0, "DECLARE") || (isDeclaration && !sql.tokenEquals(0, "BEGIN"));
            boolean isAssignment =
                    sql.tokenEquals(1, ":") || sql.tokenEquals(1, "=") || sql.isKeyword(0, Set.of("NEW", "OLD"));
            if (!isDeclaration && !isAssignment && !sql.isKeyword(0, KNOWN_STATEMENTS)) {
                return "a statement that begins with '"
                        + sql.textOfTokenRange(0, Math.min(QUOTED_TOKENS, sql.tokens.size()))
                                .strip() + "'";
            }
            if (sql.isKeyword(0, LOOPS) && carriesVariable(i)) {
                return "a loop that collects a value in a variable";
            }
        }
        return "";
    }

    /** Whether a variable that a loop's body assigns is read by a later pass, as in {@code n := n + 1}, or after the loop. */
    private boolean carriesVariable(int loop) {
        int end = findStep(loop + 1, step -> step.depth() <= steps.get(loop).depth());
        for (int i = loop + 1; i < end; i++) {
            SqlTemplate sql = steps.get(i).sql();
            Set<String> variables = findAssignedVariables(sql);
            boolean readsItself = variables.contains(nameAt(sql, 0)) && mentions(sql, 1, variables);
            if (readsItself || findStep(end, step -> mentions(step.sql(), 0, variables)) < steps.size()) {
                return true;
            }
        }
        return false;
    }

    private static boolean mentions(SqlTemplate sql, int from, Set<String> variables) {
        return IntStream.range(from, sql.tokens.size())
                .anyMatch(i -> !nameAt(sql, i).isEmpty() && variables.contains(nameAt(sql, i)) && !sql.isQualified(i));
    }

    /** Returns the places that begin a value, and the later places that read it from a variable. */
    List<Use> follow(Predicate<Use> beginsValue) {
        List<Use> uses = new ArrayList<>();
        Map<String, Set<Use>> queriesByVariable = new HashMap<>();
        for (int step = 0; step < steps.size(); step++) {
            SqlTemplate sql = steps.get(step).sql();
            int firstUse = uses.size();
            for (int token = 0; token < sql.tokens.size(); token++) {
                Use place = new Use(sql, token, step, null);
                Set<Use> held = queriesByVariable.get(nameAt(sql, token));
                if (beginsValue.test(place)) {
                    uses.add(place);
                } else if (held != null && readsVariable(place)) {
                    held.forEach(query -> uses.add(new Use(sql, place.token(), place.step(), query)));
                }
            }
            Set<Use> queries = new LinkedHashSet<>();
            uses.subList(firstUse, uses.size()).forEach(use -> queries.add(use.query()));
            Set<Use> sources = new LinkedHashSet<>(queries);
            // After IF EXISTS (…) THEN n := 1, the variable depends on that query.
            for (Use use : uses) {
                if (isInCondition(use) && !use.sql().isKeyword(0, LOOPS) && step < findEnd(use)) {
                    sources.add(use.query());
                }
            }
            for (String variable : findAssignedVariables(sql)) {
                queriesByVariable
                        .computeIfAbsent(variable, name -> new LinkedHashSet<>())
                        .addAll(sources);
            }
            queriesByVariable.put("found", queries);
        }
        return uses;
    }

    private static boolean readsVariable(Use place) {
        SqlTemplate sql = place.sql();
        String name = nameAt(sql, place.token());
        if (name.isEmpty() || sql.tokenEquals(place.token() - 1, ".") || place.isCall()) {
            return false;
        }
        return name.equals("found")
                || (place.token() > 0 && !sql.assignedColumnIndexes().contains(place.token()));
    }

    private static Set<String> findAssignedVariables(SqlTemplate sql) {
        if (sql.isKeyword(0, LOOPS)) {
            return findNamesInList(sql, 1);
        }
        if (sql.isKeyword(0, Set.of("SELECT", "WITH", "INSERT", "UPDATE", "DELETE"))) {
            int into = sql.findKeyword(0, "INTO");
            into = sql.tokenEquals(into - 1, "INSERT") ? sql.findKeyword(into + 1, "INTO") : into;
            return findNamesInList(sql, sql.tokenEquals(into + 1, "STRICT") ? into + 2 : into + 1);
        }
        // An assignment and a declaration begin with their variable.
        boolean isOtherCommand = sql.isKeyword(0, WORDS_BEFORE_CONDITION)
                || sql.isKeyword(0, Set.of("NEW", "OLD"))
                || sql.isKeyword(0, KNOWN_STATEMENTS);
        return isOtherCommand ? Set.of() : Set.of(nameAt(sql, 0));
    }

    private static Set<String> findNamesInList(SqlTemplate sql, int first) {
        Set<String> names = new HashSet<>();
        for (int i = first; i < sql.tokens.size() && (i == first || sql.tokenEquals(i - 1, ",")); i += 2) {
            names.add(nameAt(sql, i));
        }
        return names;
    }

    boolean isInCondition(Use use) {
        return steps.get(use.step()).isCondition();
    }

    boolean isInWrite(Use use) {
        return !isInCondition(use) && !findWrites(use.step(), use.step() + 1).isEmpty();
    }

    /**
     * Whether a value can leave its statement other than in a column of one table: as an argument of a function that writes,
     * or through {@code RETURNING} into another change.
     */
    boolean passesOn(Use use) {
        return callsWritingRoutine(use)
                || new SqlCode(use.sql())
                                .changes().stream()
                                        .map(SqlCode.Change::table)
                                        .distinct()
                                        .count()
                        > 1;
    }

    /** Whether the statement around a place calls a function that writes, at another place. */
    boolean callsWritingRoutine(Use use) {
        SqlTemplate sql = use.sql();
        return IntStream.range(0, sql.tokens.size())
                .anyMatch(i -> i != use.token()
                        && writingRoutines.contains(nameAt(sql, i))
                        && use.at(i).isCall());
    }

    /** Finds {@code NEW.version := OLD.version + 1}. */
    boolean buildsOnValueOfRow() {
        return steps.stream().anyMatch(step -> step.assignsColumnOfRow() && step.readsAssignedColumn());
    }

    /** Whether the body uses these columns only as {@code NEW.total := NEW.subtotal + NEW.tax} does, which the last update corrects. */
    boolean onlyDerivesColumnsFrom(Set<String> columns) {
        return steps.stream()
                .filter(step -> !Collections.disjoint(new SqlCode(step.sql()).words(), columns))
                .allMatch(step -> step.depth() == 0
                        && step.assignsColumnOfRow()
                        && !step.readsAssignedColumn()
                        && !step.sql().containsKeyword(Set.of("OLD")));
    }

    /** Returns what depends on the condition around a place. After {@code IF … THEN RETURN}, the rest of the body does. */
    Branches findBranches(Use condition) {
        int depth = steps.get(condition.step()).depth();
        int otherwise = findStep(condition.step() + 1, step -> step.depth() <= depth);
        int end = findEnd(condition);
        Set<String> ifTrue = findWrites(condition.step() + 1, otherwise);
        Set<String> ifFalse = findWrites(otherwise, end);
        if (leavesEarly(condition.step() + 1, otherwise)) {
            ifFalse.addAll(findWrites(end, steps.size()));
        }
        if (leavesEarly(otherwise, end)) {
            ifTrue.addAll(findWrites(end, steps.size()));
        }
        return new Branches(ifTrue, ifFalse);
    }

    /** Returns the step that ends the {@code IF}, {@code CASE} or loop of a condition. */
    private int findEnd(Use condition) {
        int depth = steps.get(condition.step()).depth();
        return findStep(
                condition.step() + 1,
                step -> step.depth() <= depth && step.sql().tokenEquals(0, "END"));
    }

    /** Whether a step before a place deletes from a table which that place writes, and has none of these uses. */
    boolean followsDeleteWithout(Use place, List<Use> uses) {
        List<Catalog.Name> written = new SqlCode(place.sql())
                .changes().stream().map(SqlCode.Change::table).toList();
        return IntStream.range(0, place.step())
                .filter(step -> uses.stream().noneMatch(use -> use.step() == step))
                .mapToObj(step -> new SqlCode(steps.get(step).sql()).changes())
                .flatMap(List::stream)
                .anyMatch(change -> change.event() == TriggerEvent.DELETE && written.contains(change.table()));
    }

    private int findStep(int from, Predicate<Step> test) {
        return IntStream.range(from, steps.size())
                .filter(i -> test.test(steps.get(i)))
                .findFirst()
                .orElse(steps.size());
    }

    private boolean leavesEarly(int from, int to) {
        return findStep(from, step -> step.sql().isKeyword(0, Set.of("RETURN", "EXIT", "CONTINUE"))) < to;
    }

    private Set<String> findWrites(int from, int to) {
        Set<String> writes = new HashSet<>();
        for (Step step : steps.subList(from, to)) {
            SqlCode code = new SqlCode(step.sql());
            code.changes().forEach(change -> writes.add(change.table() + " " + change.columns()));
            code.words().stream().filter(writingRoutines::contains).forEach(writes::add);
        }
        return writes;
    }

    /** Returns the lower-case names of the columns that stand after {@code SET}. */
    Set<String> findAssignedColumns() {
        return steps.stream()
                .flatMap(step -> EmbeddedAssignment.findAll(step.sql()).stream())
                .map(assignment -> nameAt(assignment.statement(), assignment.column()))
                .collect(Collectors.toSet());
    }

    /** Whether a write depends on a place, as its operand or as its condition. */
    boolean affectsWrite(Use use) {
        if (!isInCondition(use)) {
            return isInWrite(use);
        }
        Branches branches = findBranches(use);
        return !branches.ifTrue().isEmpty() || !branches.ifFalse().isEmpty();
    }
}
