package dev.freno.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.lab.Eventually;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** A clean shutdown has exit code 0, even while clients send requests. */
@ExtendWith(LogsOnFailure.class)
@Tag("slow")
class StopIT {
    private static final int BUSY = 8;
    private static final int IDLE = 200;
    private static final int HALF = 20;

    @TempDir
    private Path directory;

    /** A shell that starts the build in the background has SIGINT ignored, and a JVM inherits that. */
    @Test
    void sigintUnderLoadShutsTheNodeDownWithExitCode0() throws Exception {
        try (NodeFixture node = NodeFixture.startWithDefaultSignals(directory)) {
            interruptUnderLoad(node);
        }
    }

    /** Regression: SIGTERM during the start ended the process with exit code 143. */
    @Test
    void sigtermDuringStartupShutsTheNodeDownWithExitCode0() {
        try (NodeFixture node = NodeFixture.start(directory)) {
            Eventually.eventually("the start is under way", () -> Files.exists(node.dataDirectory()));
            node.process().terminate();
            assertThat(node.process().awaitExit()).as(node.process().logs()).isZero();
        }
    }

    private static void interruptUnderLoad(NodeFixture node) throws Exception {
        node.awaitLeadership();
        List<KeepAliveConnection> idle = idle(node);
        Queue<String> broken = new ConcurrentLinkedQueue<>();
        CountDownLatch underWay = new CountDownLatch(100);
        List<Thread> busy = new ArrayList<>();
        for (int i = 0; i < BUSY; i++) {
            int client = i;
            busy.add(Thread.startVirtualThread(() -> sendRequestsUntilClosed(node, client, underWay, broken)));
        }
        assertThat(underWay.await(NodeFixture.SOON.toSeconds(), TimeUnit.SECONDS))
                .isTrue();
        node.process().interrupt();
        int exitCode = node.process().awaitExit();
        assertThat(exitCode).as(node.process().logs()).isZero();
        for (Thread thread : busy) {
            thread.join();
        }
        assertThat(broken).isEmpty();
        for (KeepAliveConnection connection : idle) {
            connection.close();
        }
    }

    private static List<KeepAliveConnection> idle(NodeFixture node) throws IOException {
        List<KeepAliveConnection> idle = new ArrayList<>();
        for (int i = 0; i < IDLE + HALF; i++) {
            KeepAliveConnection connection = node.connect();
            assertThat(connection.get("/lb-check")).isEqualTo(200);
            if (i < HALF) {
                connection.sendRawText("GET /check/half");
            }
            idle.add(connection);
        }
        return idle;
    }

    /**
     * Sends commands and report requests until the connection closes, and asserts that each response is complete and
     * successful.
     */
    private static void sendRequestsUntilClosed(
            NodeFixture node, int client, CountDownLatch underWay, Queue<String> broken) {
        try (KeepAliveConnection connection = node.connect()) {
            for (int i = 0; ; i++) {
                String path = i % 2 == 0 ? "/throttle-app/c" + client + "-" + i : "/throttled-apps";
                int status = connection.get(path);
                if (status != 200 && status != 503) {
                    broken.add(path + ": " + status + " " + connection.lastResponseBody());
                }
                underWay.countDown();
            }
        } catch (IOException ended) {
            if (String.valueOf(ended.getMessage()).startsWith("the answer ends")) {
                broken.add(ended.getMessage());
            }
        }
    }
}
