/**
 * What a job's statements read and change. The database answers that: no class here concludes it from the text of a
 * statement alone.
 *
 * <p>Internal to {@code ChunkedJob} and {@code freno change}.
 */
@NullMarked
package dev.freno.client.change;

import org.jspecify.annotations.NullMarked;
