package dev.freno.server.http.check;

import dev.freno.core.check.CheckRequest;
import dev.freno.server.http.wire.Rejected;
import dev.freno.server.stores.check.Checker;
import dev.freno.server.stores.check.WaitingChecks;
import java.util.concurrent.CompletableFuture;

/**
 * Answers the checks of a bulk job that runs in the same process as freno. URLs and responses are the same as over
 * HTTP, but no connection is needed. Thread-safe.
 */
public final class LocalChecks {
    private final Checker checker;
    private final WaitingChecks waiting;

    public LocalChecks(Checker checker, WaitingChecks waiting) {
        this.checker = checker;
        this.waiting = waiting;
    }

    /**
     * The response to an in-process check.
     *
     * @param status the HTTP status code
     * @param body the JSON body, identical to the one sent over HTTP
     */
    public record Reply(int status, String body) {}

    /**
     * Answers a check at once or, if the target has a {@code wait} parameter, as soon as the check is allowed or the
     * wait ends.
     *
     * @param target the path and query, as over HTTP
     * @return fails with an {@link IllegalArgumentException} if the target is not a valid check
     */
    public CompletableFuture<Reply> answer(String target) {
        try {
            CheckRequest asked = CheckTarget.parse(target);
            if (asked == null) {
                throw new IllegalArgumentException("no check: " + target);
            }
            CheckRequest check = checker.resolved(asked);
            checker.loadAsked(check, checker.now());
            long untilNanos =
                    checker.now().nanos() + CheckTarget.waitTime(target).toNanos();
            return waiting.answer(check, checker.draw(), check.app(), untilNanos, end -> {})
                    .thenApply(verdict -> {
                        int status = VerdictText.status(verdict).code();
                        return new Reply(
                                status, VerdictText.body(status, verdict, check).toString());
                    })
                    .toCompletableFuture();
        } catch (Rejected wrong) {
            return CompletableFuture.failedFuture(new IllegalArgumentException(wrong));
        } catch (IllegalArgumentException wrong) {
            return CompletableFuture.failedFuture(wrong);
        }
    }
}
