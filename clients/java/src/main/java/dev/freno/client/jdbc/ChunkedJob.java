package dev.freno.client.jdbc;

import dev.freno.change.ChangeJob;
import dev.freno.change.ChangeRunner;
import dev.freno.change.RowRateLimit;
import dev.freno.change.dryrun.DryRunResult;
import dev.freno.change.run.JobOptions;
import dev.freno.change.run.StepResult;
import dev.freno.change.sql.SqlFailure;
import dev.freno.change.task.ChangeTask;
import dev.freno.change.task.JobFlags;
import dev.freno.client.Throttler;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs a large {@code UPDATE}, {@code DELETE} or {@code INSERT … SELECT} on MySQL, MariaDB or PostgreSQL in small
 * transactions:
 *
 * <pre>{@code
 * ChunkedJob.on("orders", dataSource::getConnection, freno.throttler("archiver", "mysql/main1"))
 *         .run("DELETE FROM orders WHERE created < '2020-01-01' AND {chunk}");
 * }</pre>
 *
 * <p>The job waits for freno's permission before each chunk, outside of transactions, and adapts the chunk size to a
 * target duration. Rows that are inserted or begin to match while the job runs may be missed.
 *
 * <p>The job sets no lock timeout. It leaves locked rows for later only if your connections have one, and otherwise
 * waits for the lock.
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
    private final boolean allowsTriggers;
    private final @Nullable Long maxRate;
    private final @Nullable Consumer<Progress> listener;

    private ChunkedJob(
            String table,
            ConnectionSource connections,
            Throttler throttler,
            @Nullable String name,
            Duration chunkTime,
            @Nullable Long maxRate,
            @Nullable Consumer<Progress> listener,
            boolean allowsTriggers) {
        this.allowsTriggers = allowsTriggers;
        this.table = table;
        this.connections = connections;
        this.throttler = throttler;
        this.name = name;
        this.chunkTime = chunkTime;
        this.maxRate = maxRate;
        this.listener = listener;
    }

    /**
     * Creates a job that splits this table into chunks.
     *
     * @param table the table's name, as {@code schema.table} if the connections use another schema. The name can be
     *     quoted as in SQL, and must be quoted if it contains a dot. Most jobs need a primary key, or a unique key
     *     whose columns are {@code NOT NULL}
     */
    public static ChunkedJob on(String table, ConnectionSource connections, Throttler throttler) {
        return new ChunkedJob(table, connections, throttler, null, CHUNK_TIME, null, null, false);
    }

    /**
     * Returns a job that saves a checkpoint under this name in the table {@code freno_jobs}, in the transaction of each
     * chunk. Such a job resumes after an interruption, and executes each chunk exactly once, even if two processes run
     * the job at the same time.
     *
     * <p>A job that has finished under a name is never repeated: {@link #run} then reports zero chunks. A job that runs
     * every night needs a name that contains the date, or no name.
     *
     * @param other the job's name, of up to 128 characters
     */
    public ChunkedJob withName(String other) {
        return new ChunkedJob(table, connections, throttler, other, chunkTime, maxRate, listener, allowsTriggers);
    }

    /**
     * Returns a job with this target duration per chunk; the default is 50 ms. Each chunk delays the replicas by about
     * that duration, and a slow replica by a multiple of that duration.
     */
    public ChunkedJob withChunkTime(Duration other) {
        if (other.isNegative() || other.isZero()) {
            throw new IllegalArgumentException("the chunk time must be positive: " + other);
        }
        return new ChunkedJob(table, connections, throttler, name, other, maxRate, listener, allowsTriggers);
    }

    /**
     * Returns a job that changes at most this many rows a second on average; by default, there is no limit. The rows of
     * all statements count, and a moved row counts once. Chunks shrink to fit a low rate.
     */
    public ChunkedJob withMaxRate(long rowsPerSecond) {
        if (rowsPerSecond < 1) {
            throw new IllegalArgumentException("the rate must be at least 1 row a second: " + rowsPerSecond);
        }
        return new ChunkedJob(table, connections, throttler, name, chunkTime, rowsPerSecond, listener, allowsTriggers);
    }

    /**
     * Returns a job that reports its progress to a listener after each chunk. By default, the progress is logged every
     * 30 seconds.
     */
    public ChunkedJob withListener(Consumer<Progress> other) {
        return new ChunkedJob(table, connections, throttler, name, chunkTime, maxRate, other, allowsTriggers);
    }

    /** Returns a job that accepts what the triggers do, chunk by chunk, as {@code freno change --allow-triggers} does. */
    public ChunkedJob withTriggersAllowed() {
        return new ChunkedJob(table, connections, throttler, name, chunkTime, maxRate, listener, true);
    }

    /**
     * Runs the job, and returns when the job is finished. A chunk is retried after a deadlock or a lost connection.
     *
     * <p>If no other session writes, the result is the same as that of the statements without {@code {chunk}}. The
     * condition is tested in each chunk, so a row is skipped if your application has changed the row and it no longer
     * matches.
     *
     * @param statements the statements to execute for each chunk, in one transaction. Each statement must contain
     *     {@code {chunk}}, which stands for the condition that selects the chunk's rows. Put a condition with
     *     {@code OR} into parentheses: {@code WHERE (a OR b) AND {chunk}}. If another table in the statement has a
     *     column with the same name as the key, add the table's alias: {@code o.{chunk}}. To move rows, pass an
     *     {@code INSERT … SELECT} and a {@code DELETE}
     * @throws IllegalArgumentException if a statement would change rows outside of its chunk, or different rows than it
     *     would without chunks
     * @throws IllegalStateException if the job is finished, but had to skip rows that may match; the message gives the
     *     reason
     * @throws SQLException if a statement is invalid or keeps failing; earlier chunks stay committed
     * @throws InterruptedException if the thread is interrupted between two chunks
     */
    public Progress run(String... statements) throws SQLException, InterruptedException {
        return runInChunksOf(0, statements);
    }

    /** @param fixedChunkRows the size of all chunks, for tests that must not depend on timing; 0 to adapt the size */
    Progress runInChunksOf(int fixedChunkRows, String... statements) throws SQLException, InterruptedException {
        String job = name == null ? table : name;
        ProgressReporter reporter = new ProgressReporter(job);
        try (ChangeRunner runner = ChangeRunner.of(createChangeJob(job, fixedChunkRows, statements), reporter)) {
            runner.runToEnd();
            if (runner.keptRows() > 0) {
                throw skippedRowsException(job, runner.keptRows(), runner.sqlToChangeSkippedRows());
            }
            return reporter.latest;
        } finally {
            throttler.endTurn();
        }
    }

    /**
     * Performs a dry run: waits for permission to write, executes the statements for a few chunks, and rolls back.
     *
     * @param statements the statements, as for {@link #run}
     * @throws IllegalArgumentException if a statement would change rows outside of its chunk, or if the table's storage
     *     engine cannot roll back
     * @throws SQLException if a statement is invalid
     */
    public Trial tryOut(String... statements) throws SQLException, InterruptedException {
        throttler.awaitPermission(Duration.ZERO);
        try (ChangeJob run = createChangeJob(table, 0, statements)) {
            DryRunResult trial = run.dryRun();
            return new Trial(trial.rows(), trial.changed(), trial.time(), trial.warnings());
        } finally {
            throttler.endTurn();
        }
    }

    private ChangeJob createChangeJob(String job, int fixedChunkRows, String... statements) {
        if (statements.length == 0) {
            throw new IllegalArgumentException("a job needs a statement");
        }
        return new ChangeJob(
                new ChangeTask.Statements(table, List.of(statements)),
                new JobOptions(name, null, chunkTime, fixedChunkRows, new JobFlags(false, allowsTriggers)),
                connections::open,
                notice -> LOG.log(Level.WARNING, "{0}: {1}", job, notice));
    }

    private static IllegalStateException skippedRowsException(String job, long rows, String statement) {
        String reason = statement.isEmpty()
                ? "a trigger or row level security keeps them"
                : "they no longer match, and other sessions have written to the tables that the condition reads."
                        + " Look at them. This changes them all the same: " + statement;
        return new IllegalStateException(job + " is finished, but has left out " + rows + " of its rows: " + reason);
    }

    private static Progress toProgress(String job, StepResult.ChunkDone done, Duration time) {
        return new Progress(
                job,
                done.chunks(),
                done.seen(),
                done.estimatedRows(),
                done.changed(),
                done.lastKey(),
                time,
                done.isLast());
    }

    /** Passes the progress of one run on to the listener, and waits for the throttler. */
    private final class ProgressReporter implements ChangeRunner.Listener {
        private final long began = System.nanoTime();
        private final Consumer<Progress> reports = listener == null ? new LoggedProgress() : listener;
        private final @Nullable RowRateLimit rateLimit = maxRate == null ? null : new RowRateLimit(maxRate, began);
        private final String job;
        private Progress latest;

        ProgressReporter(String job) {
            this.job = job;
            this.latest = new Progress(job, 0, 0, 0, 0, "", Duration.ZERO, false);
        }

        @Override
        public void onStep(ChangeJob run, StepResult step) {
            if (rateLimit != null) {
                rateLimit.recordStep(run, step, System.nanoTime());
            }
            Duration time = Duration.ofNanos(System.nanoTime() - began);
            if (step instanceof StepResult.JobReady ready && ready.isDone()) {
                LOG.log(
                        Level.INFO,
                        "{0} was done before, so nothing is changed now. A recurring job needs a name"
                                + " with the date, or no name",
                        job);
                latest = new Progress(job, 0, 0, 0, 0, "", time, true);
                reports.accept(latest);
            } else if (step instanceof StepResult.ChunkDone done) {
                latest = toProgress(job, done, time);
                reports.accept(latest);
            }
        }

        @Override
        public void pauseBeforeRetry(SqlFailure failure, Duration pause, boolean isWarningDue)
                throws InterruptedException {
            if (isWarningDue) {
                LOG.log(Level.WARNING, "{0}: retrying a chunk: {1}", job, failure.message());
            }
            pauseWithoutTurn(pause);
        }

        @Override
        public void awaitPermission(Duration lastChunkTime) throws InterruptedException {
            if (rateLimit != null) {
                pauseWithoutTurn(rateLimit.remainingPause(System.nanoTime()));
            }
            throttler.awaitPermission(lastChunkTime);
        }

        private void pauseWithoutTurn(Duration pause) throws InterruptedException {
            if (pause.toNanos() > 0) {
                long endNanos = System.nanoTime() + pause.toNanos();
                throttler.endTurn();
                TimeUnit.NANOSECONDS.sleep(endNanos - System.nanoTime());
            }
        }
    }

    /** The default progress listener, which logs the job's progress every 30 seconds and at the end. */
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
