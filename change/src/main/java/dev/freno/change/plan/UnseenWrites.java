package dev.freno.change.plan;

import dev.freno.change.catalog.Catalog.TriggerEvent;
import dev.freno.change.catalog.TableId;
import dev.freno.change.plan.effects.ChunkedStatement;
import dev.freno.change.plan.effects.JobEffects;
import dev.freno.change.plan.effects.Read;
import dev.freno.change.plan.effects.Scopes;
import dev.freno.change.plan.effects.Write;
import dev.freno.change.syntax.SqlStatement;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * Decides how a job deals with triggers whose writes freno cannot see, because they use {@code EXECUTE} or have no
 * readable source. Nearly all of them write to a history table, which the job does not read. So the plan assumes that,
 * and each chunk confirms it with PostgreSQL's counters of the tables that the job does read.
 *
 * <p>Not changed after its construction.
 */
public final class UnseenWrites {
    /**
     * One of PostgreSQL's counters of inserted, updated or deleted rows, which a trigger must not raise.
     *
     * @param includesOwnRows whether the counter also rises by the rows that the job's statements report
     * @param keyListHelps whether such a write could only change which rows match
     */
    public record Counter(
            String tableOid, String tableName, TriggerEvent event, boolean includesOwnRows, boolean keyListHelps) {}

    private final Job job;
    private final JobEffects known;
    private final List<Write> unseen;
    private final List<Read> conditionReads;
    private final List<Counter> counters = new ArrayList<>();
    private boolean hasUncountedCondition;

    public UnseenWrites(Job job, JobEffects effects) throws SQLException {
        this.job = job;
        this.known = effects.withoutUnseenWrites();
        this.unseen = effects.writes().stream().filter(Write::isUnseen).toList();
        this.conditionReads = effects.terms().stream()
                .flatMap(term -> term.allReads().stream())
                .toList();
        List<TableId> tables = Stream.concat(effects.reads().stream(), conditionReads.stream())
                .map(Read::table)
                .filter(Objects::nonNull)
                .distinct()
                .toList();
        for (TableId table : tables) {
            for (TriggerEvent event : TriggerEvent.values()) {
                addCounter(table, event);
            }
        }
    }

    private void addCounter(TableId table, TriggerEvent event) throws SQLException {
        JobEffects supposed = known.withWrites(unseen.stream()
                .map(write -> new Write(table, event, null, write.cause().leavingRow()))
                .toList());
        boolean changesCondition = supposed.findConflict(conditionReads) != null;
        boolean skipsTriggers = skipsDeleteTriggers(table, event);
        if (!changesCondition && !skipsTriggers && supposed.findConflict(known.reads()) == null) {
            return;
        }
        List<Write> expected = known.writes().stream()
                .filter(write -> write.event() == event && write.mayChange(table))
                .toList();
        if (!known.isPostgres() || !expected.stream().allMatch(this::isReported) || mayMoveRows(table, event)) {
            hasUncountedCondition |= changesCondition;
            return;
        }
        // A key list also keeps the rows that a trigger inserts out of the later chunks.
        List<Read> otherReads = known.reads().stream()
                .filter(read -> event != TriggerEvent.INSERT || read.rows() != Read.Rows.OF_CHUNK)
                .toList();
        counters.add(new Counter(
                job.planning().catalog().objectId(table),
                table.displayName(),
                event,
                !expected.isEmpty(),
                !skipsTriggers && supposed.findConflict(otherReads) == null));
    }

    /** Whether a row that a trigger deletes ahead of its chunk could miss the effects that the job's own delete has. */
    private boolean skipsDeleteTriggers(TableId table, TriggerEvent event) {
        return event == TriggerEvent.DELETE
                && table.equals(known.table())
                && known.triggers().stream()
                        .anyMatch(trigger -> trigger.firing().hasRecursionGuard());
    }

    /** Whether a statement's row count is that of a write. It is not for a cascade, an upsert or a {@code WITH} query. */
    private boolean isReported(Write write) {
        return write.isDirect()
                && write.cause().statementEvent() == write.event()
                && write.event() != TriggerEvent.INSERT
                && job.statements().stream().allMatch(UnseenWrites::changesRowsAtTopLevel);
    }

    private static boolean changesRowsAtTopLevel(ChunkedStatement statement) {
        return statement.targets().stream()
                .allMatch(target -> Scopes.isSame(target.statement(), statement.scopes.root)
                        && !(target.statement() instanceof SqlStatement.Merge));
    }

    /** The server counts an update that moves a row to another partition as a delete and an insert. */
    private boolean mayMoveRows(TableId table, TriggerEvent event) {
        List<String> key = job.planning().table().key();
        return event != TriggerEvent.UPDATE
                && table.storage().size() > 1
                && known.writes().stream()
                        .anyMatch(write -> write.event() == TriggerEvent.UPDATE && write.mayChange(table))
                && (!table.equals(known.table()) || key.isEmpty() || known.mayChangeColumns(key));
    }

    /** Returns the counters that confirm a job without a key list. */
    public List<Counter> counters() {
        return List.copyOf(counters);
    }

    public List<Counter> countersBesideKeyList() {
        return counters.stream().filter(counter -> !counter.keyListHelps()).toList();
    }

    /** Whether a trigger could change the condition unnoticed, as on MySQL and MariaDB, which have no such counters. */
    public boolean hasUncountedCondition() {
        return hasUncountedCondition;
    }
}
