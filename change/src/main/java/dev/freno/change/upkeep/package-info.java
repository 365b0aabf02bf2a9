/**
 * Finds and removes what a large job leaves on the server: dead rows and WAL. For example, {@link
 * dev.freno.change.upkeep.Upkeep#findOldestSnapshot} names the forgotten transaction that keeps {@code VACUUM} from removing
 * the rows of a purge. The command turns the findings into warnings.
 *
 * <h2>Vacuum during a job</h2>
 *
 * <p>{@code --vacuum} runs when a table has grown by a tenth, whenever it grows again, and with {@code ANALYZE} at the
 * end. It never shortens the table's file, which would block reads. It gives way to a migration, and skips a table on
 * which autovacuum is running.
 *
 * <h2>Warnings</h2>
 *
 * <p>A job warns of a slot that has no consumer or is over 1 GB behind, and of a snapshot that has been open for a
 * minute.
 */
@NullMarked
package dev.freno.change.upkeep;

import org.jspecify.annotations.NullMarked;
