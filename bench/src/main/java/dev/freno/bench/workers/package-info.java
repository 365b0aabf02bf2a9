/**
 * The benchmark {@code freno bench workers}: many workers ask a real node before each chunk, and a heartbeat shows the
 * true lag of a real replica. {@code Scenes} is the table of workloads, and {@code SceneRun} runs one of them.
 *
 * <p>A small machine cannot run 32 chunks at once, as a real primary does. So most chunks sleep, and are replicated as
 * statements: {@code update counters set n = n + 1 + sleep(0.02 * (select factor from slowness)) where id = 7}. The
 * primary runs such chunks side by side, and the replica applies one after the other. The replica has its own
 * {@code factor}: with 1 it applies 50 of these chunks a second, and with 0 it keeps up.
 */
@NullMarked
package dev.freno.bench.workers;

import org.jspecify.annotations.NullMarked;
