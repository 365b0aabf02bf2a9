package dev.freno.cli.change;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.freno.cli.change.status.StopCause;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;

class StopSwitchTest {
    private final StopSwitch stop = new StopSwitch();

    /** An interrupt would close a Unix socket in the middle of a commit. */
    @Test
    void stopRequestOutsideAWaitInterruptsNoThreadButEndsTheNextWait() {
        stop.requestStop(StopCause.DEADLINE);
        stop.requestStop(StopCause.SIGNAL);
        assertThat(Thread.currentThread().isInterrupted()).isFalse();
        assertThatExceptionOfType(InterruptedException.class)
                .isThrownBy(() -> stop.runInterruptibly(new CountDownLatch(1)::await));
        assertThat(stop.stopCause()).isEqualTo(StopCause.DEADLINE);
    }

    @Test
    void stopRequestEndsTheCurrentWait() {
        assertThatExceptionOfType(InterruptedException.class)
                .isThrownBy(() -> stop.runInterruptibly(() -> {
                    Thread.ofVirtual().start(() -> stop.requestStop(StopCause.SIGNAL));
                    new CountDownLatch(1).await();
                }));
    }

    @Test
    void stopRequestAtTheEndOfAWaitLeavesTheInterruptFlagClear() {
        assertThatExceptionOfType(InterruptedException.class)
                .isThrownBy(() -> stop.runInterruptibly(() -> stop.requestStop(StopCause.SIGNAL)));
        assertThat(Thread.currentThread().isInterrupted()).isFalse();
    }
}
