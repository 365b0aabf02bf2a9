package dev.freno.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SharedThrottleWaitTest {
    private static final CheckRequest QUESTION = CheckRequest.forWrite("a", "mysql/m", false);
    private static final Answer REFUSAL = Answer.of(QUESTION, 429, FakeFreno.BEHIND.replace('\'', '"'));

    /** A transport that refuses the first check, and fails every later check with an OutOfMemoryError. */
    private static final class Failing implements CheckTransport {
        private final boolean isLater;
        private boolean isAsked;

        Failing(boolean isLater) {
            this.isLater = isLater;
        }

        @Override
        public CompletableFuture<Answer> sendCheck(CheckRequest question, Duration wait) {
            if (!isAsked) {
                isAsked = true;
                return CompletableFuture.completedFuture(REFUSAL);
            }
            if (isLater) {
                return CompletableFuture.failedFuture(new OutOfMemoryError("played"));
            }
            throw new OutOfMemoryError("played");
        }

        @Override
        public CompletableFuture<?> sendNotice(CheckRequest notice) {
            throw new UnsupportedOperationException();
        }

        @Override
        public boolean isReachable() {
            return true;
        }
    }

    private static SharedThrottleWait waitFor(CheckTransport transport, Predicate<Answer> isPermanentRefusal) {
        return new SharedThrottleWait(
                QUESTION, transport, new WaitStatistics(System.nanoTime()), "", isPermanentRefusal);
    }

    /** Regression: after an OutOfMemoryError, all threads of a job waited forever, and nothing was logged. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void sharedWaitReleasesItsThreadsWhenACheckThrows(boolean isLater) {
        SharedThrottleWait wait = waitFor(new Failing(isLater), answer -> false);

        assertThat(wait.joinWait(QUESTION))
                .succeedsWithin(Duration.ofMinutes(1))
                .isEqualTo(Optional.empty());
        assertThat(wait.hasEnded()).isTrue();
    }

    @Test
    void sharedWaitReleasesItsThreadsWhenEvaluatingTheResponseThrows() {
        SharedThrottleWait wait = waitFor(new Failing(false), answer -> {
            throw new OutOfMemoryError("played");
        });

        assertThat(wait.joinWait(QUESTION))
                .succeedsWithin(Duration.ofMinutes(1))
                .isEqualTo(Optional.empty());
    }
}
