package dev.freno.client.jdbc;

import dev.freno.client.Throttler;
import dev.freno.client.change.ChangeJob;
import dev.freno.client.change.RetryPolicy;
import dev.freno.client.change.Step;
import dev.freno.client.change.plan.Task;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A large {@code UPDATE}, {@code DELETE} or copy within a MySQL, MariaDB or PostgreSQL server, done in small
 * transactions:
 *
 * <pre>{@code
 * ChunkedJob.on("orders", dataSource::getConnection, freno.throttler("archiver", "mysql/main1"))
 *         .run("DELETE FROM orders WHERE created < '2020-01-01' AND {chunk}");
 * }</pre>
 *
 * <p>The job asks freno before each chunk, outside of transactions, and adapts the size of the chunks to a time. Rows
 * that are added or begin to match while the job runs may be left out.
 *
 * <p>Immutable and thread-safe.
 */
public final class ChunkedJob {
    private static final Logger LOG = System.getLogger(ChunkedJob.class.getPackageName());
    private static final Duration LOG_PAUSE = Duration.ofSeconds(30);
    private static final Duration CHUNK_TIME = Duration.ofMillis(50);

    private final String table;
    private final ConnectionSource connections;
    private final Throttler throttler;
    private final @Nullable String name;
    private final Duration chunkTime;
    private final @Nullable Consumer<Progress> listener;

    private ChunkedJob(
            String table,
            ConnectionSource connections,
            Throttler throttler,
            @Nullable String name,
            Duration chunkTime,
            @Nullable Consumer<Progress> listener) {
        this.table = table;
        this.connections = connections;
        this.throttler = throttler;
        this.name = name;
        this.chunkTime = chunkTime;
        this.listener = listener;
    }

    /**
     * Creates a job that splits this table into chunks.
     *
     * @param table its name, as {@code schema.table} if the connections are to another schema. It can be quoted as in a
     *     statement, and must be if it contains a dot. The table needs a primary key, of one column or several
     */
    public static ChunkedJob on(String table, ConnectionSource connections, Throttler throttler) {
        return new ChunkedJob(table, connections, throttler, null, CHUNK_TIME, null);
    }

    /**
     * Keeps a checkpoint in the table {@code freno_jobs}, in the transaction of each chunk. The job then resumes after an
     * abort, and does each chunk exactly once, even if two processes run it at the same time.
     *
     * <p>A job that has finished under a name is not done again: {@link #run} then reports no chunk. A job that runs
     * each night needs a name with the date, or no name.
     *
     * @param other up to 128 characters
     */
    public ChunkedJob withName(String other) {
        return new ChunkedJob(table, connections, throttler, other, chunkTime, listener);
    }

    /**
     * Sets how long a chunk should take; the default is 50 ms. Each chunk delays the replicas by about that time, and a
     * slow replica by a multiple of it.
     */
    public ChunkedJob withChunkTime(Duration other) {
        if (other.isNegative() || other.isZero()) {
            throw new IllegalArgumentException("no time for a chunk: " + other);
        }
        return new ChunkedJob(table, connections, throttler, name, other, listener);
    }

    /** Reports the progress to a listener after each chunk. Without a listener, it is logged every 30 seconds. */
    public ChunkedJob withListener(Consumer<Progress> other) {
        return new ChunkedJob(table, connections, throttler, name, chunkTime, other);
    }

    /**
     * Runs the job, and returns when it is finished. A chunk is retried after a deadlock or a lost connection.
     *
     * <p>If nobody else writes, the tables end up as after the plain statements without {@code {chunk}}. The condition
     * is tested again in each chunk, so a row stays if your application has changed it so that it no longer matches.
     *
     * @param statements what to do with each chunk, in one transaction: {@code {chunk}} stands for the condition on its
     *     rows, and must be in each of them. Put a condition with {@code OR} into parentheses:
     *     {@code WHERE (a OR b) AND {chunk}}. If other tables of the statement have columns of the same name as the
     *     key, add the table's alias: {@code o.{chunk}}. To move rows, give an {@code INSERT … SELECT} and a
     *     {@code DELETE}
     * @throws IllegalArgumentException if a statement would change rows outside of its chunk, or others than the plain
     *     one
     * @throws IllegalStateException if the job is finished, but had to leave out rows that may match. The message has
     *     the reason
     * @throws SQLException if a statement is wrong, or fails again and again. The chunks before it are done
     * @throws InterruptedException if the thread is interrupted, between two chunks
     */
    public Progress run(String... statements) throws SQLException, InterruptedException {
        long began = System.nanoTime();
        String job = name == null ? table : name;
        RetryPolicy retries = new RetryPolicy();
        Consumer<Progress> reports = listener == null ? new LoggedProgress() : listener;
        Duration chunk = Duration.ZERO;
        try (ChangeJob run = newRun(job, statements)) {
            for (Step step = run.next(); ; step = run.next()) {
                if (step instanceof Step.Failed failed) {
                    retries.failed(
                            failed.failure(),
                            () -> LOG.log(
                                    Level.WARNING,
                                    "{0}: retrying a chunk: {1}",
                                    job,
                                    failed.failure().message()));
                } else if (step instanceof Step.Ready ready && ready.isDone()) {
                    LOG.log(
                            Level.INFO,
                            "{0} was done before, so nothing is changed now. A job that comes back needs a name with the date, or none",
                            job);
                    Progress nothing =
                            new Progress(job, 0, 0, 0, 0, "", Duration.ofNanos(System.nanoTime() - began), true);
                    reports.accept(nothing);
                    return nothing;
                } else if (step instanceof Step.Done done) {
                    retries.succeeded();
                    chunk = done.time();
                    Progress progress = progress(job, done, Duration.ofNanos(System.nanoTime() - began));
                    reports.accept(progress);
                    if (done.isLast() && done.kept() > 0) {
                        throw keptRows(job, done.kept(), run.keptRowsStatement());
                    }
                    if (done.isLast()) {
                        return progress;
                    }
                }
                throttler.awaitPermission(chunk);
            }
        }
    }

    /**
     * Tries the statements with a chunk of the table, once the app may write, and rolls back what they have changed.
     *
     * @param statements as for {@link #run}
     * @throws IllegalArgumentException if a statement would change rows outside of its chunk, or if the table cannot
     *     roll back
     * @throws SQLException if a statement is wrong
     */
    public Trial tryOut(String... statements) throws SQLException, InterruptedException {
        throttler.awaitPermission(Duration.ZERO);
        try (ChangeJob run = newRun(table, statements)) {
            ChangeJob.Trial trial = run.tryOut();
            return new Trial(trial.rows(), trial.changed(), trial.time(), trial.warnings());
        }
    }

    private ChangeJob newRun(String job, String... statements) {
        if (statements.length == 0) {
            throw new IllegalArgumentException("a job needs a statement");
        }
        return new ChangeJob(
                new Task.Statements(table, List.of(statements)),
                new ChangeJob.Options(name, null, chunkTime),
                connections::open,
                notice -> LOG.log(Level.WARNING, "{0}: {1}", job, notice));
    }

    private static IllegalStateException keptRows(String job, long rows, String statement) {
        String reason = statement.isEmpty()
                ? "a trigger or row level security keeps them"
                : "they no longer match, and others have written to the tables that the condition reads."
                        + " Look at them. This changes them all the same: " + statement;
        return new IllegalStateException(job + " is finished, but has left out " + rows + " of its rows: " + reason);
    }

    private static Progress progress(String job, Step.Done done, Duration time) {
        return new Progress(
                job, done.chunks(), done.seen(), done.about(), done.changed(), done.place(), time, done.isLast());
    }

    /** Logs the progress every 30 seconds, and at the end. */
    private static final class LoggedProgress implements Consumer<Progress> {
        private Duration next = LOG_PAUSE;

        @Override
        public void accept(Progress progress) {
            if (progress.finished() || progress.time().compareTo(next) > 0) {
                next = progress.time().plus(LOG_PAUSE);
                LOG.log(Level.INFO, progress.toString());
            }
        }
    }
}
