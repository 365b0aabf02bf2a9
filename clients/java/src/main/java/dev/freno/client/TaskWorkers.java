package dev.freno.client;

import java.util.ArrayDeque;
import java.util.Deque;

/**
 * The workers of asynchronous callers, which no thread identifies. Each pending permission has a worker of its own. A
 * new request means that some chunk has ended, so the request takes over the worker that was served last, and ends that
 * worker's turn. A chain of futures thus stays one worker, on whichever threads it runs.
 *
 * <p>Thread-safe.
 */
final class TaskWorkers {
    /** The most served workers that are remembered. The turn of a forgotten worker expires on the node. */
    static final int MAX_SERVED = 1000;

    private final Deque<Worker> served = new ArrayDeque<>();
    private long createdWorkers;

    synchronized Worker borrowWorker() {
        Worker worker = served.pollLast();
        if (worker == null) {
            createdWorkers++;
            return Worker.forTask();
        }
        if (createdWorkers > 1) {
            // The turn may belong to another task that is still writing.
            worker.stopReusingTurn();
        }
        return worker;
    }

    synchronized void returnWorker(Worker worker) {
        served.addLast(worker);
        if (served.size() > MAX_SERVED) {
            served.removeFirst();
        }
    }
}
