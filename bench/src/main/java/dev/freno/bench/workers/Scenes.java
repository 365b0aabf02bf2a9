package dev.freno.bench.workers;

import static dev.freno.bench.workers.Job.Habit.EMPTY_AT_FIRST;
import static dev.freno.bench.workers.Job.Habit.HALF_RATIO;
import static dev.freno.bench.workers.Job.Habit.JOINS_LATE;
import static dev.freno.bench.workers.Job.Habit.LOW_PRIORITY;
import static dev.freno.bench.workers.Job.Habit.NEVER_ASKS;
import static dev.freno.bench.workers.Job.Habit.NEW_WORKER_EACH_CHUNK;
import static dev.freno.bench.workers.Job.Habit.POLLS;
import static dev.freno.bench.workers.Job.Habit.POLLS_AS_NAMED_APP;
import static dev.freno.bench.workers.Scene.Condition.DISTANT;
import static dev.freno.bench.workers.Scene.Condition.HEALTHY;
import static dev.freno.bench.workers.Scene.Condition.LEADER_KILLED;
import static dev.freno.bench.workers.Scene.Condition.RELOAD;
import static dev.freno.bench.workers.Scene.Condition.SLOWING;
import static dev.freno.bench.workers.Scene.Condition.STALL;
import static dev.freno.bench.workers.Scene.Condition.WHOLE_SECONDS;
import static dev.freno.bench.workers.Servers.MARIADB;
import static dev.freno.bench.workers.Servers.MARIADB_ALONE;
import static dev.freno.bench.workers.Servers.MYSQL;
import static dev.freno.bench.workers.Servers.POSTGRESQL;
import static dev.freno.bench.workers.Servers.POSTGRESQL_ALONE;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;

/** The table of workloads. Add scenes, but do not change one: the figures of different releases must stay comparable. */
public final class Scenes {
    private static final Chunk ONE_ROW = new Chunk.Rows(1, 500);
    private static final Chunk SAME_500_ROWS = new Chunk.Rows(500, 500);
    private static final Chunk NEXT_1000_ROWS = new Chunk.Rows(1_000, 50_000);

    public static final List<Scene> ALL = List.of(
            // The workers write faster than the replica applies.
            scene("8", job("many", 8, millis(20))),
            scene("32", job("many", 32, millis(20))),
            scene("200", job("many", 200, millis(20))),
            scene("rows-8", job("many", 8, SAME_500_ROWS)),
            scene("long", job("many", 16, millis(300))),
            scene("each-row", job("many", 8, millis(1))),
            scene("new-workers", job("many", 8, millis(20)).with(NEW_WORKER_EACH_CHUNK)),
            scene("computing", job("many", 32, millis(100)).pausing(1_000)),
            scene("empty-then-heavy", job("many", 32, millis(100)).with(EMPTY_AT_FIRST)),
            scene("gem", job("many", 32, millis(20)).with(POLLS_AS_NAMED_APP)),
            scene("ratio", job("many", 8, millis(20)).with(HALF_RATIO)),
            scene("whole-seconds", job("many", 8, millis(20))).with(WHOLE_SECONDS),

            // The replica keeps up, so freno has no reason to slow the workers.
            healthy("healthy", job("many", 16, millis(20))),
            healthy("long-healthy", job("many", 16, millis(1_000))),
            healthy("each-row-healthy", job("one", 1, ONE_ROW)),
            healthy("new-workers-healthy", job("many", 8, millis(20)).with(NEW_WORKER_EACH_CHUNK)),
            healthy("computing-healthy", job("many", 32, millis(20)).pausing(2_000)),

            // The jobs do not cause all of the lag.
            scene("distant-32", job("many", 32, millis(20))).with(DISTANT),
            scene("distant-healthy", job("many", 8, millis(20))).with(DISTANT, HEALTHY),
            scene(
                    "own-writes",
                    job("many", 8, millis(20)),
                    job("application", 4, millis(150)).pausing(1_350).with(NEVER_ASKS)),

            // Several apps share the replica.
            scene("fair", job("many", 32, millis(20)), job("one", 1, millis(20))),
            scene(
                    "heavy-joins",
                    job("light", 8, millis(5)),
                    job("heavy", 8, millis(100)).with(JOINS_LATE)),
            scene("mixed", job("plain", 2, millis(20)).with(POLLS), job("turns", 8, millis(20))),
            scene(
                    "low-priority",
                    job("normal", 8, millis(20)),
                    job("low", 8, millis(20)).with(LOW_PRIORITY)),
            scene(
                    "low-priority-leftover",
                    job("normal", 1, millis(20)).pausing(60),
                    job("low", 8, millis(20)).with(LOW_PRIORITY)),
            healthy(
                    "ratio-healthy",
                    job("whole", 8, millis(20)),
                    job("half", 8, millis(20)).with(HALF_RATIO)),
            scene("300-apps", jobsWithOneWorker(300, millis(20))),

            // The replica or freno is disturbed during the run.
            scene("slowing", job("many", 32, millis(20))).with(SLOWING),
            scene("stall", job("many", 32, millis(20))).with(STALL),
            scene("leader-killed", job("many", 32, millis(20))).with(LEADER_KILLED),
            scene("reload", job("many", 32, millis(20))).with(RELOAD),

            // Other kinds of replicas.
            scene("mysql-32", job("many", 32, millis(20))).on(MYSQL),
            scene("mysql-rows-8", job("many", 8, SAME_500_ROWS)).on(MYSQL),
            scene("postgresql-rows-8", job("many", 8, SAME_500_ROWS)).on(POSTGRESQL),

            // The workers compete with an application on a primary without replicas.
            scene("postgresql-primary-0").on(POSTGRESQL_ALONE),
            scene("postgresql-primary-1", job("one", 1, NEXT_1000_ROWS)).on(POSTGRESQL_ALONE),
            scene("postgresql-primary-16", job("many", 16, NEXT_1000_ROWS)).on(POSTGRESQL_ALONE),
            scene("postgresql-primary-8-apps", jobsWithOneWorker(8, NEXT_1000_ROWS))
                    .on(POSTGRESQL_ALONE),
            scene("mariadb-primary-0").on(MARIADB_ALONE),
            scene("mariadb-primary-1", job("one", 1, NEXT_1000_ROWS)).on(MARIADB_ALONE),
            scene("mariadb-primary-16", job("many", 16, NEXT_1000_ROWS)).on(MARIADB_ALONE),
            scene("mariadb-primary-8-apps", jobsWithOneWorker(8, NEXT_1000_ROWS))
                    .on(MARIADB_ALONE));

    private Scenes() {}

    public static Optional<Scene> find(String name) {
        return ALL.stream().filter(scene -> scene.name().equals(name)).findFirst();
    }

    private static Scene scene(String name, Job... jobs) {
        return new Scene(name, MARIADB, Set.of(), List.of(jobs));
    }

    private static Scene healthy(String name, Job... jobs) {
        return scene(name, jobs).with(HEALTHY);
    }

    private static Job job(String app, int workers, Chunk chunk) {
        return new Job(app, workers, chunk);
    }

    private static Job[] jobsWithOneWorker(int count, Chunk chunk) {
        return IntStream.range(0, count)
                .mapToObj(number -> job("app-" + number, 1, chunk))
                .toArray(Job[]::new);
    }

    private static Chunk millis(int millis) {
        return new Chunk.Sleep(millis);
    }
}
