package dev.freno.cli.change;

import dev.freno.change.ChangeJob;
import dev.freno.change.RetryPolicy;
import dev.freno.change.StepResult;
import dev.freno.change.dryrun.DryRunResult;
import dev.freno.change.sql.SqlFailure;
import dev.freno.change.table.TableRowCount;
import dev.freno.change.table.TableRowCount.Action;
import dev.freno.cli.change.status.DiskSpaceNotes;
import dev.freno.cli.change.status.RowTotals;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;

/**
 * Deals with what the jobs of a run leave behind: warns of WAL and dead rows that the server cannot remove, and on PostgreSQL
 * either vacuums the changed tables or prints the command for that. Not thread-safe.
 */
final class JobLeftovers {
    private static final String QUALIFIED_NAME =
            "SELECT relnamespace::regnamespace || '.' || quote_ident(relname) AS name"
                    + " FROM pg_catalog.pg_class WHERE oid = to_regclass(?) AND relkind IN ('r', 'p')";

    private final JobList jobs;
    private final RunContext run;
    private final boolean vacuums;
    private final RetainedWalWarning wal;
    private final OldSnapshotWarning snapshot;

    /** For {@code --vacuum}: the tables of all jobs so far, by their qualified names. */
    private final Map<String, TableVacuum> vacuumsOfRun = new LinkedHashMap<>();

    /** The same for the current job, by the names in its statements. The list is empty for a view or a foreign table. */
    private final Map<String, List<TableVacuum>> vacuumsOfJob = new HashMap<>();

    /** Without {@code --vacuum}: the qualified names of the tables in which a job has left many dead rows. */
    private final Set<String> tablesToVacuum = new LinkedHashSet<>();

    private RowTotals rowsOfJob = RowTotals.NONE;

    JobLeftovers(JobList jobs, RunContext run) {
        this.jobs = jobs;
        this.run = run;
        this.vacuums = jobs.currentWork().timing().vacuums();
        this.wal = new RetainedWalWarning(run.view());
        this.snapshot = new OldSnapshotWarning(run.view(), run.isPostgres());
    }

    /** @throws IllegalArgumentException before a job's first chunk, if the account may not vacuum one of its tables */
    void onStep(ChangeJob job, StepResult step) throws SQLException, InterruptedException {
        if (step instanceof StepResult.JobReady ready) {
            rowsOfJob = new RowTotals(ready.tables());
            prepareVacuums(job, ready.tables());
        }
        if (!(step instanceof StepResult.ChunkDone chunk) || chunk.chunks() == 0) {
            return;
        }
        RowTotals rowsOfChunk = new RowTotals(chunk.tables()).minus(rowsOfJob);
        rowsOfJob = new RowTotals(chunk.tables());
        // A job that ends with its first chunk is too small for a warning.
        if (chunk.isLast()) {
            noteLargeTables(job);
        } else {
            warn(job, chunk.tables());
            wal.estimateFromProgress(job, run.tracker().status().currentJob().shareForExtrapolation());
        }
        if (vacuums) {
            vacuumGrownTables(job, rowsOfChunk, chunk.isLast());
        }
    }

    private static List<TableRowCount> findTablesWithDeadRows(List<TableRowCount> tables) {
        return tables.stream()
                .filter(count -> count.action() != Action.INSERTED)
                .toList();
    }

    private void warn(ChangeJob job, List<TableRowCount> tables) {
        if (run.isPostgres()) {
            wal.warnOnce(job);
        }
        if (!findTablesWithDeadRows(tables).isEmpty()) {
            snapshot.warnIfDue(job);
        }
    }

    private void noteLargeTables(ChangeJob job) {
        List<TableRowCount> large = findTablesWithDeadRows(rowsOfJob.tables()).stream()
                .filter(count -> count.rows() >= DiskSpaceNotes.MANY_ROWS)
                .toList();
        if (large.isEmpty()) {
            return;
        }
        snapshot.warn(job);
        if (run.isPostgres() && !vacuums && !jobs.endsWithMaintenance()) {
            for (TableRowCount count : large) {
                BetweenChunks.queryRowsIfPossible(job, QUALIFIED_NAME, count.table())
                        .forEach(row -> tablesToVacuum.add(row.getOrDefault("name", "")));
            }
        }
    }

    private void prepareVacuums(ChangeJob job, List<TableRowCount> tables) throws SQLException, InterruptedException {
        vacuumsOfJob.clear();
        RetryPolicy retries = new RetryPolicy();
        while (vacuums) {
            try {
                for (String later : vacuumsOfRun.isEmpty() ? jobs.findTablesOfLaterJobs() : List.<String>of()) {
                    TableVacuum.requireRight(later, run);
                }
                for (TableRowCount count : findTablesWithDeadRows(tables)) {
                    prepareVacuum(job, count.table(), true);
                }
                return;
            } catch (SQLException failed) {
                SqlFailure failure = SqlFailure.of(failed);
                run.pauseBeforeRetry(retries, failure, "trying again: " + failure.message());
            }
        }
    }

    private void prepareVacuum(ChangeJob job, String table, boolean requiresRight) throws SQLException {
        List<TableVacuum> found = List.of();
        for (Map<String, String> row : BetweenChunks.queryRows(job, QUALIFIED_NAME, table)) {
            String name = row.getOrDefault("name", "");
            TableVacuum vacuum = vacuumsOfRun.get(name);
            if (vacuum == null) {
                if (requiresRight) {
                    TableVacuum.requireRight(name, run);
                }
                vacuum = TableVacuum.prepare(job, name, run);
                vacuumsOfRun.put(name, vacuum);
            }
            found = List.of(vacuum);
        }
        vacuumsOfJob.put(table, found);
    }

    private void vacuumGrownTables(ChangeJob job, RowTotals rowsOfChunk, boolean isLastChunk)
            throws SQLException, InterruptedException {
        for (TableRowCount count : findTablesWithDeadRows(rowsOfChunk.tables())) {
            try {
                if (!vacuumsOfJob.containsKey(count.table())) {
                    // --children-first reports a child table only after it has deleted from it.
                    prepareVacuum(job, count.table(), false);
                }
            } catch (SQLException failed) {
                continue;
            }
            // A delete does not make a table grow.
            if (count.action() == Action.UPDATED && !isLastChunk) {
                for (TableVacuum vacuum : vacuumsOfJob.getOrDefault(count.table(), List.of())) {
                    vacuum.vacuumIfGrown(job, count.rows());
                }
            }
        }
    }

    /** Warns of what keeps WAL, before a dry run's chunks. Returns the WAL position for {@link #afterTrial}, if needed. */
    OptionalLong beforeTrial(ChangeJob job) {
        if (run.isPostgres()) {
            wal.warnOnce(job);
        }
        return wal.readPositionIfKept(job);
    }

    /** Warns of an old snapshot, checks the right to vacuum, and returns the bytes of WAL that a dry run has written. */
    long afterTrial(ChangeJob job, DryRunResult trial, OptionalLong walPositionBefore)
            throws SQLException, InterruptedException {
        OptionalLong walPosition = wal.readPositionIfKept(job);
        warn(job, trial.tables());
        prepareVacuums(job, trial.tables());
        return walPosition.isPresent() && walPositionBefore.isPresent()
                ? walPosition.getAsLong() - walPositionBefore.getAsLong()
                : 0;
    }

    /** Prints a dry run's estimate of the WAL that will be kept, unless it is negligible. */
    void printWalEstimate(double bytes) {
        wal.printEstimate(bytes);
    }

    /** Prints the VACUUM command for the tables of large jobs. */
    void printVacuumCommand() {
        if (!tablesToVacuum.isEmpty()) {
            run.view()
                    .printLine(
                            "Note: the job has left dead rows, which slow queries down. Autovacuum may come late; the"
                                    + " table's owner can remove them now: VACUUM (ANALYZE) "
                                    + String.join(", ", tablesToVacuum) + ";");
        }
    }

    /** With {@code --vacuum}, vacuums the tables of all jobs. */
    void vacuumAtEnd() throws SQLException, InterruptedException {
        for (TableVacuum vacuum : vacuumsOfRun.values()) {
            vacuum.vacuumAtEnd();
        }
    }
}
