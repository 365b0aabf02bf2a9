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
 * Refuses {@code --children-first} if deleting child rows before their parent could change the result. For example,
 * with the condition "tenants that have more than 500 events", a tenant would lose all but 500 events, and then stop
 * matching.
 */
final class FamilyCheck {
    /** Keywords with which deleting a row can add a row to a subquery's result, as in a {@code LEFT JOIN}. */
    private static final Set<String> CAN_ADD_ROWS = Set.of(
            "LEFT", "RIGHT", "FULL", "GROUP", "HAVING", "OVER", "LIMIT", "OFFSET", "FETCH", "EXCEPT", "TABLE", "WITH");

    private static final Pattern RAISES_ERROR =
            Pattern.compile("(?i)\\b(SIGNAL|ASSERT|RAISE(?!\\s+(DEBUG|LOG|INFO|NOTICE|WARNING)\\b))\\b");

    private final Catalog catalog;
    private final TableKey key;
    private final Template condition;

    /** The non-key columns of the job's table that the condition names, in lower case. */
    private final Set<String> testedColumns;

    /**
     * Prepares the check of one condition.
     *
     * @param columns all columns of the job's table
     */
    FamilyCheck(Catalog catalog, TableKey key, List<String> columns, Template condition) {
        this.catalog = catalog;
        this.key = key;
        this.condition = condition;
        this.testedColumns = new HashSet<>(SqlWords.names(columns));
        testedColumns.retainAll(SqlWords.words(condition.toString()));
        testedColumns.removeAll(SqlWords.names(key.names()));
    }

    /**
     * Returns the plan's matching rows, and refuses any job but a single {@code DELETE} from a table with a unique key.
     */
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

    /**
     * Checks the condition and the delete triggers against the tree of child tables.
     *
     * @throws IllegalArgumentException if the job is unsafe; the message suggests an alternative
     */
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

    /** Concatenates the bodies of a trigger and of all routines that it calls; null if the account may not read one. */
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

    /**
     * Whether a term of the condition is {@code NOT EXISTS (SELECT …)} or {@code a NOT IN (SELECT b …)}, which deleting
     * rows cannot make false.
     */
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

    /**
     * Refuses the job if deleting a child row changes what the condition reads, as a trigger does that keeps a counter
     * in the parent.
     */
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
