package dev.freno.cli;

import static dev.freno.lab.Eventually.eventually;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import dev.freno.lab.ChildProcess;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * An HTTP server that simulates what a client may find at freno's address, such as a login proxy or a truncated
 * response. Each scenario has its own URL path. Thread-safe.
 */
final class MisbehavingServer implements AutoCloseable {
    /** Response bodies that a client must not accept as a permission to write, although the HTTP status is 200. */
    private static final List<String> FRIENDLY =
            List.of("OK", "{}", "[]", "null", "<p>\"StatusCode\":200,</p>", "{\"StatusCode\":429,\"Message\":\"\"}");

    /** A permission whose value equals the threshold, so that clients do not cache it. */
    private static final String YES =
            "{\"StatusCode\":200,\"Value\":1,\"Threshold\":1,\"Message\":\"\",\"Reason\":\"OK\"}";

    private static final String NO_STORE =
            "{\"StatusCode\":404,\"Message\":\"No such metric\",\"Reason\":\"NO_SUCH_STORE\"}";
    private static final String BEHIND =
            "{\"StatusCode\":429,\"Message\":\"Threshold exceeded\",\"Dependencies\":[{\"Reason\":\"OK\",\"Host\":\"fine\"}],"
                    + "\"BlockingMetricName\":\"mysql/main1\",\"Reason\":\"THRESHOLD_EXCEEDED\",\"Host\":\"r%d\"}";
    private static final List<String> CHANGES =
            List.of(YES, NO_STORE, NO_STORE, BEHIND.formatted(1), BEHIND.formatted(2), YES);

    private static final String DENIED = "{\"StatusCode\":417,\"Reason\":\"APP_DENIED\",\"Rule\":\"all\"}";
    private static final String BUSY = "{\"StatusCode\":503,\"Message\":\"too many logins at once\"}";
    private static final String WRONG_LOGIN = "{\"StatusCode\":401,\"Message\":\"wrong password\"}";

    /** The size in bytes of the truncated response, which is larger than the clients' read buffers. */
    private static final int HALF = 100_000;

    private static final Pattern STATUS = Pattern.compile("\\{\"StatusCode\":(\\d+).*");

    /**
     * How long a job stays suspended, which is longer than any client's response timeout. The longest is that of the
     * shell client, which discards the response to a waiting check after seven seconds.
     */
    private static final Duration SUSPENSION = Duration.ofSeconds(8);

    private final Map<String, AtomicInteger> questions = new ConcurrentHashMap<>();
    private final Map<String, CompletableFuture<ChildProcess>> suspended = new ConcurrentHashMap<>();
    private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
    private final HttpServer server;

    MisbehavingServer() {
        try {
            server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        server.createContext(
                "/friendly", exchange -> sendResponse(exchange, 200, nextResponseBody("friendly", FRIENDLY)));
        server.createContext("/half", exchange -> {
            byte[] begun = (YES.replaceFirst(",.*", ",") + " ".repeat(HALF)).getBytes(StandardCharsets.UTF_8);
            exchange.sendResponseHeaders(200, 2L * HALF);
            exchange.getResponseBody().write(begun);
            exchange.getResponseBody().flush();
        });
        // A client that wrongly follows the redirect receives a permission to write.
        server.createContext("/proxy", exchange -> {
            exchange.getResponseHeaders().set("Location", "/login");
            sendResponse(exchange, 302, "");
        });
        server.createContext("/login", exchange -> sendResponse(exchange, 200, YES));
        server.createContext("/changing", exchange -> {
            int question = countRequest(exchange.getRequestURI().getPath());
            sendResponse(exchange, CHANGES.get(Math.min(question, CHANGES.size() - 1)));
        });
        server.createContext(
                "/busy",
                exchange -> sendResponse(
                        exchange, countRequest(exchange.getRequestURI().getPath()) == 0 ? BUSY : WRONG_LOGIN));
        server.createContext(
                "/ratio", exchange -> sendResponse(exchange, countRequest("ratio") % 3 == 2 ? YES : DENIED));
        server.createContext("/later", exchange -> {
            exchange.getResponseHeaders().set("Retry-After", "17");
            String path = exchange.getRequestURI().getPath();
            if (path.endsWith("/mysql/shop")) {
                sendResponse(exchange, NO_STORE.replace("}", ",\"SuggestedStore\":\"postgresql/shop\"}"));
                return;
            }
            sendResponse(
                    exchange, path.endsWith("behind") ? BEHIND.formatted(1) : path.endsWith("nosuch") ? NO_STORE : YES);
        });
        server.createContext("/suspending", exchange -> {
            String path = exchange.getRequestURI().getPath();
            if (countRequest(path) > 0) {
                sendResponse(exchange, BEHIND.formatted(1));
                return;
            }
            ChildProcess job = processToSuspend(path.split("/")[2]).join();
            job.sendSignal("STOP");
            eventually("it is suspended", () -> isSuspended(job)); // Threads may stop late on a busy machine.
            sendResponse(exchange, YES);
            LockSupport.parkNanos(SUSPENSION.toNanos());
            job.sendSignal("CONT");
        });
        server.setExecutor(threads); // A client that stops reading must not block the other clients.
        server.start();
    }

    /** Returns a URL that always responds with HTTP 200, but never with a permission from freno. */
    String bogusOkResponseUrl() {
        return url("friendly");
    }

    /** Returns a URL that sends the first half of a permission, and never completes the response. */
    String truncatedResponseUrl() {
        return url("half");
    }

    /** Returns a URL that allows each third check, like a throttle with a ratio. */
    String partialThrottleUrl() {
        return url("ratio");
    }

    /** Returns a URL that redirects every request to a login page. */
    String loginRedirectUrl() {
        return url("proxy");
    }

    /**
     * Returns a URL that allows a write, reports an unknown store twice, reports two lagging hosts in turn, and then
     * allows writes again.
     */
    String changingResponsesUrl(String job) {
        return url("changing/" + job);
    }

    /** Returns a URL that responds with 503 (too many logins) once, and then with 401 (wrong password). */
    String overloadedThenUnauthorizedUrl(String job) {
        return url("busy/" + job);
    }

    /**
     * Returns a URL that sends {@code Retry-After: 17}, and refuses writes to the store {@code behind}. Its store
     * {@code shop} is a PostgreSQL store.
     */
    String retryAfterUrl() {
        return url("later");
    }

    /**
     * Returns a URL that suspends the job with SIGSTOP, sends a permission, and refuses all checks after the job
     * resumes. The test must pass the job's process to {@link #registerProcessToSuspend}.
     */
    String suspendingJobUrl(String job) {
        return url("suspending/" + job);
    }

    void registerProcessToSuspend(String job, ChildProcess program) {
        processToSuspend(job).complete(program);
    }

    private CompletableFuture<ChildProcess> processToSuspend(String job) {
        return suspended.computeIfAbsent(job, first -> new CompletableFuture<>());
    }

    private static boolean isSuspended(ChildProcess job) throws IOException {
        try (Stream<Path> threads = Files.list(Path.of("/proc/" + job.pid() + "/task"))) {
            return threads.allMatch(thread -> {
                try {
                    return Files.readString(thread.resolve("status")).contains("State:\tT");
                } catch (IOException e) {
                    return true; // The thread has ended.
                }
            });
        }
    }

    private String url(String path) {
        return "http://127.0.0.1:" + server.getAddress().getPort() + "/" + path;
    }

    private int countRequest(String of) {
        return questions.computeIfAbsent(of, first -> new AtomicInteger()).getAndIncrement();
    }

    private String nextResponseBody(String of, List<String> answers) {
        return answers.get(countRequest(of) % answers.size());
    }

    private static void sendResponse(HttpExchange exchange, String body) throws IOException {
        Matcher status = STATUS.matcher(body);
        sendResponse(exchange, status.matches() ? Integer.parseInt(status.group(1)) : 200, body);
    }

    private static void sendResponse(HttpExchange exchange, int status, String body) throws IOException {
        try (exchange) {
            byte[] bytes = body.getBytes(StandardCharsets.UTF_8);
            exchange.sendResponseHeaders(status, bytes.length == 0 ? -1 : bytes.length);
            exchange.getResponseBody().write(bytes);
        }
    }

    @Override
    public void close() {
        server.stop(0);
        threads.shutdownNow();
    }
}
