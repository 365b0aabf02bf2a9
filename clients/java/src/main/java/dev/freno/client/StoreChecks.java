package dev.freno.client;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Sends the checks of one app for one store. While the node gives turns, each worker sends its own requests. Otherwise
 * the workers share requests, so that an old node gets few requests on few connections. A shared request names the worker
 * that has caused it, so the answer shows when the node begins to give turns.
 *
 * <p>Thread-safe.
 */
final class StoreChecks {
    private final CheckRequest checkRequest;
    private final CheckTransport transport;

    /** Separate from {@link #sharedByWorkers}, because a plain permission must not replace a worker's turn. */
    private final CoalescedCheck plain;

    private final CoalescedCheck sharedByWorkers;
    private final ThreadLocal<Worker> threadWorkers = ThreadLocal.withInitial(Worker::forCurrentThread);
    private final TaskWorkers taskWorkers = new TaskWorkers();
    private volatile boolean givesTurns;

    StoreChecks(CheckRequest checkRequest, CheckTransport transport) {
        this.checkRequest = checkRequest;
        this.transport = transport;
        this.plain = new CoalescedCheck(transport);
        this.sharedByWorkers = new CoalescedCheck(transport);
    }

    Worker workerOfCurrentThread() {
        return threadWorkers.get();
    }

    TaskWorkers taskWorkers() {
        return taskWorkers;
    }

    boolean givesTurns() {
        return givesTurns;
    }

    /** Returns the answer to a check that neither waits nor takes a turn. */
    CompletableFuture<Answer> checkPlainly() {
        return plain.currentAnswer(checkRequest).thenApply(sharedByWorkers::recordAnswer);
    }

    /** Asks for a turn with a request of the worker's own, which ends the worker's previous turn. */
    CompletableFuture<Answer> requestTurn(Worker worker, Duration wait) {
        worker.releaseTurn();
        return transport.sendCheck(checkRequest.forWorker(worker.id()), wait);
    }

    /** Returns the answer to a shared request, which can be the turn of another worker. Does not wait for a turn. */
    CompletableFuture<Answer> shareRequest(Worker worker) {
        return sharedByWorkers.currentAnswer(checkRequest.forWorker(worker.id()));
    }

    /** Waits for the end of a refusal, as {@link CoalescedCheck#awaitWritable} does. */
    CompletableFuture<Optional<Answer>> awaitWritable(Worker worker) {
        return sharedByWorkers.awaitWritable(checkRequest.forWorker(worker.id()));
    }

    /** Records whether the node gives turns. Refusals, outages and plain checks do not show that. */
    void recordAnswer(Answer answer) {
        sharedByWorkers.recordAnswer(answer);
        if (answer.concernsOneWorker()) {
            givesTurns = true;
        } else if (answer.isPermissionInsteadOfTurn()) {
            givesTurns = false;
        }
    }

    /** Returns whether waiting is pointless, because the check is invalid and has never been accepted. */
    boolean isPermanentRefusal(Answer answer) {
        return sharedByWorkers.isPermanentRefusal(answer);
    }

    /** Ends the worker's turn, if the worker holds one. The future completes soon, and never fails. */
    CompletableFuture<?> endTurn(Worker worker) {
        return worker.releaseTurn()
                ? transport.sendNotice(checkRequest.toEndTurnOf(worker.id()))
                : CompletableFuture.completedFuture(true);
    }
}
