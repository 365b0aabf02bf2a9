package dev.freno.bench.workers;

import static dev.freno.bench.workers.Scene.Condition.HEALTHY;
import static dev.freno.bench.workers.Scene.Condition.NARROW_LINK;

import dev.freno.bench.workers.Chunk.RowCount;
import java.util.List;
import java.util.Set;

/**
 * The table of workloads that insert real rows. The replica's link is limited, so a chunk's cost is its size, whatever its
 * duration. As in {@link Scenes}, add scenes, but do not change one.
 */
public final class InsertScenes {
    private static final int QUERY_MILLIS = 20;
    private static final int BEFORE_THE_RUN = -4;

    /** Eight workers that write eight times as fast as the link carries, with little CPU and disk space. */
    public static final Scene SMALL = scene("small", job(8, insert(rows(10)))).with(NARROW_LINK);

    /** The replica lacks CPU instead of bandwidth. A PostgreSQL standby cannot have indexes of its own. */
    private static final Scene INDEXES =
            free("indexes", job(8, new Chunk.Insert(0, QUERY_MILLIS, InsertTable.INDEXED, rows(400))));

    private static final List<Scene> ALL = List.of(
            // All chunks are alike.
            SMALL,
            scene("steady", job(16, insert(rows(50)))),
            scene("one", job(1, insertAfterQuery(3, rows(50)))),
            scene("copy", job(1, insert(rows(200)))),

            // The chunks differ in size, but not in duration.
            scene("sparse", job(16, insert(emptyThenFull(3_000, 400, 50)))),
            scene("sparse-one", job(1, insertAfterQuery(3, emptyThenFull(800, 200, 100)))),
            scene("tables", job(16, insert(alternating(10, 5, 100)))),
            scene("tenants", job(16, insert(logNormal()))),

            // The workers spend most of their time on something other than the write.
            scene("fetching", job(64, insertAfterFetch(1_000, rows(100)))),
            scene("computing", job(64, insert(rows(100))).pausing(1_000)),
            scene("searching", job(64, insertAfterQuery(1_500, rows(100)))),

            // The link is shared: by two jobs, or with an application that takes 10 % and then 70 % of it.
            scene("unequal", new Job("narrow", 16, insert(rows(10))), new Job("wide", 16, insert(rows(100)))),
            scene("busy", job(16, insert(rows(50))), application(4, QUERY_MILLIS, alternating(6, 2, 14))),

            // The link has no limit. The applications only read, and are not affected by the job.
            INDEXES,
            free("steady", job(16, insert(rows(2)))),
            free("copy", job(1, insert(rows(200)))),
            free("fetching", job(64, insertAfterFetch(1_000, rows(2)))),
            free(
                    "mixed",
                    job(32, new Chunk.Insert(200, 50, InsertTable.WIDE, rows(2))),
                    application(20, 50, rows(0)).startingAt(BEFORE_THE_RUN)),
            free(
                    "reports",
                    job(16, insert(rows(2))),
                    application(6, 2_000, rows(0)).startingAt(3)),
            free(
                    "application",
                    job(16, insert(rows(2))),
                    application(40, 300, rows(0)).startingAt(BEFORE_THE_RUN)),

            // The link has no limit, and the jobs are so light that each request, refusal and probe matters.
            free("pages", job(1, insertAfterQuery(0, rows(1))).inBurstsOf(200).pausing(1_200)),
            free(
                    "short-jobs",
                    job(1, insertAfterQuery(3, rows(100))).inBurstsOf(20).pausing(7_000)),
            free("resting", job(4, insertAfterQuery(0, rows(400))).pausing(200).with(Job.Habit.RESTS)),
            free(
                    "poller",
                    job(1, insertAfterQuery(0, rows(0))).pausing(100).with(Job.Habit.POLLS),
                    application(1, 0, rows(1)).pausing(100)));

    private InsertScenes() {}

    /** Returns the scenes that can run on these servers, which must have a limited link. */
    public static List<Scene> listFor(Servers servers) {
        return ALL.stream()
                .filter(scene -> servers != Servers.POSTGRESQL_LINK || !scene.equals(INDEXES))
                .map(scene -> scene.on(servers))
                .toList();
    }

    private static Scene scene(String name, Job... jobs) {
        return new Scene("insert-" + name, Servers.MARIADB_LINK, Set.of(), List.of(jobs));
    }

    private static Scene free(String name, Job... jobs) {
        return scene("free-" + name, jobs).with(HEALTHY);
    }

    private static Job job(int workers, Chunk chunk) {
        return new Job("import", workers, chunk);
    }

    /** Returns sessions that never ask freno, and are active for half of the time. */
    private static Job application(int sessions, int queryMillis, RowCount rows) {
        return new Job("application", sessions, insertAfterQuery(queryMillis, rows))
                .pausing(queryMillis)
                .with(Job.Habit.NEVER_ASKS);
    }

    private static Chunk insert(RowCount rows) {
        return insertAfterQuery(QUERY_MILLIS, rows);
    }

    private static Chunk insertAfterQuery(int queryMillis, RowCount rows) {
        return new Chunk.Insert(0, queryMillis, InsertTable.WIDE, rows);
    }

    private static Chunk insertAfterFetch(int fetchMillis, RowCount rows) {
        return new Chunk.Insert(fetchMillis, QUERY_MILLIS, InsertTable.WIDE, rows);
    }

    private static RowCount rows(int count) {
        return (_, _, _) -> count;
    }

    /** Imitates a job that passes key ranges without matching rows, and then full ranges. */
    private static RowCount emptyThenFull(int emptyChunks, int fullChunks, int rows) {
        return (_, chunk, _) -> chunk % (emptyChunks + fullChunks) < emptyChunks ? 0 : rows;
    }

    /** Imitates a job that moves between a narrow table and a wide table. */
    private static RowCount alternating(int phaseSeconds, int firstRows, int secondRows) {
        return (seconds, _, _) -> seconds % (2 * phaseSeconds) < phaseSeconds ? firstRows : secondRows;
    }

    /** Imitates one chunk for each tenant: the median is 12 rows, and one tenant in a hundred has 400. */
    private static RowCount logNormal() {
        return (_, _, random) -> (int) Math.min(InsertTable.MAX_ROWS_OF_CHUNK, Math.exp(random.nextGaussian(2.5, 1.5)));
    }
}
