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

/** What jobs can meet at freno's address, each under a path of its own. Thread-safe. */
final class NotFreno implements AutoCloseable {
    /** None of these is a permission, though the status is 200. */
    private static final List<String> FRIENDLY =
            List.of("OK", "{}", "[]", "null", "<p>\"StatusCode\":200,</p>", "{\"StatusCode\":429,\"Message\":\"\"}");

    /** At its threshold, so that clients ask each time. */
    private static final String YES =
            "{\"StatusCode\":200,\"Value\":1,\"Threshold\":1,\"Message\":\"\",\"Reason\":\"OK\"}";

    private static final String NO_STORE =
            "{\"StatusCode\":404,\"Message\":\"No such metric\",\"Reason\":\"NO_SUCH_STORE\"}";
    private static final String BEHIND =
            "{\"StatusCode\":429,\"Message\":\"Threshold exceeded\",\"Dependencies\":[{\"Reason\":\"OK\",\"Host\":\"fine\"}],"
                    + "\"BlockingMetricName\":\"mysql/main1\",\"Reason\":\"THRESHOLD_EXCEEDED\",\"Host\":\"r%d\"}";
    private static final List<String> CHANGES =
            List.of(YES, NO_STORE, NO_STORE, BEHIND.formatted(1), BEHIND.formatted(2), YES);

    private static final String BUSY = "{\"StatusCode\":503,\"Message\":\"too many logins at once\"}";
    private static final String WRONG_LOGIN = "{\"StatusCode\":401,\"Message\":\"wrong password\"}";

    /** More than clients keep in a buffer. */
    private static final int HALF = 100_000;

    private static final Pattern STATUS = Pattern.compile("\\{\"StatusCode\":(\\d+).*");

    /** Longer than any client waits for an answer. */
    private static final Duration SUSPENSION = Duration.ofSeconds(12);

    private final Map<String, AtomicInteger> questions = new ConcurrentHashMap<>();
    private final Map<String, CompletableFuture<ChildProcess>> suspended = new ConcurrentHashMap<>();
    private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
    private final HttpServer server;

    NotFreno() {
        try {
            server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        server.createContext("/friendly", exchange -> answer(exchange, 200, next("friendly", FRIENDLY)));
        server.createContext("/half", exchange -> {
            byte[] begun = (YES.replaceFirst(",.*", ",") + " ".repeat(HALF)).getBytes(StandardCharsets.UTF_8);
            exchange.sendResponseHeaders(200, 2L * HALF);
            exchange.getResponseBody().write(begun);
            exchange.getResponseBody().flush();
        });
        // Who follows the redirect finds a permission.
        server.createContext("/proxy", exchange -> {
            exchange.getResponseHeaders().set("Location", "/login");
            answer(exchange, 302, "");
        });
        server.createContext("/login", exchange -> answer(exchange, 200, YES));
        server.createContext("/changing", exchange -> {
            int question = count(exchange.getRequestURI().getPath());
            answer(exchange, CHANGES.get(Math.min(question, CHANGES.size() - 1)));
        });
        server.createContext(
                "/busy",
                exchange -> answer(exchange, count(exchange.getRequestURI().getPath()) == 0 ? BUSY : WRONG_LOGIN));
        server.createContext("/later", exchange -> {
            exchange.getResponseHeaders().set("Retry-After", "17");
            String path = exchange.getRequestURI().getPath();
            answer(exchange, path.endsWith("behind") ? BEHIND.formatted(1) : path.endsWith("nosuch") ? NO_STORE : YES);
        });
        server.createContext("/suspending", exchange -> {
            String path = exchange.getRequestURI().getPath();
            if (count(path) > 0) {
                answer(exchange, BEHIND.formatted(1));
                return;
            }
            ChildProcess job = suspended(path.split("/")[2]).join();
            job.sendSignal("STOP");
            eventually(
                    "it is suspended", () -> isSuspended(job)); // on a busy machine, a thread may still read the answer
            answer(exchange, YES);
            LockSupport.parkNanos(SUSPENSION.toNanos());
            job.sendSignal("CONT");
        });
        server.setExecutor(threads); // a client that does not read keeps no other waiting
        server.start();
    }

    /** Says 200 to everything. */
    String friendly() {
        return url("friendly");
    }

    /** Begins to allow, and never ends. */
    String half() {
        return url("half");
    }

    /** Sends everybody to a login page. */
    String proxy() {
        return url("proxy");
    }

    /** Allows, then knows no such store, is behind because of one host and another one, and allows again. */
    String changing(String job) {
        return url("changing/" + job);
    }

    /** Does not look at the first login, and refuses the next ones. */
    String busy(String job) {
        return url("busy/" + job);
    }

    /** Refuses writes to the store {@code behind} for 17 seconds. */
    String later() {
        return url("later");
    }

    /** Suspends the job, allows it to write, and is behind when the job continues. It needs {@link #suspend}. */
    String suspending(String job) {
        return url("suspending/" + job);
    }

    void suspend(String job, ChildProcess program) {
        suspended(job).complete(program);
    }

    private CompletableFuture<ChildProcess> suspended(String job) {
        return suspended.computeIfAbsent(job, first -> new CompletableFuture<>());
    }

    private static boolean isSuspended(ChildProcess job) throws IOException {
        try (Stream<Path> threads = Files.list(Path.of("/proc/" + job.pid() + "/task"))) {
            return threads.allMatch(thread -> {
                try {
                    return Files.readString(thread.resolve("status")).contains("State:\tT");
                } catch (IOException e) {
                    return true; // it has ended
                }
            });
        }
    }

    private String url(String path) {
        return "http://127.0.0.1:" + server.getAddress().getPort() + "/" + path;
    }

    private int count(String of) {
        return questions.computeIfAbsent(of, first -> new AtomicInteger()).getAndIncrement();
    }

    private String next(String of, List<String> answers) {
        return answers.get(count(of) % answers.size());
    }

    private static void answer(HttpExchange exchange, String body) throws IOException {
        Matcher status = STATUS.matcher(body);
        answer(exchange, status.matches() ? Integer.parseInt(status.group(1)) : 200, body);
    }

    private static void answer(HttpExchange exchange, int status, String body) throws IOException {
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
