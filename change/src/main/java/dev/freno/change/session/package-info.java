/**
 * A job's sessions on the database server. Start with {@link dev.freno.change.session.DatabaseSession}, which owns one
 * connection, and has a subclass for each kind of database.
 *
 * <p>On PostgreSQL, a chunk begins with {@code SELECT set_config('statement_timeout', '1500', true), …, pg_backend_pid()}.
 * If the user then stops the job, the session passes that pid to {@code pg_cancel_backend} on the watcher's connection, and
 * refuses the commit. {@code ChunkedJob} runs on the application's plain connections instead, without timeouts.
 */
@NullMarked
package dev.freno.change.session;

import org.jspecify.annotations.NullMarked;
