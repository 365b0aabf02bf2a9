package dev.freno.client;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Sends checks to a freno node in this process. No connection can break, so a missing response indicates a bug. */
record InProcessTransport(CheckService service, ThrottleListeners listeners) implements CheckTransport {
    @Override
    public CompletableFuture<Answer> sendCheck(CheckRequest checkRequest, Duration wait) {
        CompletableFuture<CheckService.Reply> reply = service.get(checkRequest.pathAndQueryWithWait(wait));
        CompletableFuture<Answer> answer = reply.handle((given, failure) -> toAnswer(checkRequest, given, failure));
        var unused = answer.whenComplete((given, failure) -> reply.cancel(true));
        return answer;
    }

    @Override
    public CompletableFuture<?> sendNotice(CheckRequest notice) {
        return CompletableFuture.completedFuture(notice.pathAndQuery())
                .thenCompose(service::get)
                .orTimeout(NOTICE_TIMEOUT.toNanos(), TimeUnit.NANOSECONDS)
                .handle((reply, failure) -> failure == null);
    }

    private Answer toAnswer(
            CheckRequest checkRequest, CheckService.@Nullable Reply reply, @Nullable Throwable failure) {
        if (reply == null) {
            Answer missing = Answer.noResponse(checkRequest, "the node fails: " + failure, false);
            listeners.failed(missing);
            return missing;
        }
        Answer answer = Answer.of(checkRequest, reply.status(), reply.body());
        if (!answer.isWritable() && !answer.lacksTurn()) {
            listeners.refused(answer);
        }
        return answer;
    }

    @Override
    public boolean isReachable() {
        return true;
    }
}
