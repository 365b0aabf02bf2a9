package dev.freno.server.http;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import io.vertx.core.internal.VertxInternal;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.StreamSupport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Measures the cost of a check by the memory that the node allocates for it, which does not depend on the machine's
 * speed.
 */
@Tag("slow")
class CheckCostTest {
    private static final int CHECKS = 5_000;

    /** Twice the measured allocation of one check. */
    private static final int MAX_BYTES = 700;

    @Test
    void headCheckAllocatesLittleMemory() throws Exception {
        ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        try (TestNode node = new TestNode();
                RawHttpClient client = new RawHttpClient(node.port)) {
            long[] loops = loops(node).stream().mapToLong(Thread::threadId).toArray();
            sendChecks(client); // warms up lazy initialization and the JIT compiler
            long before = sum(threads.getThreadAllocatedBytes(loops));
            sendChecks(client);
            long taken = sum(threads.getThreadAllocatedBytes(loops)) - before;

            assertThat(taken / CHECKS).isBetween(1L, (long) MAX_BYTES);
        }
    }

    private static List<Thread> loops(TestNode node) {
        var loops = ((VertxInternal) node.vertx).nettyEventLoopGroup();
        return StreamSupport.stream(loops.spliterator(), false)
                .map(loop -> CompletableFuture.supplyAsync(Thread::currentThread, loop)
                        .join())
                .toList();
    }

    private static void sendChecks(RawHttpClient client) throws IOException {
        for (int i = 0; i < CHECKS; i++) {
            client.send("HEAD /check/app/mysql/ok HTTP/1.1\r\nHost: freno\r\n\r\n");
            assertThat(client.readResponse(true).status()).isEqualTo(200);
        }
    }

    private static long sum(long[] bytes) {
        return Arrays.stream(bytes).sum();
    }
}
