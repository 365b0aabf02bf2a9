/**
 * Refuses the jobs that would have another result in chunks than as plain statements. {@code JobResolver} builds the
 * {@code Job} that the checks examine, and {@code JobChecks} is the one list of those checks.
 */
@NullMarked
package dev.freno.change.plan.check;

import org.jspecify.annotations.NullMarked;
