package dev.freno.bench.workers;

import dev.freno.bench.workers.Job.Habit;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;

/** One worker of a job, with its own connection to the primary. Not thread-safe. */
final class Worker implements AutoCloseable {
    private static final String EMPTY_CHUNK_SQL = "do sleep(0.005)";

    /** Spreads the workers' seeds, because neighbouring seeds give nearly the same first random number. */
    private static final long SEED_STEP = 0x9E3779B97F4A7C15L;

    private final int number;
    private final Job job;
    private final AtomicInteger chunksOfJob;
    private final Random random;
    private final Testbed testbed;
    private final RunCounters counters;
    private final Connection connection;
    private final List<RunResult.Commit> commits = new ArrayList<>();
    private int errors;

    Worker(int number, Job job, AtomicInteger chunksOfJob, Testbed testbed, RunCounters counters) throws SQLException {
        this.number = number;
        this.job = job;
        this.chunksOfJob = chunksOfJob;
        this.random = new Random(SEED_STEP * number);
        this.testbed = testbed;
        this.counters = counters;
        this.connection = testbed.connectToPrimary();
    }

    /** Asks and writes until the run ends. */
    void run(SceneNodes nodes, Gate gate, RunClock clock) throws SQLException {
        double turningPoint = clock.secondsAtShare(Scene.TURNING_POINT);
        try (Statement statement = connection.createStatement();
                WorkerClient client = new WorkerClient(
                        nodes.addressesFor(number),
                        nodes.checkPath(job.app()),
                        gate,
                        job.habit(),
                        clock,
                        counters,
                        () -> testbed.countActiveSessions(statement))) {
            if (job.chunk() instanceof Chunk.Sleep) {
                statement.execute("set binlog_format = statement");
            }
            clock.sleepUntil(job.habit() == Habit.JOINS_LATE ? turningPoint : job.startSeconds());
            double burstBegan = clock.now();
            while (client.awaitPermission()) {
                if (job.habit() == Habit.EMPTY_AT_FIRST && clock.now() < turningPoint) {
                    statement.execute(EMPTY_CHUNK_SQL);
                } else {
                    int work = writeChunk(statement, clock);
                    commits.add(new RunResult.Commit(clock.now(), job.app(), work));
                }
                client.endChunk();
                if (commits.size() % job.chunksPerBurst() == 0) {
                    counters.countBurst(clock.now() - burstBegan);
                    clock.sleep(
                            job.chunk() instanceof Chunk.Insert
                                    ? drawSecondsAround(job.pauseMillis())
                                    : job.pauseMillis() / 1e3);
                    burstBegan = clock.now();
                }
            }
            errors = client.errors();
        }
    }

    /** Returns the amount of work, which is comparable between chunks of the same kind. */
    private int writeChunk(Statement statement, RunClock clock) throws SQLException {
        return switch (job.chunk()) {
            case Chunk.Sleep(int millis) -> {
                for (String sql : testbed.requireBinlog().sleepingChunkSql(number, millis / 1e3)) {
                    statement.execute(sql);
                }
                yield millis;
            }
            case Chunk.Rows(int count, int rowsOfWorker) -> {
                int first = number * rowsOfWorker + (commits.size() % (rowsOfWorker / count)) * count;
                statement.execute(
                        "update items set a = a + 7919 where id between " + first + " and " + (first + count - 1));
                yield count;
            }
            case Chunk.Insert insert -> {
                clock.sleep(drawSecondsAround(insert.fetchMillis()));
                int rows = insert.rows().choose(clock.now(), chunksOfJob.getAndIncrement(), random);
                statement.execute(testbed.sleepSql(drawSecondsAround(insert.queryMillis())));
                counters.countStatements(rows == 0 ? 1 : 2);
                yield rows == 0 ? 0 : statement.executeUpdate(insert.table().insertSql(rows));
            }
        };
    }

    private double drawSecondsAround(int millis) {
        return millis / 1e3 * random.nextDouble(0.5, 1.5);
    }

    /** Returns the chunks that count as the work of a job. */
    List<RunResult.Commit> commits() {
        return job.habit() == Habit.NEVER_ASKS ? List.of() : commits;
    }

    int errors() {
        return errors;
    }

    @Override
    public void close() throws SQLException {
        connection.close();
    }
}
