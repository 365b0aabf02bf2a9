/**
 * Runs a large change to one table in small, throttled transactions. Start with
 * {@link dev.freno.client.jdbc.ChunkedJob}.
 *
 * <p>The table is split into chunks by its primary key. Each chunk is one transaction, which also saves the checkpoint
 * of a named job.
 */
@NullMarked
package dev.freno.client.jdbc;

import org.jspecify.annotations.NullMarked;
