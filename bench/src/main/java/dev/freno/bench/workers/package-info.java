/**
 * The benchmark {@code freno bench workers}: many workers ask a real node before each chunk, and a heartbeat shows the
 * true lag of a real replica. {@code InsertScenes} and {@code Scenes} are the tables of workloads, {@code Gate} lists the
 * ways to ask, and {@code SceneRun} runs one scene with one gate.
 *
 * <h2>Scenes that insert</h2>
 *
 * <p>The scenes {@code insert-…} write real rows of 1 kB, on the servers that {@code --server} names. The replica's link
 * carries 2 MB a second, so the replica applies about 2,000 rows a second on any machine. In {@code insert-tables}, for
 * example, each chunk takes about 20 ms, but has 5 rows for ten seconds and then 100. A rule that takes a chunk's
 * duration for its cost then admits twenty times too much. In {@code insert-free-…}, the link has no limit, and
 * the report counts the workers' requests, the refusals, and freno's queries on the primary.
 *
 * <h2>Scenes that update</h2>
 *
 * <p>A small machine cannot run 32 chunks at once, as a real primary does. So most chunks sleep, and are replicated as
 * statements: {@code update counters set n = n + 1 + sleep(0.02 * (select factor from slowness)) where id = 7}. The
 * primary runs such chunks side by side, and the replica applies one after the other. The replica has its own
 * {@code factor}: with 1 it applies 50 of these chunks a second, and with 0 it keeps up.
 *
 * <ul>
 *   <li>{@code 8}, {@code 32}, {@code 200}; {@code healthy}: that many workers of one app; 16 workers.
 *   <li>{@code rows-8}: chunks of 500 real rows. The replica has two more indexes.
 *   <li>{@code long}; {@code long-healthy}: chunks of 300 ms; of 1 s.
 *   <li>{@code each-row}; {@code each-row-healthy}: a {@code wait} before each row: 8 workers with 1 ms a row; one
 *       worker with real rows.
 *   <li>{@code new-workers}, {@code new-workers-healthy}: each chunk has a new worker, which never ends its turn.
 *   <li>{@code computing}; {@code computing-healthy}: the workers compute for 1 s; for 2 s between chunks.
 *   <li>{@code empty-then-heavy}: chunks that change nothing, and then chunks of 100 ms.
 *   <li>{@code gem}: 32 workers ask like the Ruby gem. With turns, the store names their app in {@code TurnApps}.
 *   <li>{@code ratio}; {@code ratio-healthy}: the scene {@code 8} with {@code --ratio 0.5}; two equal apps, one of them
 *       with that ratio.
 *   <li>{@code whole-seconds}: the metric {@code replication-lag}, with which plain checks and turns work alike.
 *   <li>{@code distant-32}, {@code distant-healthy}: the binary log arrives 0.6 s late.
 *   <li>{@code own-writes}: every 1.5 s, an application writes 0.6 s of the replica's work without asking.
 *   <li>{@code fair}; {@code 300-apps}: apps with 32 workers and with one; 300 apps with one worker each.
 *   <li>{@code heavy-joins}: an app with chunks of 100 ms joins an app with chunks of 5 ms.
 *   <li>{@code mixed}: 8 workers, beside 2 that always send plain checks.
 *   <li>{@code low-priority}; {@code low-priority-leftover}: an app with low priority, beside an equal app; beside one
 *       that needs a quarter of the replica's time.
 *   <li>{@code slowing}; {@code stall}: for 13 s, the replica has a third of its speed; applies nothing.
 *   <li>{@code leader-killed}; {@code reload}: the leader of three nodes is killed; the store's configuration changes.
 *   <li>{@code mysql-32}, {@code mysql-rows-8}: MySQL with four parallel appliers. They need {@code --mysql DIRECTORY}.
 *   <li>{@code postgresql-rows-8}: real rows, and a standby whose replay runs for a tenth of the time.
 *   <li>{@code postgresql-primary-N}, {@code mariadb-primary-N}: an application and 0, 1 or 16 workers on a primary
 *       without replicas. A chunk has 1,000 real rows.
 *   <li>{@code postgresql-primary-8-apps}, {@code mariadb-primary-8-apps}: the same with eight apps of one worker each.
 * </ul>
 *
 * <h2>Gates that protect the primary</h2>
 *
 * <p>In the scenes {@code …-primary-…}, the application starts 1,000 transactions a second, whether or not earlier ones
 * have ended. {@code --gate no-job,none,max-load,turns,capacity} compares its latency alone, beside unthrottled workers,
 * with a fixed limit, and with freno's turns without and with a {@code Capacity}. The limit and the capacity are both the
 * number of cores. With {@code max-load} on two cores, a worker reads {@code Threads_running} or {@code pg_stat_activity}
 * before each chunk, and again about every 100 ms while two or more other sessions are active.
 *
 * <p>{@code IncidentRun} uses the same servers and clients for {@code freno bench users --incident}.
 */
@NullMarked
package dev.freno.bench.workers;

import org.jspecify.annotations.NullMarked;
