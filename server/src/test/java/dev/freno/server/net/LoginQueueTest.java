package dev.freno.server.net;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.time.Moment;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LoginQueueTest {
    private static final Duration LIMIT = Duration.ofSeconds(5);

    private final LoginQueue queue = new LoginQueue(Duration.ofDays(1));

    private TimeLimitedDatabaseSocket connect(ServerSocket server) {
        TimeLimitedDatabaseSocket socket = new TimeLimitedDatabaseSocket(() -> new Moment(0, 0), LIMIT, 1);
        ScopedValue.where(LoginQueue.CURRENT, queue).run(() -> {
            try {
                socket.connect(server.getLocalSocketAddress(), Math.toIntExact(LIMIT.toMillis()));
            } catch (IOException failed) {
                throw new AssertionError(failed);
            }
        });
        return socket;
    }

    /** Takes slots until a login has to wait, and returns their number. */
    private int takeFreeSlots() throws InterruptedException {
        AtomicInteger taken = new AtomicInteger();
        Thread logins = Thread.ofPlatform().start(() -> {
            for (queue.acquireSlot(); !Thread.currentThread().isInterrupted(); queue.acquireSlot()) {
                taken.incrementAndGet();
            }
        });
        while (logins.getState() != Thread.State.TIMED_WAITING) {
            Thread.yield();
        }
        logins.interrupt();
        logins.join();
        return taken.get();
    }

    /** Regression: when a node started with a thousand stores, half of the logins timed out and were repeated. */
    @ParameterizedTest
    @CsvSource({"false, false, 2", "true, false, 1", "false, true, 1", "true, true, 1"})
    void socketHoldsALoginSlotUntilItIsLoggedInOrClosed(boolean logsIn, boolean closes, int heldSlots)
            throws IOException, InterruptedException {
        try (ServerSocket server = new ServerSocket(0, 10, InetAddress.getLoopbackAddress());
                TimeLimitedDatabaseSocket first = connect(server);
                TimeLimitedDatabaseSocket _ = connect(server)) {
            if (logsIn) {
                first.markLoggedIn();
            }
            if (closes) {
                close(first);
            }
            assertThat(takeFreeSlots()).isEqualTo(LoginQueue.MAX_SLOTS - heldSlots);
        }
    }

    private static void close(TimeLimitedDatabaseSocket socket) {
        socket.close();
    }

    private void logIn(int count, boolean timesOut) {
        for (int i = 0; i < count; i++) {
            queue.acquireSlot();
            queue.releaseSlot(timesOut);
        }
    }

    @Test
    void slowLoginsShrinkTheSlotCount() throws InterruptedException {
        logIn(10, true);

        assertThat(takeFreeSlots()).isEqualTo(LoginQueue.MIN_SLOTS);
    }

    @Test
    void timelyLoginsRestoreTheSlotCount() throws InterruptedException {
        logIn(10, true);
        logIn(LoginQueue.MAX_SLOTS, false);

        assertThat(takeFreeSlots()).isEqualTo(LoginQueue.MAX_SLOTS);
    }
}
