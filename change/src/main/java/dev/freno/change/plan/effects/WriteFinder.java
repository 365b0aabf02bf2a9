package dev.freno.change.plan.effects;

import dev.freno.change.catalog.Catalog;
import dev.freno.change.catalog.Catalog.ColumnDefinition;
import dev.freno.change.catalog.Catalog.TriggerEvent;
import dev.freno.change.catalog.ForeignKey;
import dev.freno.change.catalog.ForeignKey.ReferentialAction;
import dev.freno.change.catalog.Routine;
import dev.freno.change.catalog.TableId;
import dev.freno.change.plan.effects.ChunkedStatement.ChunkedTable;
import dev.freno.change.plan.effects.Write.Cause;
import dev.freno.change.plan.effects.Write.Origin;
import dev.freno.change.syntax.SqlTemplate;
import dev.freno.change.syntax.SqlTokenizer;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Finds all changes that follow from a statement: those of generated columns, {@code ON UPDATE}, foreign keys, triggers,
 * rules, and the routines that these call. Confined to a thread.
 */
public final class WriteFinder {
    private final Catalog catalog;
    private final SqlTokenizer syntax;

    /** Whether the job runs with {@code --children-first}, and so deletes child rows even without a cascade. */
    private final boolean deletesChildren;

    private final List<Write> writes = new ArrayList<>();

    /** The changes and routines already visited, so that cycles of foreign keys or triggers end the search. */
    private final Set<List<?>> visited = new HashSet<>();

    /** The causes, such as triggers, that lead to a routine or a view with an unreadable definition. */
    private final List<Cause> causesOfUnreadableChanges = new ArrayList<>();

    private boolean ignoresTriggers;
    private boolean ignoresColumnsOfUnknownTriggers;

    private final Set<Routine> firedTriggers = new LinkedHashSet<>();

    /** The table that the job splits; null if the changes are not those of a chunk. */
    private final @Nullable ChunkedTable chunkedTable;

    WriteFinder(Catalog catalog, SqlTokenizer syntax, @Nullable ChunkedTable chunkedTable, boolean deletesChildren) {
        this.chunkedTable = chunkedTable;
        this.catalog = catalog;
        this.syntax = syntax;
        this.deletesChildren = deletesChildren;
    }

    /** Returns what deleting rows of a table changes, beginning with that table itself. */
    public static List<Write> findWritesOfDelete(Catalog catalog, SqlTokenizer syntax, TableId table)
            throws SQLException {
        WriteFinder finder = new WriteFinder(catalog, syntax, null, false);
        finder.addStatement(table, TriggerEvent.DELETE, TriggerEvent.DELETE);
        return finder.writes;
    }

    /** Returns the trigger or foreign key through which a delete runs unreadable code; null if all code is readable. */
    public static @Nullable Cause findCauseOfUnreadableChanges(Catalog catalog, SqlTokenizer syntax, TableId table)
            throws SQLException {
        WriteFinder finder = new WriteFinder(catalog, syntax, null, false);
        finder.addStatement(table, TriggerEvent.DELETE, TriggerEvent.DELETE);
        return finder.causesOfUnreadableChanges.stream().findFirst().orElse(null);
    }

    /** Leaves all triggers out of the search, for a user who accepts what they do. Rules still count. */
    void ignoreTriggers() {
        ignoresTriggers = true;
    }

    /** Assumes that a {@code BEFORE} trigger with {@code EXECUTE} or without a readable source sets no column that matters to the job. */
    void ignoreColumnsOfUnknownTriggers() {
        ignoresColumnsOfUnknownTriggers = true;
    }

    private List<Routine> findTriggers(TableId table, TriggerEvent event) throws SQLException {
        return catalog.triggers(table.name(), event).stream()
                .filter(trigger -> !ignoresTriggers || trigger.kind() == Routine.Kind.RULE)
                .toList();
    }

    List<Write> writes() {
        return List.copyOf(writes);
    }

    /** Returns all triggers that run, even those that change no table. */
    List<Routine> firedTriggers() {
        return List.copyOf(firedTriggers);
    }

    /** Adds an insert or a delete, and its consequences. With {@code REPLACE}, the statement's event differs from it. */
    void addStatement(TableId table, TriggerEvent event, TriggerEvent statementEvent) throws SQLException {
        addChange(table, event, null, Cause.statement(statementEvent));
    }

    /**
     * Adds an update, and its consequences.
     *
     * @param kept the columns that are assigned their own value, which keeps {@code ON UPDATE} from setting them
     */
    void addUpdate(TableId table, Set<String> assigned, Set<String> kept, TriggerEvent statementEvent)
            throws SQLException {
        addChange(table, TriggerEvent.UPDATE, assigned, kept, Cause.statement(statementEvent));
    }

    /** Adds what a delete may do to a table that the job reads, through foreign keys that the account cannot see. */
    void addHiddenCascadeInto(TableId table) throws SQLException {
        boolean deletes = writes.stream().anyMatch(write -> write.event() == TriggerEvent.DELETE);
        if (deletes && visited.add(List.of(table)) && catalog.mayHaveHiddenCascade(table)) {
            Cause cause = new Cause(Origin.FOREIGN_KEY, "that the account may not see", TriggerEvent.DELETE, List.of());
            writes.add(new Write(table, TriggerEvent.UPDATE, null, cause));
        }
    }

    /** Adds the changes of a function that a statement calls. */
    void addFunction(Routine function) throws SQLException {
        addRoutine(function, List.of(), new Cause(Origin.FUNCTION, function.name(), TriggerEvent.UPDATE, List.of()));
    }

    private void addChange(TableId table, TriggerEvent event, @Nullable Set<String> assigned, Cause cause)
            throws SQLException {
        addChange(table, event, assigned, Set.of(), cause);
    }

    private void addChange(
            TableId table, TriggerEvent event, @Nullable Set<String> assigned, Set<String> kept, Cause cause)
            throws SQLException {
        // MySQL and MariaDB fire no triggers for the changes of a foreign key.
        boolean isCascade = !cause.foreignKeys().isEmpty() && !deletesChildren;
        List<Routine> triggers = isCascade && !syntax.isPostgres
                ? List.of()
                : findTriggers(table, event).stream()
                        .filter(trigger -> assigned == null
                                || trigger.firing().isFiredByUpdateOf(assigned)
                                || trigger.firing().isFiredByUpdateOf(kept))
                        .toList();
        Set<String> columns = assigned == null ? null : addImplicitColumns(table, assigned, kept, triggers);
        writes.add(new Write(table, event, columns, cause));
        List<String> keyInRow = findKeyOfChunkRow(table, event, cause);
        if (!visited.add(
                Arrays.asList(table, event, columns, cause.origin(), cause.statementEvent(), keyInRow, triggers))) {
            return;
        }
        if (table.kind() != TableId.Kind.TABLE) {
            addChangeOfUnderlyingTables(table, event, cause);
        }
        if (event != TriggerEvent.INSERT) {
            for (ForeignKey key : catalog.foreignKeysTo(table.name())) {
                addReferentialAction(key, event, columns, cause);
            }
        }
        if (event != TriggerEvent.DELETE && syntax.isPostgres) {
            addFunctionsOfDefinition(table, event, cause);
        }
        addTriggers(triggers, keyInRow, cause);
    }

    /**
     * Returns the columns of a changed row that hold the key of the chunk's row from which the change follows; empty if
     * there are none. They are the key itself, or the foreign key of a child row that a cascade deletes.
     */
    private List<String> findKeyOfChunkRow(TableId table, TriggerEvent event, Cause cause) throws SQLException {
        if (chunkedTable == null) {
            return List.of();
        }
        if (table.equals(chunkedTable.id())) {
            return cause.origin() == Origin.STATEMENT || cause.staysInRow() ? chunkedTable.key() : List.of();
        }
        if (event != TriggerEvent.DELETE
                || deletesChildren
                || cause.foreignKeys().size() != 1) {
            return List.of();
        }
        ForeignKey key = cause.foreignKeys().get(0);
        boolean referencesKey = chunkedTable.id().equals(catalog.resolve(key.parent()))
                && key.parentColumns().stream().map(Names::normalize).toList().equals(chunkedTable.key());
        return referencesKey ? key.columns().stream().map(Names::normalize).toList() : List.of();
    }

    /** Adds the triggers that PostgreSQL fires when an {@code UPDATE} moves a row to another partition. */
    void addMoveBetweenPartitions(TableId table) throws SQLException {
        for (TriggerEvent event : List.of(TriggerEvent.DELETE, TriggerEvent.INSERT)) {
            Cause cause = Cause.statement(TriggerEvent.UPDATE);
            addTriggers(findTriggers(table, event), findKeyOfChunkRow(table, event, cause), cause);
        }
    }

    private void addFunctionsOfDefinition(TableId table, TriggerEvent event, Cause cause) throws SQLException {
        List<String> expressions = new ArrayList<>(catalog.checkConditions(table));
        if (event == TriggerEvent.INSERT) {
            catalog.columns(table).forEach(column -> expressions.add(column.defaultValue()));
        }
        for (String expression : expressions) {
            for (Routine function : ExpressionEffects.ofCalls(catalog, new SqlTemplate(syntax, expression))
                    .writingRoutines()) {
                addRoutine(
                        function,
                        List.of(),
                        new Cause(Origin.DEFINITION, function.name(), cause.statementEvent(), List.of()));
            }
        }
    }

    private void addTriggers(List<Routine> triggers, List<String> keyInRow, Cause cause) throws SQLException {
        for (Routine trigger : triggers) {
            firedTriggers.add(trigger);
            boolean isFirst = cause.origin() == Origin.STATEMENT;
            addRoutine(
                    trigger,
                    keyInRow,
                    new Cause(
                            isFirst ? Origin.TRIGGER : cause.origin(),
                            isFirst ? trigger.name() : cause.name(),
                            cause.statementEvent(),
                            List.of(),
                            !keyInRow.isEmpty()));
        }
    }

    /** Adds the columns that change together with the assigned ones. Returns null if any column can change. */
    private @Nullable Set<String> addImplicitColumns(
            TableId table, Set<String> assigned, Set<String> kept, List<Routine> triggers) throws SQLException {
        Set<String> changed = new TreeSet<>(assigned);
        for (Routine trigger : triggers) {
            if (trigger.kind() == Routine.Kind.BEFORE_ROW_TRIGGER) {
                SqlCode body = SqlCode.ofSource(syntax, trigger.source());
                Set<String> columns = body == null ? null : body.assignedColumnsOfRow();
                if (columns != null) {
                    changed.addAll(columns);
                } else if (!ignoresColumnsOfUnknownTriggers || SqlCode.ofBody(syntax, trigger.source()) != null) {
                    return null;
                }
            }
        }
        List<ColumnDefinition> columns = new ArrayList<>(catalog.columns(table));
        for (String heir : catalog.hasHeirs(table) ? table.storage() : Set.<String>of()) {
            columns.addAll(catalog.columns(catalog.resolveExisting(heir)));
        }
        // A generated column can depend on another generated column, so repeat until nothing is added.
        for (boolean hasGrown = true; hasGrown; ) {
            hasGrown = false;
            for (ColumnDefinition column : columns) {
                String name = Names.normalize(column.name());
                if ((column.isSetOnUpdate() && !kept.contains(name)) || mentionsAny(column.generation(), changed)) {
                    hasGrown |= changed.add(name);
                }
            }
        }
        return changed;
    }

    private boolean mentionsAny(String expression, Set<String> columns) {
        SqlCode code = SqlCode.ofBody(syntax, expression);
        return code == null || !Collections.disjoint(code.words(), columns);
    }

    private void addChangeOfUnderlyingTables(TableId view, TriggerEvent event, Cause cause) throws SQLException {
        ExpressionEffects definition = ExpressionEffects.behind(catalog, syntax, view);
        if (!definition.unknowns().isEmpty()) {
            writes.add(new Write(null, event, null, cause));
            causesOfUnreadableChanges.add(cause);
        }
        for (ExpressionEffects.IndirectRead read : definition.reads()) {
            addChange(read.table(), event, null, cause);
        }
    }

    private void addReferentialAction(ForeignKey key, TriggerEvent event, @Nullable Set<String> columns, Cause cause)
            throws SQLException {
        boolean isDelete = event == TriggerEvent.DELETE;
        ReferentialAction action = isDelete ? key.onDelete() : key.onUpdate();
        if (deletesChildren && isDelete && action == ReferentialAction.RESTRICT) {
            action = ReferentialAction.CASCADE;
        }
        boolean changesKey =
                isDelete || columns == null || !Collections.disjoint(columns, Names.normalize(key.parentColumns()));
        if (action == ReferentialAction.RESTRICT || !changesKey) {
            return;
        }
        List<ForeignKey> chain = new ArrayList<>(cause.foreignKeys());
        if (cause.origin() == Origin.STATEMENT || !chain.isEmpty()) {
            chain.add(key);
        }
        Cause next = cause.origin() == Origin.STATEMENT
                ? new Cause(Origin.FOREIGN_KEY, key.name(), cause.statementEvent(), chain)
                : new Cause(cause.origin(), cause.name(), cause.statementEvent(), chain);
        TableId child = catalog.resolve(key.child());
        boolean deletes = isDelete && action == ReferentialAction.CASCADE;
        TriggerEvent childEvent = deletes ? TriggerEvent.DELETE : TriggerEvent.UPDATE;
        if (child == null) {
            writes.add(new Write(null, childEvent, null, next));
        } else {
            addChange(child, childEvent, deletes ? null : Names.normalize(key.columns()), next);
        }
    }

    private void addRoutine(Routine first, List<String> keyInRow, Cause cause) throws SQLException {
        for (Routine routine :
                ExpressionEffects.ofRoutine(catalog, syntax, first).calledRoutines()) {
            if (!visited.add(List.of(routine, cause.origin(), cause.statementEvent(), keyInRow))) {
                continue;
            }
            SqlCode body = SqlCode.ofBody(syntax, routine.source());
            if (body != null) {
                addWrittenChanges(routine, body, keyInRow, cause);
            } else if (routine.behavior() == Routine.Behavior.UNKNOWN
                    || routine.behavior() == Routine.Behavior.AS_IN_SOURCE) {
                writes.add(new Write(null, TriggerEvent.UPDATE, null, cause));
                SqlCode source = SqlCode.ofSource(syntax, routine.source());
                if (source == null) {
                    causesOfUnreadableChanges.add(cause);
                } else {
                    addWrittenChanges(routine, source, keyInRow, cause); // The statements beside its EXECUTE.
                }
            }
        }
    }

    private void addWrittenChanges(Routine routine, SqlCode body, List<String> keyInRow, Cause cause)
            throws SQLException {
        for (SqlCode.Change change : body.changes()) {
            for (TableId table :
                    ExpressionEffects.findTables(catalog, Set.of(change.table()), body, routine.schema())) {
                boolean isOwnRow = chunkedTable != null
                        && routine.kind() != Routine.Kind.FUNCTION
                        && table.equals(chunkedTable.id())
                        && !keyInRow.isEmpty()
                        && keyInRow.stream()
                                .map(change.comparisons()::get)
                                .toList()
                                .equals(chunkedTable.key())
                        && keepsColumnsOfRow(body, keyInRow);
                addChange(table, change.event(), change.columns(), isOwnRow ? cause : cause.leavingRow());
            }
        }
    }

    /** After {@code NEW.id := NEW.parent}, the condition {@code id = NEW.id} finds another row. */
    private static boolean keepsColumnsOfRow(SqlCode body, List<String> columns) {
        Set<String> assigned = body.assignedColumnsOfRow();
        return assigned != null && Collections.disjoint(assigned, columns);
    }
}
