package dev.freno.bench.workers;

import dev.freno.bench.workers.Job.Habit;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;

/** One worker of a job, with its own connection to the primary. Not thread-safe. */
final class Worker implements AutoCloseable {
    private static final String EMPTY_CHUNK_SQL = "do sleep(0.005)";

    private final int number;
    private final Job job;
    private final Testbed testbed;
    private final Connection connection;
    private final List<RunResult.Commit> commits = new ArrayList<>();
    private int errors;

    Worker(int number, Job job, Testbed testbed) throws SQLException {
        this.number = number;
        this.job = job;
        this.testbed = testbed;
        this.connection = testbed.connectToPrimary();
    }

    /** Asks and writes until the run ends. */
    void run(SceneNodes nodes, Gate gate, RunClock clock) throws SQLException {
        double turningPoint = clock.secondsAtShare(Scene.TURNING_POINT);
        try (Statement statement = connection.createStatement();
                WorkerClient client = new WorkerClient(
                        nodes.addressesFor(number), nodes.checkPath(job.app()), gate, job.habit(), clock)) {
            if (job.chunk() instanceof Chunk.Sleep) {
                statement.execute("set binlog_format = statement");
            }
            if (job.habit() == Habit.JOINS_LATE) {
                clock.sleepUntil(turningPoint);
            }
            while (client.awaitPermission()) {
                if (job.habit() == Habit.EMPTY_AT_FIRST && clock.now() < turningPoint) {
                    statement.execute(EMPTY_CHUNK_SQL);
                    continue;
                }
                for (String sql : nextChunkSql()) {
                    statement.execute(sql);
                }
                commits.add(
                        new RunResult.Commit(clock.now(), job.app(), job.chunk().work()));
                clock.sleep(job.pauseMillis() / 1e3);
            }
            errors = client.errors();
        }
    }

    private List<String> nextChunkSql() {
        return switch (job.chunk()) {
            case Chunk.Sleep(int millis) -> testbed.requireBinlog().sleepingChunkSql(number, millis / 1e3);
            case Chunk.Rows(int count, int rowsOfWorker) -> {
                int first = number * rowsOfWorker + (commits.size() % (rowsOfWorker / count)) * count;
                yield List.of(
                        "update items set a = a + 7919 where id between " + first + " and " + (first + count - 1));
            }
        };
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
