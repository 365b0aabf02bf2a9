package dev.freno.change.dryrun;

import dev.freno.change.table.TableRowCount;
import java.time.Duration;
import java.util.List;

/**
 * The result of a dry run, whose changes were rolled back.
 *
 * @param rows the number of rows in the chunks that were tried
 * @param changed the number of those rows that the job's first statement would change
 * @param time the duration of the changes, without the rollback
 * @param warnings descriptions of what would be slow on a large table, such as a table scan in each chunk
 * @param examples a few matching rows, if the job has a single {@code WHERE} condition
 * @param tables the number of rows that the tried chunks would change in each table
 * @param movesRows whether the deleted rows may be reported as moved
 */
public record DryRunResult(
        long rows,
        long changed,
        Duration time,
        List<String> warnings,
        List<String> examples,
        List<TableRowCount> tables,
        boolean movesRows) {}
