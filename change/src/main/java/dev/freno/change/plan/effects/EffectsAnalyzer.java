package dev.freno.change.plan.effects;

import dev.freno.change.catalog.Catalog;
import dev.freno.change.catalog.Catalog.TriggerEvent;
import dev.freno.change.catalog.Routine;
import dev.freno.change.catalog.TableId;
import dev.freno.change.plan.effects.ChunkedStatement.ChunkedTable;
import dev.freno.change.plan.effects.ChunkedStatement.Target;
import dev.freno.change.plan.effects.Read.Purpose;
import dev.freno.change.plan.effects.Read.Rows;
import dev.freno.change.syntax.Expression;
import dev.freno.change.syntax.Node;
import dev.freno.change.syntax.Query;
import dev.freno.change.syntax.QueryBody.Select;
import dev.freno.change.syntax.RowSelection;
import dev.freno.change.syntax.SqlStatement;
import dev.freno.change.syntax.SqlStatement.Assignment;
import dev.freno.change.syntax.SqlStatement.Insert;
import dev.freno.change.syntax.SqlStatement.MergeVerb;
import dev.freno.change.syntax.SqlTemplate;
import dev.freno.change.syntax.SqlTokenizer;
import dev.freno.change.syntax.TableSource;
import dev.freno.change.syntax.TableSource.Table;
import java.sql.SQLException;
import java.sql.SQLSyntaxErrorException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Computes the {@link JobEffects} of a job from its statements and the catalog. Runs no statement of the job. An instance
 * is used once, by one thread.
 */
public final class EffectsAnalyzer {
    private static final String UNKNOWN_COLUMN_STATE = "42S22";

    private final Catalog catalog;
    private final ChunkedTable chunkedTable;
    private final List<ChunkedStatement> statements;
    private final SqlTokenizer syntax;
    private final WriteFinder writes;
    private final List<Read> reads = new ArrayList<>();
    private final List<ConditionTerm> terms = new ArrayList<>();

    /** The effects of the functions and views outside of the terms. */
    private final List<ExpressionEffects> indirect = new ArrayList<>();

    /** Prepares the analysis; {@code deletesChildren} stands for {@code --children-first}. */
    public EffectsAnalyzer(
            Catalog catalog, ChunkedTable chunkedTable, List<ChunkedStatement> statements, boolean deletesChildren) {
        this.catalog = catalog;
        this.chunkedTable = chunkedTable;
        this.statements = statements;
        this.syntax = statements.get(0).scopes.sql.syntax;
        this.writes = new WriteFinder(catalog, syntax, chunkedTable, deletesChildren);
    }

    /** Leaves all triggers out of the analysis. */
    public EffectsAnalyzer withoutTriggers() {
        writes.ignoreTriggers();
        return this;
    }

    /** Analyses statements that run as they are written. */
    public JobEffects analyseStatements() throws SQLException {
        // No key list can protect these statements from a trigger that changes the key. Real triggers do that only if
        // the
        // key has a second column, such as a version.
        if (chunkedTable.key().size() == 1) {
            writes.ignoreColumnsOfUnknownTriggers();
        }
        for (ChunkedStatement statement : statements) {
            addStatement(statement);
        }
        return finish();
    }

    /**
     * Analyses a job whose last statement is a {@code DELETE} or {@code UPDATE} of the chunked table alone. The copy of a
     * move comes before that statement, and has no condition besides {@code {chunk}}.
     */
    public JobEffects analyseJobWithCondition() throws SQLException {
        for (ChunkedStatement copy : statements.subList(0, statements.size() - 1)) {
            addStatement(copy);
        }
        ChunkedStatement statement = statements.get(statements.size() - 1);
        Target target = statement.targets().get(0);
        addWrites(statement);
        Expression where = Objects.requireNonNull(((RowSelection) target.statement()).where());
        for (Expression term : where.conjuncts()) {
            if (!term.span().containsChunkPlaceholder()) {
                terms.add(analyseTerm(statement, target.table(), term));
            }
        }
        List<Node> values = new ArrayList<>();
        for (Assignment assignment : target.assignments()) {
            if (!statement.keepsValue(target, assignment)) {
                values.add(assignment);
                addNewValue(statement, assignment);
            }
        }
        Set<String> columns = statement.scopes.findColumnsRead(target.table(), values);
        reads.add(Read.of(chunkedTable.id(), columns, Purpose.VALUE, Rows.OF_CHUNK));
        return finish();
    }

    private void addNewValue(ChunkedStatement statement, Assignment assignment) throws SQLException {
        SequenceBackfill backfill =
                statement.scopes.root.descendants(Query.class).isEmpty()
                        ? SequenceBackfill.of(assignment, terms)
                        : null;
        if (backfill == null) {
            addPart(statement, assignment, Purpose.VALUE, reads, indirect);
        } else {
            addIndirect(ExpressionEffects.ofDefaultValue(catalog, backfill.call()), Purpose.VALUE, reads, indirect);
            addCalls(backfill.rest(), Purpose.VALUE, reads, indirect);
        }
    }

    private JobEffects finish() throws SQLException {
        // A policy is a further condition on each row, but no key list can make the rows that it hides visible again.
        for (String policy : catalog.rowSecurityConditions(chunkedTable.id())) {
            String select =
                    "SELECT 1 FROM " + chunkedTable.id().name() + " WHERE (" + policy + ") AND " + SqlTemplate.CHUNK;
            ChunkedStatement statement = new ChunkedStatement(catalog, chunkedTable, new SqlTemplate(syntax, select));
            addPart(statement, statement.scopes.root, Purpose.FILTER, reads, indirect);
        }
        for (ExpressionEffects effects : indirect) {
            for (Routine function : effects.writingRoutines()) {
                writes.addFunction(function);
            }
        }
        addSnapshotReads(writes.firedTriggers());
        List<Read> allReads = new ArrayList<>(reads);
        terms.forEach(term -> allReads.addAll(term.otherReads()));
        for (Read read : allReads) {
            TableId table = read.table();
            if (table != null && read.rows() == Rows.ANY && !table.equals(chunkedTable.id())) {
                writes.addHiddenCascadeInto(table);
            }
        }
        return new JobEffects(
                chunkedTable.id(),
                List.copyOf(terms),
                List.copyOf(reads),
                List.copyOf(indirect),
                writes.writes(),
                writes.firedTriggers(),
                syntax.isPostgres);
    }

    private void addStatement(ChunkedStatement statement) throws SQLException {
        addWrites(statement);
        SqlStatement root = statement.scopes.root;
        Select select = root instanceof Insert insert ? insert.source().select() : null;
        Expression where = select == null ? null : select.where();
        if (where == null) {
            addPart(statement, root, Purpose.VALUE, reads, indirect);
            return;
        }
        addTables(statement, root.descendants(Table.class), Purpose.VALUE, reads, indirect);
        addCalls(statement.scopes.sql.of(where.text()), Purpose.FILTER, reads, indirect);
        addCalls(statement.scopes.sql.of(where.span().replaceWith("TRUE")), Purpose.VALUE, reads, indirect);
    }

    private void addWrites(ChunkedStatement statement) throws SQLException {
        for (Target target : statement.targets()) {
            TableId table = catalog.resolveExisting(target.table().name().text());
            if (!target.assignments().isEmpty()) {
                addUpdate(statement, target, table);
            }
            if (target.statement() instanceof SqlStatement.Delete || hasMergeAction(target, MergeVerb.DELETE)) {
                writes.addStatement(table, TriggerEvent.DELETE, TriggerEvent.DELETE);
                if (table.equals(chunkedTable.id())) {
                    addColumnsUsedByTriggers(TriggerEvent.DELETE);
                }
            }
            if (hasMergeAction(target, MergeVerb.INSERT)) {
                writes.addStatement(table, TriggerEvent.INSERT, TriggerEvent.UPDATE);
            }
        }
        for (Insert insert : statement.scopes.root.descendants(Insert.class)) {
            TableId table = catalog.resolveExisting(insert.target().name().text());
            SqlStatement.Upsert upsert = insert.upsert();
            writes.addStatement(table, TriggerEvent.INSERT, TriggerEvent.INSERT);
            addDefaults(insert, table);
            if (insert.isReplace()) {
                writes.addStatement(table, TriggerEvent.DELETE, TriggerEvent.INSERT);
            } else if (upsert != null && !upsert.assignments().isEmpty()) {
                Set<String> assigned = new TreeSet<>();
                upsert.assignments().forEach(assignment -> assigned.addAll(statement.columnsOf(assignment)));
                writes.addUpdate(table, assigned, Set.of(), TriggerEvent.INSERT);
            }
        }
    }

    /** A trigger of the plain statement gets each row as it was before any trigger or foreign key has changed it. */
    private void addColumnsUsedByTriggers(TriggerEvent event) throws SQLException {
        for (Routine trigger :
                syntax.isPostgres ? catalog.triggers(chunkedTable.id().name(), event) : List.<Routine>of()) {
            if (!writes.firedTriggers().contains(trigger)) {
                continue;
            }
            SqlCode body = SqlCode.ofSource(syntax, trigger.source());
            Set<String> columns = body == null ? null : TriggerRow.findColumnsUsed(body.sql());
            if (columns == null || !columns.isEmpty()) {
                reads.add(Read.of(chunkedTable.id(), columns, Purpose.ORIGINAL, Rows.OF_CHUNK));
            }
        }
    }

    /** Adds what the defaults of the columns read that an {@code INSERT} may leave out. */
    private void addDefaults(Insert insert, TableId table) throws SQLException {
        if (!syntax.isPostgres) {
            return;
        }
        List<String> listed = insert.columns().stream()
                .map(name -> Names.normalize(name.last()))
                .toList();
        for (Catalog.ColumnDefinition column : catalog.columns(table)) {
            addReadsOfGeneration(column);
            if (!column.defaultValue().isEmpty() && !listed.contains(Names.normalize(column.name()))) {
                addSnapshotReads(catalog.routines(new SqlCode(new SqlTemplate(syntax, column.defaultValue())).calls()));
            }
        }
    }

    /** PostgreSQL does not verify that the {@code IMMUTABLE} function of a generated column reads no table. */
    private void addReadsOfGeneration(Catalog.ColumnDefinition column) throws SQLException {
        if (syntax.isPostgres && !column.generation().isEmpty()) {
            addSnapshotReads(catalog.routines(new SqlCode(new SqlTemplate(syntax, column.generation())).calls()));
        }
    }

    /**
     * Adds the reads of {@code STABLE} triggers and defaults. They would see the earlier chunks, but do not see the
     * earlier rows of the plain statement. A volatile function sees both.
     */
    private void addSnapshotReads(List<Routine> routines) throws SQLException {
        for (Routine routine : routines) {
            if (routine.readsSnapshot()) {
                for (ExpressionEffects.IndirectRead read :
                        ExpressionEffects.ofRoutine(catalog, syntax, routine).reads()) {
                    reads.add(Read.of(read.table(), read.columns(), Purpose.VALUE, Rows.ANY));
                }
            }
        }
    }

    private static boolean hasMergeAction(Target target, MergeVerb verb) {
        return target.statement() instanceof SqlStatement.Merge merge
                && merge.actions().stream().anyMatch(action -> action.verb() == verb);
    }

    private void addUpdate(ChunkedStatement statement, Target target, TableId table) throws SQLException {
        Set<String> assigned = new TreeSet<>();
        Set<String> kept = new HashSet<>();
        Set<String> defaulted = new HashSet<>();
        for (Assignment assignment : target.assignments()) {
            (statement.keepsValue(target, assignment) ? kept : assigned).addAll(statement.columnsOf(assignment));
            SqlTemplate value = statement.scopes.sql.of(assignment.value().text());
            if (value.containsKeyword(Set.of("DEFAULT"))) {
                defaulted.addAll(statement.columnsOf(assignment));
                defaulted.addAll(new SqlCode(value).words());
            }
        }
        requireKnownColumns(table, assigned);
        if (table.equals(chunkedTable.id())) {
            reads.add(Read.of(table, assigned, Purpose.ORIGINAL, Rows.OF_CHUNK));
            // The key of a partitioned table includes the columns that choose the partition.
            if (table.storage().size() > 1 && !Collections.disjoint(assigned, chunkedTable.key())) {
                writes.addMoveBetweenPartitions(table);
            }
        }
        writes.addUpdate(table, assigned, kept, TriggerEvent.UPDATE);
        if (table.equals(chunkedTable.id())) {
            addColumnsUsedByTriggers(TriggerEvent.UPDATE);
        }
        for (Catalog.ColumnDefinition column : catalog.columns(table)) {
            addReadsOfGeneration(column);
            if (defaulted.contains(Names.normalize(column.name()))) {
                SqlTemplate value = statement.scopes.sql.of(column.defaultValue());
                reads.add(Read.of(table, new SqlCode(value).words(), Purpose.VALUE, Rows.OF_CHUNK));
                addIndirect(ExpressionEffects.ofDefaultValue(catalog, value), Purpose.VALUE, reads, indirect);
            }
        }
    }

    /**
     * Fails as the server does for an unknown column, but also for the other names that the server accepts for a column:
     * MySQL's {@code _rowid}, or a name that PostgreSQL truncates.
     */
    private void requireKnownColumns(TableId table, Set<String> assigned) throws SQLException {
        Set<String> known = Names.normalize(catalog.columns(table).stream()
                .map(Catalog.ColumnDefinition::name)
                .toList());
        for (String column : assigned) {
            if (!known.contains(column)) {
                throw new SQLSyntaxErrorException(
                        "freno finds no column " + column + " in " + table.displayName()
                                + ". Write the name that the table's definition has",
                        UNKNOWN_COLUMN_STATE);
            }
        }
    }

    private ConditionTerm analyseTerm(ChunkedStatement statement, Table target, Expression term) throws SQLException {
        List<Read> otherReads = new ArrayList<>();
        List<ExpressionEffects> effects = new ArrayList<>();
        addPart(statement, term, Purpose.CONDITION, otherReads, effects);
        SqlCode code = new SqlCode(statement.scopes.sql.of(term.text()));
        boolean usesWholeRow = statement.scopes.findColumnsRead(target, List.of(term)) == null;
        Read ownRow = Read.of(chunkedTable.id(), usesWholeRow ? null : code.words(), Purpose.CONDITION, Rows.OF_CHUNK);
        return new ConditionTerm(term, ownRow, List.copyOf(otherReads), List.copyOf(effects), isAntiJoin(term));
    }

    /** Whether a term is {@code NOT EXISTS (SELECT …)} or {@code a NOT IN (SELECT …)}, and deletes only shrink the subquery. */
    private boolean isAntiJoin(Expression term) throws SQLException {
        List<Query> queries = term.descendants(Query.class);
        Select select = queries.size() == 1 ? queries.get(0).select() : null;
        if (select == null) {
            return false;
        }
        SqlTemplate sql = term.span().source();
        Query query = queries.get(0);
        int not = query.span().start() - 3;
        int start = term.span().start();
        boolean isNegated = sql.tokenEquals(not, "NOT")
                && (sql.tokenEquals(not + 1, "EXISTS")
                        ? not == start
                        : sql.tokenEquals(not + 1, "IN") && isOneOperand(sql, start, not));
        return isNegated
                && query.span().end() + 1 == term.span().end()
                && query.limit() == null
                && select.groupBy() == null
                && select.having() == null
                && select.distinctOn().isEmpty()
                && !Equalities.hasAggregate(catalog, select)
                && select.descendants(TableSource.Join.class).stream()
                        .allMatch(join -> join.type() == TableSource.JoinType.INNER);
    }

    private static boolean isOneOperand(SqlTemplate sql, int start, int end) {
        return end - start == 2 * sql.qualifiedNameAt(start).size() - 1
                || (sql.tokenEquals(start, "(") && sql.findClosingParenthesis(start) == end - 1);
    }

    private void addPart(
            ChunkedStatement statement, Node part, Purpose purpose, List<Read> found, List<ExpressionEffects> effects)
            throws SQLException {
        addCalls(statement.scopes.sql.of(part.text()), purpose, found, effects);
        addTables(statement, part.descendants(Table.class), purpose, found, effects);
    }

    private void addCalls(SqlTemplate sql, Purpose purpose, List<Read> found, List<ExpressionEffects> effects)
            throws SQLException {
        addIndirect(ExpressionEffects.ofCalls(catalog, sql), purpose, found, effects);
    }

    private static void addIndirect(
            ExpressionEffects behind, Purpose purpose, List<Read> found, List<ExpressionEffects> effects) {
        effects.add(behind);
        behind.unknowns().forEach(unknown -> found.add(Read.ofUnknownTable(unknown, purpose)));
        for (ExpressionEffects.IndirectRead read : behind.reads()) {
            found.add(Read.of(read.table(), purpose == Purpose.CONDITION ? null : read.columns(), purpose, Rows.ANY));
        }
    }

    private void addTables(
            ChunkedStatement statement,
            List<Table> tables,
            Purpose purpose,
            List<Read> found,
            List<ExpressionEffects> effects)
            throws SQLException {
        for (Table table : tables) {
            if (statement.scopes.parentOf(table) instanceof Insert || isDual(table)) {
                continue;
            }
            TableId id = catalog.resolveExisting(table.name().text());
            Rows rows = findRowsRead(statement, table, id);
            if (!statement.isLimited(table) && !(statement.isTarget(table) && id.kind() == TableId.Kind.PROXY)) {
                addIndirect(ExpressionEffects.behind(catalog, syntax, id), purpose, found, effects);
            }
            if (id.kind() == TableId.Kind.VIEW) {
                continue;
            }
            // The rows of the chunk are needed until their turn if they are copied, or select the rows of another
            // table.
            boolean isCopied = rows == Rows.OF_CHUNK
                    && purpose == Purpose.VALUE
                    && (statement.scopes.root instanceof Insert
                            || (statement.isLimited(table) && !statement.isTarget(table)));
            // A key list costs only time, so a condition on other rows gets one whichever columns it reads.
            Set<String> columns = purpose == Purpose.CONDITION && rows != Rows.OF_CHUNK
                    ? null
                    : statement.scopes.findColumnsRead(table, List.of(statement.scopes.root));
            found.add(Read.of(id, columns, isCopied ? Purpose.COPY : purpose, rows)
                    .following(statement.foreignKeysLeadingTo(table)));
        }
    }

    private boolean isDual(Table table) {
        return !syntax.isPostgres && table.name().text().equalsIgnoreCase("DUAL");
    }

    private Rows findRowsRead(ChunkedStatement statement, Table table, @Nullable TableId id) throws SQLException {
        if (statement.isRowOfChunk(table) || statement.isTarget(table) || statement.isSelectedByChunkKeys(table)) {
            return Rows.OF_CHUNK;
        }
        boolean isLookedUp = false;
        for (ChunkedStatement copy : statements) {
            for (Insert insert : copy.scopes.root.descendants(Insert.class)) {
                if (Objects.equals(id, copy.scopes.tableOf(insert.target()))) {
                    List<String> receivers = copy.findColumnsReceivingKey(insert);
                    if (!statement.isLookedUpByChunkKey(table, receivers) || !storesKeyUnchanged(id, receivers)) {
                        return Rows.ANY;
                    }
                    isLookedUp = true;
                }
            }
        }
        return isLookedUp ? Rows.COPIES_OF_CHUNK : Rows.ANY;
    }

    /** Whether a copy is found by the key of its own row only. A trigger, rounding or a collation can make it equal others. */
    private boolean storesKeyUnchanged(@Nullable TableId archive, List<String> receivers) throws SQLException {
        if (archive == null) {
            return false;
        }
        for (Routine trigger : catalog.triggers(archive.name(), TriggerEvent.INSERT)) {
            SqlCode body = SqlCode.ofSource(syntax, trigger.source());
            Set<String> assigned = body == null ? null : body.assignedColumnsOfRow();
            if (trigger.kind() == Routine.Kind.BEFORE_ROW_TRIGGER
                    && (assigned == null || !Collections.disjoint(assigned, receivers))) {
                return false;
            }
        }
        for (int i = 0; i < receivers.size(); i++) {
            if (!catalog.equalityOf(archive, receivers.get(i))
                    .equals(catalog.equalityOf(
                            chunkedTable.id(), chunkedTable.key().get(i)))) {
                return false;
            }
        }
        return true;
    }
}
