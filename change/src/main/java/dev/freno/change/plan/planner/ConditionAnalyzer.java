package dev.freno.change.plan.planner;

import dev.freno.change.catalog.Catalog.TriggerEvent;
import dev.freno.change.catalog.TableId;
import dev.freno.change.plan.ConditionAnalysis;
import dev.freno.change.plan.ConditionAnalysis.ChecksummedTable;
import dev.freno.change.plan.Planning;
import dev.freno.change.plan.effects.ConditionTerm;
import dev.freno.change.plan.effects.ExpressionEffects;
import dev.freno.change.plan.effects.JobEffects;
import dev.freno.change.plan.effects.JobEffects.Conflict;
import dev.freno.change.plan.effects.Names;
import dev.freno.change.plan.effects.Read;
import dev.freno.change.plan.effects.SqlCode;
import dev.freno.change.sql.Sql;
import dev.freno.change.sql.SqlFailure;
import dev.freno.change.syntax.SqlTemplate;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/** Derives from a job's effects whether its condition needs a key list, and what a checksum must then cover. */
final class ConditionAnalyzer {
    /**
     * The maximum number of tables to checksum. If the condition calls a function whose body the account cannot read,
     * the function could read any table, so the job checksums all tables of the schema.
     */
    private static final int MAX_CHECKSUMMED_TABLES = 100;

    /** Keywords with which a subquery depends on columns that it does not name. */
    private static final Set<String> WHOLE_ROW_KEYWORDS =
            Set.of("NATURAL", "DISTINCT", "UNION", "EXCEPT", "INTERSECT", "TABLE");

    private final Planning planning;
    private final JobEffects effects;
    private final TableId table;

    ConditionAnalyzer(Planning planning, JobEffects effects) {
        this.planning = planning;
        this.effects = effects;
        this.table = effects.table();
    }

    ConditionAnalysis analyse() throws SQLException {
        String reason = "";
        List<String> stable = new ArrayList<>();
        List<ConditionTerm> unstable = new ArrayList<>();
        for (ConditionTerm term : effects.terms()) {
            Conflict conflict = effects.findConflict(term.allReads());
            reason = reason.isEmpty() && conflict != null ? describe(conflict) : reason;
            if (conflict == null && !term.isRandom()) {
                stable.add("(" + term.expression().text() + ")");
            } else {
                unstable.add(term);
            }
        }
        boolean readsOtherRows = effects.terms().stream().anyMatch(ConditionTerm::readsOtherRows);
        boolean isRandom = unstable.stream().anyMatch(ConditionTerm::isRandom);
        if (reason.isEmpty() && isRandom && readsOtherRows) {
            reason = "the condition selects other rows each time";
        }
        return new ConditionAnalysis(
                reason,
                "",
                stable.isEmpty() ? "TRUE" : String.join(" AND ", stable),
                readsOtherRows,
                effects.terms().stream().anyMatch(term -> term.mayRead(table)),
                isRandom,
                unstable.isEmpty() ? List.of() : findTablesToChecksum(unstable),
                !unstable.isEmpty() && changesOtherWatchedRows(unstable));
    }

    private String describe(Conflict conflict) {
        Read read = conflict.read();
        String cause = conflict.write().cause().describe();
        if (read.table() == null) {
            return "the condition " + read.description();
        }
        if (!read.mayRead(table)) {
            return "the condition " + read.description() + ", which " + cause + " can change";
        }
        return (read.rows() == Read.Rows.OF_CHUNK ? cause + " can change" : "the condition reads") + " other rows of "
                + table.displayName();
    }

    /** Whether a chunk can change the checksum in other ways than through its own rows, found again by their keys. */
    private boolean changesOtherWatchedRows(List<ConditionTerm> watched) {
        List<Read> reads =
                watched.stream().flatMap(term -> term.allReads().stream()).toList();
        return reads.stream().anyMatch(read -> read.mayRead(table) && !table.equals(read.table()))
                || effects.mayChangeColumns(planning.table().key())
                || effects.writes().stream()
                        .filter(write -> !write.isDirect() || write.cause().statementEvent() == TriggerEvent.INSERT)
                        .anyMatch(write ->
                                reads.stream().anyMatch(read -> read.table() == null || write.mayChange(read.table())));
    }

    private List<ChecksummedTable> findTablesToChecksum(List<ConditionTerm> watched) throws SQLException {
        Set<String> names = new LinkedHashSet<>(List.of(table.name()));
        Set<String> words = new HashSet<>(planning.table().key());
        boolean namesAllColumns = true;
        for (ConditionTerm term : watched) {
            for (ExpressionEffects.Unknown unknown : term.unknowns()) {
                if (unknown.view() != null) {
                    names.add(unknown.view().name());
                } else if (!addAllTablesOfSchema(names)) {
                    return List.of();
                }
            }
            for (Read read : term.otherReads()) {
                if (read.table() != null) {
                    names.add(read.table().name());
                }
            }
            SqlTemplate sql =
                    term.expression().span().source().of(term.expression().text());
            words.addAll(Names.findWords(sql.toString()));
            words.addAll(new SqlCode(sql).words());
            namesAllColumns &= term.readsOnlyWhatItNames()
                    && term.ownRow().columns() != null
                    && !sql.containsKeyword(WHOLE_ROW_KEYWORDS);
        }
        List<ChecksummedTable> tables = new ArrayList<>();
        for (String name : names) {
            if (!planning.catalog().mayReadAllColumns(name)) {
                return List.of();
            }
            List<String> all;
            try {
                all = List.copyOf(
                        Sql.readColumnTypes(planning.connection(), name).keySet());
            } catch (SQLException refused) {
                if (SqlFailure.of(refused).kind() != SqlFailure.Kind.FINAL) {
                    throw refused;
                }
                // The table cannot be checksummed, for example a view on a table that the account may not read.
                return List.of();
            }
            List<String> named = all.stream()
                    .filter(column -> words.contains(Names.normalize(column)))
                    .toList();
            tables.add(new ChecksummedTable(name, namesAllColumns && !named.isEmpty() ? named : all));
        }
        return tables;
    }

    /** Returns false if the schema has too many tables, or if the account cannot see all of them. */
    private boolean addAllTablesOfSchema(Set<String> names) throws SQLException {
        List<String> all = planning.catalog().tablesInSameSchema(table.name());
        all.stream().filter(name -> !name.matches(".*\\bfreno_jobs`?")).forEach(names::add);
        return all.size() <= MAX_CHECKSUMMED_TABLES
                && planning.catalog().missingGrantSql(table.name()).isEmpty();
    }
}
