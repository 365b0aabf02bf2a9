package dev.freno.client;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A fake freno on a free loopback port, which gives all checks the same response and supports long polling. */
public final class FakeFreno implements AutoCloseable {
    public static final String OK =
            "{'StatusCode':200,'Value':0.01,'Threshold':1,'Message':'','Reason':'OK','AgeMillis':20,'Load':0.01}";
    public static final String TURN = OK.replace("}", ",'TurnReuseMillis':0}");
    public static final String BEHIND = "{'StatusCode':429,'Value':2.71,'Threshold':1,'Message':'Threshold exceeded',"
            + "'Reason':'THRESHOLD_EXCEEDED','Host':'replica-2:3306','Metric':'default','AgeMillis':23,'Load':2.71}";
    static final String NO_LEADER =
            "{'StatusCode':404,'Value':0,'Threshold':0,'Message':'No leader','Reason':'NO_LEADER'}";

    /** A long poll is held this much longer than requested, so that a stall of the machine does not end it early. */
    private static final long PATIENCE_MILLIS = 15_000;

    private static final Pattern WAIT = Pattern.compile("[?&]wait=(\\d+)ms");
    private static final Pattern STATUS = Pattern.compile("'StatusCode':(\\d+)");

    public final List<Request> requests = new CopyOnWriteArrayList<>();
    private final ExecutorService threads = Executors.newCachedThreadPool(task -> {
        Thread thread = new Thread(task, "fake-freno");
        thread.setDaemon(true);
        return thread;
    });
    private final HttpServer server;
    private final boolean waits;
    private String answer = OK;

    /** A received request: its path and query, and its {@code Authorization} and {@code User-Agent} headers. */
    public record Request(String target, String login, String agent) {
        public String targetWithoutWorker() {
            return target.replaceFirst("[?&]worker=[^&]*", "");
        }

        boolean isLongPoll() {
            return WAIT.matcher(target).find();
        }
    }

    private FakeFreno(boolean waits) {
        this.waits = waits;
        try {
            server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        server.setExecutor(threads);
        server.createContext("/", this::handleRequest);
        server.start();
    }

    public static FakeFreno start() {
        return new FakeFreno(true);
    }

    /** Starts a server that ignores the {@code wait} parameter, like the original freno. */
    static FakeFreno withoutLongPolling() {
        return new FakeFreno(false);
    }

    public String address() {
        return "http://127.0.0.1:" + server.getAddress().getPort();
    }

    /**
     * Sets the JSON body of all further responses, whose {@code StatusCode} is also the HTTP status. Single quotes
     * stand for double quotes. With an empty string, the server does not respond.
     */
    public synchronized FakeFreno respondWith(String other) {
        answer = other;
        notifyAll();
        return this;
    }

    public long longPollCount() {
        return requests.stream().filter(Request::isLongPoll).count();
    }

    private void handleRequest(HttpExchange exchange) throws IOException {
        String target = exchange.getRequestURI().toString();
        requests.add(new Request(
                target,
                String.valueOf(exchange.getRequestHeaders().getFirst("Authorization")),
                String.valueOf(exchange.getRequestHeaders().getFirst("User-Agent"))));
        try (exchange) {
            String body = awaitResponseBody(target);
            Matcher status = STATUS.matcher(body);
            byte[] bytes = (body.replace('\'', '"') + "\n").getBytes(StandardCharsets.UTF_8);
            exchange.sendResponseHeaders(status.find() ? Integer.parseInt(status.group(1)) : 200, bytes.length);
            try (OutputStream out = exchange.getResponseBody()) {
                out.write(bytes);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private synchronized String awaitResponseBody(String target) throws InterruptedException {
        Matcher wait = WAIT.matcher(target);
        long millis = waits && wait.find() ? Long.parseLong(wait.group(1)) + PATIENCE_MILLIS : 0;
        long until = System.nanoTime() + Duration.ofMillis(millis).toNanos();
        while (answer.isEmpty() || (answer.contains("429") && System.nanoTime() < until)) {
            wait(answer.isEmpty() ? 0 : Math.max(1, (until - System.nanoTime()) / 1_000_000));
        }
        return answer;
    }

    @Override
    public void close() {
        server.stop(0);
        threads.shutdownNow();
    }
}
