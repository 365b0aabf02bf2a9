package dev.freno.client.change.plan;

import dev.freno.client.change.family.FamilyTable;
import dev.freno.client.change.plan.SideEffects.Effect;
import dev.freno.client.change.sql.Catalog;
import dev.freno.client.change.sql.Catalog.Event;
import dev.freno.client.change.sql.TableKey;
import dev.freno.client.change.sql.Template;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Refuses {@code --children-first} if deleting a part of a family can make its parent stop matching. With "tenants that
 * have more than 500 events", a tenant would lose all but 500 events, and then stay.
 */
final class FamilyCheck {
    /** With these, a subquery can return a new row when a row of one of its tables is deleted. */
    private static final Set<String> CAN_ADD_ROWS = Set.of(
            "LEFT", "RIGHT", "FULL", "GROUP", "HAVING", "OVER", "LIMIT", "OFFSET", "FETCH", "EXCEPT", "TABLE", "WITH");

    private static final Pattern RAISES_ERROR =
            Pattern.compile("(?i)\\b(SIGNAL|ASSERT|RAISE(?!\\s+(DEBUG|LOG|INFO|NOTICE|WARNING)\\b))\\b");

    private final Catalog catalog;
    private final TableKey key;
    private final Template condition;

    /** The names of the table's columns in the condition, in lower case, except those of the key. */
    private final Set<String> testedColumns;

    /** @param columns all columns of the job's table */
    FamilyCheck(Catalog catalog, TableKey key, List<String> columns, Template condition) {
        this.catalog = catalog;
        this.key = key;
        this.condition = condition;
        this.testedColumns = new HashSet<>(SqlWords.names(columns));
        testedColumns.retainAll(SqlWords.words(condition.toString()));
        testedColumns.removeAll(SqlWords.names(key.names()));
    }

    /** The rows that a job deletes, if it does nothing else and can find each of them again. */
    static ChangePlan.Matching requirePlainDelete(ChangePlan plan) {
        ChangePlan.Matching rows = plan.matching();
        if (rows == null || rows.move() != null) {
            throw new IllegalArgumentException("--children-first is only for a single DELETE from one table."
                    + (rows == null ? "" : " In a move, the child rows would have no copy: move them first"));
        }
        if (!plan.key().isUnique()) {
            throw new IllegalArgumentException("--children-first is not possible: "
                    + plan.key().table().replace("`", "")
                    + " has no primary key, by which freno could find a parent again. Add one first");
        }
        if (rows.analysis().usesChance()) {
            throw refusal("the condition depends on chance");
        }
        return rows;
    }

    /** @throws IllegalArgumentException with the reason, and what works instead */
    void check(FamilyTable root) throws SQLException {
        List<FamilyTable> descendants = root.tables().subList(1, root.tables().size());
        for (String text : Conjuncts.of(condition)) {
            Template conjunct = condition.of(text);
            TableReads reads = TableReads.of(catalog, conjunct);
            boolean onlyGetsTruer = reads.isComplete()
                    && reads.tables().stream().allMatch(read -> read.use() != null)
                    && demandsAbsence(conjunct);
            for (FamilyTable child : descendants) {
                if (!onlyGetsTruer && reads.mayRead(catalog.family(child.table()))) {
                    throw refusal("the condition " + (reads.isComplete() ? "reads " : "may read ") + child.name()
                            + ", whose rows the job deletes");
                }
            }
        }
        TableReads reads = TableReads.of(catalog, condition);
        for (FamilyTable child : descendants) {
            checkSideEffects(child, reads);
        }
        for (FamilyTable table : root.tables()) {
            for (Catalog.Routine trigger : catalog.triggers(table.table(), Event.DELETE)) {
                String problem = findProblem(table, trigger);
                if (!problem.isEmpty()) {
                    throw new IllegalArgumentException("--children-first is not possible: the trigger "
                            + trigger.name() + " of " + table.name() + " " + problem
                            + ". Delete the child rows with jobs of their own");
                }
            }
        }
    }

    /**
     * With the plain statement, a row's delete trigger runs while the row's children still exist, and an error in the
     * trigger restores the whole family. Returns why a trigger depends on that; empty if it does not.
     */
    private String findProblem(FamilyTable table, Catalog.Routine trigger) throws SQLException {
        List<FamilyTable> descendants = table.tables().subList(1, table.tables().size());
        String source = sourceWithCalledRoutines(trigger);
        if (source == null) {
            return descendants.isEmpty() ? "" : "may need the child rows, and the account may not read its source";
        }
        if (RAISES_ERROR.matcher(source).find()) {
            return "can raise an error when a family is already half deleted";
        }
        // A trigger that only deletes the children has the same result if they are gone already.
        String withoutDeletes = source.replaceAll("(?i)\\bDELETE\\s+FROM(\\s+ONLY)?\\b", "");
        Set<String> names = new HashSet<>(SqlWords.reads(withoutDeletes));
        SqlWords.writes(withoutDeletes).forEach(write -> names.add(write.table()));
        for (String name : names) {
            for (String used : catalog.tablesNamed(name)) {
                for (FamilyTable child : descendants) {
                    if (catalog.family(used).equals(catalog.family(child.table()))) {
                        return "uses " + child.name() + ", whose rows would be gone before the trigger runs";
                    }
                }
            }
        }
        return "";
    }

    /** Returns null if the account may not read one of the bodies. */
    private @Nullable String sourceWithCalledRoutines(Catalog.Routine trigger) throws SQLException {
        List<Catalog.Routine> routines = new ArrayList<>(List.of(trigger));
        StringBuilder sources = new StringBuilder();
        for (int i = 0; i < routines.size(); i++) {
            String source = routines.get(i).source();
            if (source == null) {
                return null;
            }
            sources.append(source).append(";\n");
            for (Catalog.Routine called : catalog.routines(SqlWords.calls(source))) {
                if (!routines.contains(called)) {
                    routines.add(called);
                }
            }
        }
        return sources.toString();
    }

    /** Whether the whole conjunct is {@code NOT EXISTS (SELECT …)} or {@code a NOT IN (SELECT b …)}. */
    private static boolean demandsAbsence(Template conjunct) {
        int size = conjunct.tokens.size();
        List<Integer> selects = IntStream.range(0, size)
                .filter(i -> conjunct.isKeyword(i, Set.of("SELECT")))
                .boxed()
                .toList();
        if (selects.size() != 1 || conjunct.has(CAN_ADD_ROWS)) {
            return false;
        }
        int select = selects.get(0);
        int open = select - 1;
        boolean endsWithSubquery = conjunct.is(open, "(")
                && IntStream.range(select, size - 1)
                        .allMatch(i -> conjunct.tokens.get(i).group() >= open);
        if (!endsWithSubquery || !conjunct.is(open - 2, "NOT")) {
            return false;
        }
        if (conjunct.is(open - 1, "EXISTS")) {
            return open == 2;
        }
        String left = conjunct.text(0, open - 2);
        String selected = conjunct.text(select, conjunct.find(select, open, Set.of("FROM")));
        return conjunct.is(open - 1, "IN") && left.matches("[^\\s(),]+|\\([^()]+\\)") && !selected.contains("(");
    }

    /** A trigger that keeps a counter in the parent, or a foreign key that clears a column of it. */
    private void checkSideEffects(FamilyTable child, TableReads reads) throws SQLException {
        String ownFamily = catalog.family(key.table());
        Set<String> triggerWords = new HashSet<>();
        for (Catalog.Routine trigger : catalog.triggers(child.table(), Event.DELETE)) {
            String source = sourceWithCalledRoutines(trigger);
            triggerWords.addAll(source == null ? testedColumns : SqlWords.words(source));
        }
        for (Effect effect : SideEffects.of(catalog, child.table(), Event.DELETE, null)) {
            String changed = effect.family();
            Set<String> columns = effect.columns();
            if (changed == null || (effect.event() == Event.DELETE && !effect.isOfTrigger())) {
                continue;
            }
            if (reads.mayRead(changed)
                    || (changed.equals(ownFamily)
                            && !Collections.disjoint(columns == null ? triggerWords : columns, testedColumns))) {
                throw refusal(effect.cause() + " can change what the condition reads when a row of " + child.name()
                        + " is deleted");
            }
        }
    }

    private static IllegalArgumentException refusal(String cause) {
        return new IllegalArgumentException("--children-first is not possible: " + cause
                + ". A parent could stop matching when its family is half deleted. First mark the parents in a column,"
                + " or write their keys into a table, and use that in the condition");
    }
}
