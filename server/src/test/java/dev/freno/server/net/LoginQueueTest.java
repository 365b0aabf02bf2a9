package dev.freno.server.net;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.time.Moment;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class LoginQueueTest {
    private static final Duration LIMIT = Duration.ofSeconds(5);

    private final LoginQueue queue = new LoginQueue(Duration.ZERO);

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

    /** Regression: when a node started with a thousand stores, half of the logins timed out and were repeated. */
    @Test
    void socketHoldsALoginSlotUntilItIsLoggedInOrClosed() throws IOException {
        try (ServerSocket server = new ServerSocket(0, 10, InetAddress.getLoopbackAddress())) {
            TimeLimitedDatabaseSocket first = connect(server);
            TimeLimitedDatabaseSocket second = connect(server);
            assertThat(queue.freeSlots()).isEqualTo(LoginQueue.MAX_SLOTS - 2);
            first.markLoggedIn();
            first.close();
            assertThat(queue.freeSlots()).as("a place is given back once").isEqualTo(LoginQueue.MAX_SLOTS - 1);
            second.close();
            assertThat(queue.freeSlots()).isEqualTo(LoginQueue.MAX_SLOTS);
        }
    }

    @Test
    void slowLoginsShrinkTheSlotCountAndTimelyLoginsRestoreIt() {
        for (int i = 0; i < 10; i++) {
            queue.acquireSlot();
            queue.releaseSlot(true);
        }
        assertThat(queue.freeSlots()).isEqualTo(LoginQueue.MIN_SLOTS);
        for (int i = 0; i < LoginQueue.MAX_SLOTS; i++) {
            queue.acquireSlot();
            queue.releaseSlot(false);
        }
        assertThat(queue.freeSlots()).isEqualTo(LoginQueue.MAX_SLOTS);
    }
}
