package dev.freno.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import dev.freno.lab.ChildProcess;
import dev.freno.lab.ProgramCondition;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the libraries in {@code clients} with several threads that share one permission object. */
@Tag("slow")
class SharedPermissionIT {
    private static final Map<String, String> JOBS = Map.of("python", """
                    from threading import Thread
                    from freno import Permission

                    permission = Permission("archiver", "fine")
                    threads = [Thread(target=permission.wait) for _ in range(2)]
                    for thread in threads:
                        thread.start()
                    for thread in threads:
                        thread.join()
                    """, "ruby", """
                    require_relative "freno"

                    permission = Freno::Permission.new("archiver", "fine")
                    2.times.map { Thread.new { permission.wait } }.each(&:join)
                    """, "js", """
                    import { Permission } from "./freno.mjs";

                    const permission = new Permission("archiver", "fine");
                    await Promise.all([permission.wait(), permission.wait()]);
                    """, "go", """
                    permission := freno.NewPermission("archiver", "fine")
                    done := make(chan error)
                    for i := 0; i < 2; i++ {
                    	go func() { done <- permission.Wait(ctx) }()
                    }
                    for i := 0; i < 2; i++ {
                    	if err := <-done; err != nil {
                    		log.Fatal(err)
                    	}
                    }
                    fmt.Println("done")
                    """);

    private final AtomicInteger questions = new AtomicInteger();
    private final CountDownLatch both = new CountDownLatch(2);

    @TempDir
    private Path directory;

    /** Waits until both threads have sent a check, and then responds that the group has no leader. */
    private void answer(HttpExchange exchange) throws IOException {
        questions.incrementAndGet();
        both.countDown();
        try (exchange) {
            assertThat(both.await(1, TimeUnit.MINUTES)).isTrue();
            byte[] body = "{\"StatusCode\":404,\"Message\":\"No leader\",\"Reason\":\"NO_LEADER\"}"
                    .getBytes(StandardCharsets.UTF_8);
            exchange.sendResponseHeaders(404, body.length);
            exchange.getResponseBody().write(body);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /**
     * Regression: each thread advanced the shared index of the current node, so with two nodes the client returned to
     * the first one.
     */
    @ParameterizedTest
    @ValueSource(strings = {"python", "ruby", "js", "go"})
    void twoClientThreadsBothSwitchFromALeaderlessNodeToTheNextNode(String language) throws IOException {
        ProgramCondition.assumeInstalled(ClientScriptRunner.programsFor(language));
        ClientScriptRunner jobs = ClientScriptRunner.withLongTimeouts(directory);
        HttpServer lost = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
                MisbehavingServer fine = new MisbehavingServer()) {
            lost.setExecutor(threads);
            lost.createContext("/", this::answer);
            lost.start();
            String nodes = "http://127.0.0.1:" + lost.getAddress().getPort() + "," + fine.retryAfterUrl();
            try (ChildProcess job = jobs.start("job", language, JOBS.get(language), List.of("FRENO_URL=" + nodes))) {
                assertThat(job.awaitSuccessfulExit(NodeUnderTest.SOON))
                        .as(job::logTail)
                        .isTrue();
                assertThat(questions).as(job::logTail).hasValue(2);
            }
        } finally {
            lost.stop(0);
        }
    }
}
