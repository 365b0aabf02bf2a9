/**
 * Tries a few chunks of a job and rolls each back, so that the user sees example rows, warnings and the speed before
 * any row changes.
 */
@NullMarked
package dev.freno.change.dryrun;

import org.jspecify.annotations.NullMarked;
