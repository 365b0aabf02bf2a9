package dev.freno.client;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Sends one kind of check on behalf of all threads that need it, so that many threads cause few requests. A permission
 * is reused while it is guaranteed to hold, for at most {@link #MAX_REUSE_NANOS}, and for less on a busy store. A
 * refusal is shared only among the threads that were already waiting for that response. So is a turn, which those
 * threads must leave to the worker that the request has named.
 *
 * <p>Thread-safe.
 */
final class CoalescedCheck {
    private static final long MAX_REUSE_NANOS = Duration.ofMillis(250).toNanos();

    /**
     * The shorter time for which a permission is reused on a busy store. Under heavy writes a replica can slow down at
     * any moment, and then needs far longer to apply the writes than they took on the primary.
     */
    private static final long BUSY_REUSE_NANOS = Duration.ofMillis(50).toNanos();

    private static final double BUSY_LOAD = 0.05;

    /**
     * To reduce the request rate of many threads, the next request to freno is delayed by this time for each additional
     * thread that shared the last response, by at most 100 ms in total.
     */
    private static final long GAP_PER_THREAD_NANOS = Duration.ofMillis(10).toNanos();

    private static final long GAP_NANOS = Duration.ofMillis(100).toNanos();

    private final CheckTransport transport;
    private final WaitStatistics held = new WaitStatistics(System.nanoTime());
    private @Nullable SentRequest newest;
    private @Nullable SharedThrottleWait wait;
    private volatile boolean wasAccepted;

    /** The host or rule that caused the latest refusal, for log messages. */
    private volatile String cause = "";

    private static final class SentRequest {
        final long sentNanos;
        final CompletableFuture<Answer> answer;
        int threads;

        SentRequest(long sentNanos, CompletableFuture<Answer> answer) {
            this.sentNanos = sentNanos;
            this.answer = answer;
        }

        /** Returns whether the response is fresh enough for a thread that began its check at {@code sinceNanos}. */
        boolean isAnswerFreshEnough(long sinceNanos, Answer given) {
            return sinceNanos - sentNanos <= (given.isWritable() ? answerCacheNanos(given) : MAX_REUSE_NANOS);
        }

        boolean isInFlightOrStillValid(long sinceNanos) {
            Answer permission = answerIfWriteAllowed();
            return !answer.isDone()
                    || (permission != null && !permission.isTurn() && isAnswerFreshEnough(sinceNanos, permission));
        }

        /** Returns the earliest time at which the next request may be sent to freno. */
        long earliestNextRequestNanos() {
            return sentNanos
                    + (answerIfWriteAllowed() == null
                            ? GAP_NANOS
                            : Math.min(GAP_NANOS, (threads - 1) * GAP_PER_THREAD_NANOS));
        }

        private @Nullable Answer answerIfWriteAllowed() {
            Answer given = answer.isCompletedExceptionally() ? null : answer.getNow(null);
            return given != null && given.isWritable() ? given : null;
        }
    }

    CoalescedCheck(CheckTransport transport) {
        this.transport = transport;
    }

    /** Returns how long other threads may reuse a permission, measured from when its request was sent. */
    static long answerCacheNanos(Answer permission) {
        long maxReuse = permission.load() > BUSY_LOAD ? BUSY_REUSE_NANOS : MAX_REUSE_NANOS;
        return Math.max(0, Math.min(maxReuse, permission.permissionLifetimeNanos()));
    }

    /** Returns freno's current answer to this check. Cancelling the future does not affect other threads. */
    CompletableFuture<Answer> currentAnswer(CheckRequest checkRequest) {
        return currentAnswer(checkRequest, System.nanoTime());
    }

    private CompletableFuture<Answer> currentAnswer(CheckRequest checkRequest, long sinceNanos) {
        SentRequest request = reuseOrSendRequest(checkRequest, sinceNanos);
        return request.answer.thenCompose(
                answer -> answer.concernsOneWorker() || request.isAnswerFreshEnough(sinceNanos, answer)
                        ? CompletableFuture.completedFuture(recordAnswer(answer))
                        : currentAnswer(checkRequest, sinceNanos));
    }

    private synchronized SentRequest reuseOrSendRequest(CheckRequest checkRequest, long sinceNanos) {
        SentRequest request = newest;
        if (request == null || !request.isInFlightOrStillValid(sinceNanos)) {
            long now = System.nanoTime();
            request = sendRequest(checkRequest, now, request == null ? 0 : request.earliestNextRequestNanos() - now);
            newest = request;
        }
        request.threads++;
        return request;
    }

    private SentRequest sendRequest(CheckRequest checkRequest, long now, long delayNanos) {
        if (delayNanos <= 0) {
            return new SentRequest(now, transport.sendCheck(checkRequest, Duration.ZERO));
        }
        CompletableFuture<Void> pause =
                new CompletableFuture<Void>().completeOnTimeout(null, delayNanos, TimeUnit.NANOSECONDS);
        return new SentRequest(
                now + delayNanos, pause.thenComposeAsync(nothing -> transport.sendCheck(checkRequest, Duration.ZERO)));
    }

    /**
     * Returns whether waiting is pointless, because the request is invalid and has never been accepted. A request that
     * freno accepted earlier is worth retrying, because an operator may be in the middle of changing logins or stores.
     */
    boolean isPermanentRefusal(Answer answer) {
        return recordAnswer(answer).isPermanentRefusal() && !wasAccepted;
    }

    Answer recordAnswer(Answer answer) {
        if (!wasAccepted && answer.confirmsValidLoginAndStore()) {
            wasAccepted = true;
        }
        if (!answer.isWritable()) {
            cause = answer.refusalCause();
        }
        return answer;
    }

    /**
     * Waits until freno allows the app to write. If several threads are waiting, one thread receives freno's answer.
     * The other threads receive an empty result, one after another, and must send a new check. Cancel the future to
     * stop waiting.
     */
    synchronized CompletableFuture<Optional<Answer>> awaitWritable(CheckRequest checkRequest) {
        if (wait == null || wait.hasEnded()) {
            wait = new SharedThrottleWait(checkRequest, transport, held, cause, this::isPermanentRefusal);
        }
        return wait.joinWait(checkRequest);
    }
}
