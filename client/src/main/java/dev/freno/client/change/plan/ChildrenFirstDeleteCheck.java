package dev.freno.client.change.plan;

import dev.freno.client.change.family.ChildTableTree;
import dev.freno.client.change.plan.TriggerAndCascadeEffects.TableChange;
import dev.freno.client.change.sql.Catalog;
import dev.freno.client.change.sql.Catalog.TriggerEvent;
import dev.freno.client.change.sql.RefusedException;
import dev.freno.client.change.sql.RefusedException.Reason;
import dev.freno.client.change.sql.SqlTemplate;
import dev.freno.client.change.sql.TableKey;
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
final class ChildrenFirstDeleteCheck {
    /** Keywords with which deleting a row can add a row to a subquery's result, as in a {@code LEFT JOIN}. */
    private static final Set<String> NON_MONOTONIC_KEYWORDS = Set.of(
            "LEFT", "RIGHT", "FULL", "GROUP", "HAVING", "OVER", "LIMIT", "OFFSET", "FETCH", "EXCEPT", "TABLE", "WITH");

    private static final Pattern RAISE_ERROR_PATTERN =
            Pattern.compile("(?i)\\b(SIGNAL|ASSERT|RAISE(?!\\s+(DEBUG|LOG|INFO|NOTICE|WARNING)\\b))\\b");

    private final Catalog catalog;
    private final TableKey key;
    private final SqlTemplate condition;

    /** The non-key columns of the job's table that the condition names, in lower case. */
    private final Set<String> testedColumns;

    /**
     * Prepares the check of one condition.
     *
     * @param columns all columns of the job's table
     */
    ChildrenFirstDeleteCheck(Catalog catalog, TableKey key, List<String> columns, SqlTemplate condition) {
        this.catalog = catalog;
        this.key = key;
        this.condition = condition;
        this.testedColumns = new HashSet<>(SqlTextSearch.normalizeNames(columns));
        testedColumns.retainAll(SqlTextSearch.findKeywordsAndIdentifiers(condition.toString()));
        testedColumns.removeAll(SqlTextSearch.normalizeNames(key.columnNames()));
    }

    /**
     * Returns the plan's matching rows, and refuses any job but a single {@code DELETE} from a table with a unique key.
     */
    static ChangePlan.ChangeWithWhereClause requirePlainDelete(ChangePlan plan) {
        ChangePlan.ChangeWithWhereClause rows = plan.matching();
        if (rows == null || rows.move() != null) {
            throw new RefusedException(
                    Reason.CHILDREN_FIRST_IMPOSSIBLE,
                    "--children-first is only for a single DELETE from one table."
                            + (rows == null ? "" : " In a move, the child rows would have no copy: move them first"));
        }
        if (!plan.key().isUnique()) {
            throw new RefusedException(
                    Reason.CHILDREN_FIRST_IMPOSSIBLE,
                    "--children-first is not possible: "
                            + plan.key().table().replace("`", "")
                            + " has no primary key, by which freno could find a parent again. Add one first");
        }
        if (rows.analysis().isNondeterministic()) {
            throw refusalException("the condition is not deterministic");
        }
        return rows;
    }

    /**
     * Checks the condition and the delete triggers against the tree of child tables.
     *
     * @throws RefusedException if the job is unsafe; the message suggests an alternative
     */
    void check(ChildTableTree root) throws SQLException {
        List<ChildTableTree> descendants =
                root.tables().subList(1, root.tables().size());
        for (String text : AndedConditions.of(condition)) {
            SqlTemplate conjunct = condition.of(text);
            TableReads reads = TableReads.of(catalog, conjunct);
            boolean staysTrueAfterDeletes = reads.areAllTablesKnown()
                    && reads.tables().stream().allMatch(read -> read.use() != null)
                    && isAntiJoin(conjunct);
            for (ChildTableTree child : descendants) {
                if (!staysTrueAfterDeletes && reads.mayReadTable(catalog.partitionRoot(child.table()))) {
                    throw refusalException("the condition " + (reads.areAllTablesKnown() ? "reads " : "may read ")
                            + child.name() + ", whose rows the job deletes");
                }
            }
        }
        TableReads reads = TableReads.of(catalog, condition);
        for (ChildTableTree child : descendants) {
            checkSideEffects(child, reads);
        }
        for (ChildTableTree table : root.tables()) {
            for (Catalog.Routine trigger : catalog.triggers(table.table(), TriggerEvent.DELETE)) {
                String problem = findTriggerProblem(table, trigger);
                if (!problem.isEmpty()) {
                    throw new RefusedException(
                            Reason.CHILDREN_FIRST_IMPOSSIBLE,
                            "--children-first is not possible: the trigger "
                                    + trigger.name() + " of " + table.name() + " " + problem
                                    + ". Delete the child rows with jobs of their own");
                }
            }
        }
    }

    /**
     * Returns why a delete trigger makes {@code --children-first} unsafe; empty if the trigger is harmless. For
     * example, the trigger may read child rows that are already deleted, or raise an error after earlier transactions
     * have committed the deletion of some children.
     */
    private String findTriggerProblem(ChildTableTree table, Catalog.Routine trigger) throws SQLException {
        List<ChildTableTree> descendants =
                table.tables().subList(1, table.tables().size());
        String source = triggerAndRoutineBodies(trigger);
        if (source == null) {
            return descendants.isEmpty() ? "" : "may need the child rows, and the account may not read its source";
        }
        if (RAISE_ERROR_PATTERN.matcher(source).find()) {
            return "can raise an error when a family is already half deleted";
        }
        // Ignore the trigger's DELETE statements: deleting child rows that are already gone does no harm.
        String withoutDeletes = source.replaceAll("(?i)\\bDELETE\\s+FROM(\\s+ONLY)?\\b", "");
        Set<String> names = new HashSet<>(SqlTextSearch.findReadTables(withoutDeletes));
        SqlTextSearch.findWrites(withoutDeletes).forEach(write -> names.add(write.table()));
        for (String name : names) {
            for (String used : catalog.findTablesByName(name)) {
                for (ChildTableTree child : descendants) {
                    if (catalog.partitionRoot(used).equals(catalog.partitionRoot(child.table()))) {
                        return "uses " + child.name() + ", whose rows would be gone before the trigger runs";
                    }
                }
            }
        }
        return "";
    }

    /** Concatenates the bodies of a trigger and of all routines that it calls; null if the account may not read one. */
    private @Nullable String triggerAndRoutineBodies(Catalog.Routine trigger) throws SQLException {
        List<Catalog.Routine> routines = new ArrayList<>(List.of(trigger));
        StringBuilder sources = new StringBuilder();
        for (int i = 0; i < routines.size(); i++) {
            String source = routines.get(i).source();
            if (source == null) {
                return null;
            }
            sources.append(source).append(";\n");
            for (Catalog.Routine called : catalog.routines(SqlTextSearch.findCalledRoutines(source))) {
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
    private static boolean isAntiJoin(SqlTemplate conjunct) {
        int size = conjunct.tokens.size();
        List<Integer> selects = IntStream.range(0, size)
                .filter(i -> conjunct.isKeyword(i, Set.of("SELECT")))
                .boxed()
                .toList();
        if (selects.size() != 1 || conjunct.containsKeyword(NON_MONOTONIC_KEYWORDS)) {
            return false;
        }
        int select = selects.get(0);
        int open = select - 1;
        boolean endsWithSubquery = conjunct.tokenEquals(open, "(")
                && IntStream.range(select, size - 1)
                        .allMatch(i -> conjunct.tokens.get(i).group() >= open);
        if (!endsWithSubquery || !conjunct.tokenEquals(open - 2, "NOT")) {
            return false;
        }
        if (conjunct.tokenEquals(open - 1, "EXISTS")) {
            return open == 2;
        }
        String left = conjunct.textOfTokenRange(0, open - 2);
        String selected = conjunct.textOfTokenRange(select, conjunct.findKeyword(select, open, Set.of("FROM")));
        return conjunct.tokenEquals(open - 1, "IN")
                && left.matches("[^\\s(),]+|\\([^()]+\\)")
                && !selected.contains("(");
    }

    /**
     * Refuses the job if deleting a child row changes what the condition reads, as a trigger does that keeps a counter
     * in the parent.
     */
    private void checkSideEffects(ChildTableTree child, TableReads reads) throws SQLException {
        String rootTable = catalog.partitionRoot(key.table());
        Set<String> triggerWords = new HashSet<>();
        for (Catalog.Routine trigger : catalog.triggers(child.table(), TriggerEvent.DELETE)) {
            String source = triggerAndRoutineBodies(trigger);
            triggerWords.addAll(source == null ? testedColumns : SqlTextSearch.findKeywordsAndIdentifiers(source));
        }
        for (TableChange effect : TriggerAndCascadeEffects.of(catalog, child.table(), TriggerEvent.DELETE, null)) {
            String changed = effect.rootTable();
            Set<String> columns = effect.columns();
            if (changed == null || (effect.event() == TriggerEvent.DELETE && !effect.isCausedByTrigger())) {
                continue;
            }
            if (reads.mayReadTable(changed)
                    || (changed.equals(rootTable)
                            && !Collections.disjoint(columns == null ? triggerWords : columns, testedColumns))) {
                throw refusalException(effect.cause() + " can change what the condition reads when a row of "
                        + child.name() + " is deleted");
            }
        }
    }

    private static IllegalArgumentException refusalException(String cause) {
        return new RefusedException(
                Reason.CHILDREN_FIRST_IMPOSSIBLE,
                "--children-first is not possible: " + cause
                        + ". A parent could stop matching when its family is half deleted. First mark the parents in a column,"
                        + " or write their keys into a table, and use that in the condition");
    }
}
