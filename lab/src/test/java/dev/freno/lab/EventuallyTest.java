package dev.freno.lab;

import static dev.freno.lab.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

final class EventuallyTest {

    private static final Duration LONG = Duration.ofSeconds(60);
    private static final Duration SHORT = Duration.ofMillis(15);

    @Test
    void eventuallyRetriesUntilTheAssertionPasses() {
        AtomicInteger calls = new AtomicInteger();
        eventually(LONG, () -> assertThat(calls.incrementAndGet()).isEqualTo(2));
        assertThat(calls).hasValue(2);
    }

    @Test
    void eventuallyReturnsTheFirstMatchingValue() {
        AtomicInteger calls = new AtomicInteger();
        assertThat(eventually("calls", LONG, calls::incrementAndGet, value -> value >= 2))
                .isEqualTo(2);
    }

    @Test
    void timeoutReportsTheLastValue() {
        assertThatThrownBy(() -> eventually("size", SHORT, () -> 7, value -> value == 8))
                .isInstanceOf(AssertionError.class)
                .hasMessageContaining("size, last seen: 7");
    }

    @Test
    void timeoutReportsTheLastException() {
        assertThatThrownBy(() -> eventually(SHORT, () -> {
                    throw new IOException("refused");
                }))
                .isInstanceOf(AssertionError.class)
                .hasMessageContaining("refused")
                .hasCauseInstanceOf(IOException.class);
    }

    @Test
    void invariantThatFailsOnlyOnceFailsTheWait() {
        AtomicInteger polls = new AtomicInteger();
        assertThatThrownBy(() -> Eventually.awaitWithInvariant(
                        "condition",
                        () -> polls.get() > 3,
                        () -> assertThat(polls.incrementAndGet()).as("poll").isNotEqualTo(2)))
                .isInstanceOf(AssertionError.class)
                .hasMessageContaining("[poll]");
    }

    @Test
    void zeroTimeoutStillEvaluatesTheCondition() {
        eventually("condition", Duration.ZERO, () -> true);
    }

    @Test
    void interruptEndsTheWaitAndPreservesTheInterruptFlag() {
        Thread.currentThread().interrupt();
        assertThatThrownBy(() -> eventually("condition", LONG, () -> false))
                .isInstanceOf(AssertionError.class)
                .hasMessageContaining("interrupted");
        assertThat(Thread.interrupted()).isTrue();
    }
}
