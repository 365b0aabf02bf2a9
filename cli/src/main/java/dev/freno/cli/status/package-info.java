/**
 * The read-only commands that show what a node measures and decides: {@code status}, {@code explain}, {@code watch},
 * {@code events}, {@code recent} and {@code what-if}.
 *
 * <p>For example, {@code freno status} sends {@code GET /now}, and prints a table of the stores from the JSON response.
 * {@code freno watch} starts with the same response, and then applies the updates of {@code /events/stream}.
 */
@NullMarked
package dev.freno.cli.status;

import org.jspecify.annotations.NullMarked;
