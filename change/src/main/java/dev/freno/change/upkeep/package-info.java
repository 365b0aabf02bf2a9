/**
 * Finds and removes what a large job leaves on the server: dead rows and WAL. For example, {@link
 * dev.freno.change.upkeep.Upkeep#findOldestSnapshot} names the forgotten transaction that keeps {@code VACUUM} from removing
 * the rows of a purge. The command turns the findings into warnings.
 */
@NullMarked
package dev.freno.change.upkeep;

import org.jspecify.annotations.NullMarked;
