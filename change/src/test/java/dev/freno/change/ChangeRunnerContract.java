package dev.freno.change;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import dev.freno.change.run.StepResult;
import dev.freno.change.session.JobConnectionFactory;
import dev.freno.change.sql.SqlFailure;
import dev.freno.change.task.ChangeTask;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests the end of a command, and a failover between the jobs of a script. */
interface ChangeRunnerContract {
    ChangeTask FIRST = new ChangeTask.Update("counters", "n = n + 1", "true");
    ChangeTask SECOND = new ChangeTask.Update("counters", "n = n + 10", "true");

    ConcurrentWritesFixture database();

    private ChangeRunner createRunner(JobConnectionFactory sessions, ChangeTask... tasks) {
        Iterator<ChangeJob> jobs = Stream.of(tasks)
                .map(task -> database().createJob(task, sessions))
                .toList()
                .iterator();
        return new ChangeRunner(
                new ChangeRunner.Jobs() {
                    @Override
                    public boolean hasNext() {
                        return jobs.hasNext();
                    }

                    @Override
                    public ChangeJob startNext() {
                        return jobs.next();
                    }
                },
                new ChangeRunner.Listener() {
                    @Override
                    public void onStep(ChangeJob job, StepResult step) {}

                    @Override
                    public void pauseBeforeRetry(SqlFailure failure, Duration pause, boolean isWarningDue) {}

                    @Override
                    public void awaitPermission(Duration lastChunkTime) {}
                });
    }

    private void runScript() throws Exception {
        ChangeRunner runner = createRunner(database()::connect, FIRST, SECOND);
        runner.runToEnd();
        runner.markResultShownToUser();
    }

    private void createCounters() throws SQLException {
        database()
                .executeSql(
                        "CREATE TABLE counters (id INT PRIMARY KEY, n INT)",
                        "INSERT INTO counters SELECT n, 0 FROM numbers WHERE n <= 400");
    }

    @Test
    default void finishedScriptNeedsNoFurtherLogin() throws Exception {
        createCounters();
        AtomicBoolean hasExpired = new AtomicBoolean();
        ChangeRunner runner = createRunner(
                () -> {
                    if (hasExpired.get()) {
                        throw new SQLException("the password has expired", "28000");
                    }
                    return database().connect();
                },
                FIRST,
                SECOND);
        while (database().countRows("counters WHERE n = 11") == 0) {
            runner.runNextStep();
        }
        hasExpired.set(true);

        runner.runToEnd();
        runner.markResultShownToUser();
        runScript();

        assertThat(database().countRows("counters WHERE n = 22")).isEqualTo(400);
    }

    @Test
    default void scriptStopsIfAFailoverHasLostTheEndOfAnEarlierJob() throws Exception {
        createCounters();
        runScript();
        List<Connection> connections = new ArrayList<>();
        ChangeRunner runner = createRunner(
                () -> {
                    connections.add(database().connect());
                    return connections.get(connections.size() - 1);
                },
                FIRST,
                SECOND);
        while (database().countRows("counters WHERE n = 12") == 0) {
            runner.runNextStep();
        }
        database()
                .executeSql(
                        "CREATE TABLE replica_counters AS SELECT * FROM counters",
                        "CREATE TABLE replica_jobs AS SELECT * FROM freno_jobs");
        while (database().countRows("counters WHERE n = 22") == 0) {
            runner.runNextStep();
        }
        connections.get(connections.size() - 1).close();
        database()
                .executeSql(
                        "DELETE FROM counters", "INSERT INTO counters SELECT * FROM replica_counters",
                        "DELETE FROM freno_jobs", "INSERT INTO freno_jobs SELECT * FROM replica_jobs");

        assertThatIllegalStateException().isThrownBy(runner::runToEnd).withMessageContaining("a job that had finished");
        runScript();

        assertThat(database().countRows("counters WHERE n = 22")).isEqualTo(400);
    }

    @Test
    default void commandFailsIfItsLastConnectionLeadsToAServerWithoutItsChanges() throws Exception {
        createCounters();
        runScript();
        database().executeSql("CREATE TABLE replica_jobs AS SELECT * FROM freno_jobs");
        List<Connection> connections = new ArrayList<>();
        ChangeRunner runner = createRunner(
                () -> {
                    connections.add(database().connect());
                    return connections.get(connections.size() - 1);
                },
                FIRST);
        runner.runToEnd();
        connections.get(0).close();
        database().executeSql("DELETE FROM freno_jobs", "INSERT INTO freno_jobs SELECT * FROM replica_jobs");

        assertThatIllegalStateException()
                .isThrownBy(runner::markResultShownToUser)
                .withMessageContaining("a job that had finished");
    }

    @Test
    default void onlyPlainDeletesAreSafeToRepeat() throws Exception {
        createCounters();
        ChangeTask purge = new ChangeTask.Delete("counters", "id > 50", null);
        ChangeTask reset = new ChangeTask.Update("counters", "n = 1", "n = 0");

        assertThat(isSafeToRepeat(purge, new ChangeTask.Delete("counters", "id < 5", null)))
                .isTrue();
        assertThat(isSafeToRepeat(reset)).isFalse();
        assertThat(isSafeToRepeat(purge, reset)).isFalse();
        assertThat(isSafeToRepeat(FIRST)).isFalse();
        assertThat(isSafeToRepeat(new ChangeTask.Delete("counters", "id < (SELECT AVG(id) FROM counters)", null)))
                .isFalse();
    }

    private boolean isSafeToRepeat(ChangeTask... tasks) throws Exception {
        ChangeRunner runner = createRunner(database()::connect, tasks);
        runner.runToEnd();
        return runner.isSafeToRepeat();
    }
}
