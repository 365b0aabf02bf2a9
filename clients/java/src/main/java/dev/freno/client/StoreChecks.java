package dev.freno.client;

import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Sends the checks of one app for one store. While the node gives turns, each worker sends its own requests. Otherwise
 * the workers share requests, so that an old node gets few requests on few connections. A shared request names the worker
 * that has caused it, so the answer shows when the node begins to give turns.
 *
 * <p>Thread-safe.
 */
final class StoreChecks {
    private static final Logger LOG = System.getLogger(Freno.class.getPackageName());

    private final CheckRequest checkRequest;
    private final CheckTransport transport;

    /** Separate from {@link #sharedByWorkers}, because a plain permission must not replace a worker's turn. */
    private final CoalescedCheck plain;

    private final CoalescedCheck sharedByWorkers;
    private final ThreadLocal<Worker> threadWorkers = ThreadLocal.withInitial(Worker::forCurrentThread);
    private final TaskWorkers taskWorkers = new TaskWorkers();
    private final RequestSlots turnSlots = new RequestSlots();

    /** Separate from {@link #turnSlots}, whose requests may be waiting for the turn that a notice ends. */
    private final RequestSlots noticeSlots = new RequestSlots();

    private final TurnShortage shortage = new TurnShortage();
    private volatile boolean givesTurns;

    StoreChecks(CheckRequest checkRequest, CheckTransport transport) {
        this.checkRequest = checkRequest;
        this.transport = transport;
        this.plain = new CoalescedCheck(transport);
        this.sharedByWorkers = new CoalescedCheck(transport);
    }

    String store() {
        return checkRequest.store();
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

    /**
     * Asks for a turn with a request of the worker's own, which ends the worker's previous turn. Cancel the future to stop
     * waiting.
     *
     * @param slotWaitNanos how long to wait for a free request slot. After that time, a plain check is sent instead
     * @param wait supplies the time for which the node may hold the request, at the moment of sending
     */
    CompletableFuture<Answer> requestTurn(Worker worker, long slotWaitNanos, Supplier<Duration> wait) {
        CompletableFuture<Answer> result = new CompletableFuture<>();
        CompletableFuture<Boolean> slot =
                turnSlots.acquireSlot().completeOnTimeout(false, slotWaitNanos, TimeUnit.NANOSECONDS);
        cancelAfter(result, slot);
        // The requests that occupy the slots may be waiting for the end of this worker's previous turn.
        CompletableFuture<?> ready = slot.isDone() ? slot : endTurn(worker);
        var unused = ready.thenCompose(ended -> slot)
                .thenCompose(hasSlot -> hasSlot ? sendInSlot(worker, wait.get(), result) : checkPlainly())
                .whenComplete((answer, failure) -> {
                    if (failure != null) {
                        result.completeExceptionally(failure);
                    } else if (!result.complete(answer) && answer.isTurn()) {
                        var ignored = sendEndOfTurn(worker);
                    }
                });
        return result;
    }

    private CompletableFuture<Answer> sendInSlot(Worker worker, Duration wait, CompletableFuture<Answer> result) {
        worker.releaseTurn();
        return CompletableFuture.completedFuture(checkRequest.forWorker(worker.id()))
                .thenCompose(request -> {
                    CompletableFuture<Answer> sent = transport.sendCheck(request, wait);
                    cancelAfter(result, sent);
                    return sent;
                })
                .whenComplete((answer, failure) -> {
                    turnSlots.releaseSlot();
                    if (failure != null) {
                        // The node may have granted the turn just before the request was cancelled.
                        var unused = sendEndOfTurn(worker);
                    }
                });
    }

    private static void cancelAfter(CompletableFuture<?> result, CompletableFuture<?> step) {
        var unused = result.whenComplete((value, failure) -> {
            if (!step.isDone()) {
                step.cancel(false);
            }
        });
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
        if (!answer.checkRequest().worker().isEmpty() && shortage.recordAnswer(answer.lacksTurn(), System.nanoTime())) {
            LOG.log(
                    Level.WARNING,
                    "freno: " + answer.app() + " has had no turn on " + store() + " for "
                            + TurnShortage.REPORTED_AFTER.toSeconds() + " seconds");
        }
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
        return worker.releaseTurn() ? sendEndOfTurn(worker) : CompletableFuture.completedFuture(true);
    }

    private CompletableFuture<?> sendEndOfTurn(Worker worker) {
        return noticeSlots
                .acquireSlot()
                .thenCompose(hasSlot -> transport.sendNotice(checkRequest.toEndTurnOf(worker.id())))
                .handle((sent, failure) -> {
                    noticeSlots.releaseSlot();
                    return true;
                })
                .copy() // A stage that has timed out would not run, and so not release the slot.
                .completeOnTimeout(false, CheckTransport.NOTICE_TIMEOUT.toNanos(), TimeUnit.NANOSECONDS);
    }
}
