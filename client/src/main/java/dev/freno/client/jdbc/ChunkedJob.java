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
 * A big {@code UPDATE}, {@code DELETE} or copy within a MySQL, MariaDB or PostgreSQL server, done in chunks along a
 * table's primary key:
 *
 * <pre>{@code
 * ChunkedJob.on("orders", dataSource::getConnection, freno.throttler("archiver", "mysql/main1"))
 *         .run("DELETE FROM orders WHERE created < '2020-01-01' AND {chunk}");
 * }</pre>
 *
 * <p>It asks freno before each chunk, outside of transactions, and fits the size of the chunks to a time. Rows that are
 * added behind the last one while it runs are not its business.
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
     * Walks along this table.
     *
     * @param table its name, as {@code schema.table} if the connections are to another schema. It can be quoted as in a
     *     statement, and must be if it contains a dot. The table needs a primary key, of one column or several
     */
    public static ChunkedJob on(String table, ConnectionSource connections, Throttler throttler) {
        return new ChunkedJob(table, connections, throttler, null, CHUNK_TIME, null);
    }

    /**
     * Remembers how far the job is, in the table {@code freno_jobs} beside the data and in the transaction of each
     * chunk: after an abort it goes on where it was, no chunk is done twice, and none is left out, even if it runs
     * twice at the same time.
     *
     * <p>What was finished under a name is not done again: {@link #run} then reports no chunk. A job that comes back
     * each night needs a name with the date, or none.
     *
     * @param other up to 128 characters
     */
    public ChunkedJob withName(String other) {
        return new ChunkedJob(table, connections, throttler, other, chunkTime, listener);
    }

    /**
     * How long a chunk should take; 50 ms if nothing else is said. Replicas are behind by as much, and a slow one by
     * many times that.
     */
    public ChunkedJob withChunkTime(Duration other) {
        if (other.isNegative() || other.isZero()) {
            throw new IllegalArgumentException("no time for a chunk: " + other);
        }
        return new ChunkedJob(table, connections, throttler, name, other, listener);
    }

    /** Is told after each chunk how far the job is; without one, the log has it every half minute. */
    public ChunkedJob withListener(Consumer<Progress> other) {
        return new ChunkedJob(table, connections, throttler, name, chunkTime, other);
    }

    /**
     * Does it, and returns when all is done. Deadlocks, lost connections and the like are tried again.
     *
     * <p>Afterwards, the table is as if the one plain statement had run without {@code {chunk}}. Rows that others have
     * changed meanwhile are judged by what they are then.
     *
     * @param statements what to do with each chunk, in one transaction: {@code {chunk}} stands for the condition on its
     *     rows, and must be in each of them. Put a condition with {@code OR} into parentheses:
     *     {@code WHERE (a OR b) AND {chunk}}. If other tables of the statement have columns of the same name as the
     *     key, add the table's alias: {@code o.{chunk}}. To move rows, give an {@code INSERT … SELECT} and a
     *     {@code DELETE}
     * @throws IllegalArgumentException if a statement would change rows outside of its chunk, or others than the plain
     *     one
     * @throws SQLException if a statement is wrong, or fails again and again. The chunks before it are done
     * @throws InterruptedException if the thread is interrupted, between two chunks
     */
    public Progress run(String... statements) throws SQLException, InterruptedException {
        long began = System.nanoTime();
        String job = name == null ? table : name;
        RetryPolicy patience = new RetryPolicy();
        Consumer<Progress> reports = listener == null ? new LoggedProgress() : listener;
        Duration chunk = Duration.ZERO;
        try (ChangeJob walk = walk(job, statements)) {
            for (Step step = walk.next(); ; step = walk.next()) {
                if (step instanceof Step.Failed failed) {
                    patience.failed(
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
                    patience.succeeded();
                    chunk = done.time();
                    Progress progress = progress(job, done, Duration.ofNanos(System.nanoTime() - began));
                    reports.accept(progress);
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
        try (ChangeJob walk = walk(table, statements)) {
            ChangeJob.Trial trial = walk.tryOut();
            return new Trial(trial.rows(), trial.changed(), trial.time(), trial.warnings());
        }
    }

    private ChangeJob walk(String job, String... statements) {
        if (statements.length == 0) {
            throw new IllegalArgumentException("a job needs a statement");
        }
        return new ChangeJob(
                new Task.Statements(table, List.of(statements)),
                new ChangeJob.Options(name, null, chunkTime),
                connections::open,
                notice -> LOG.log(Level.WARNING, "{0}: {1}", job, notice));
    }

    private static Progress progress(String job, Step.Done done, Duration time) {
        return new Progress(
                job, done.chunks(), done.seen(), done.about(), done.changed(), done.place(), time, done.isLast());
    }

    /** Logs now and then how far a job is. */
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
