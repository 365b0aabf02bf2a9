package dev.freno.server.sources;

import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpServer;
import io.vertx.core.http.HttpServerRequest;
import java.net.URI;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;

/** A fake HAProxy that serves a statistics page on a free port, and can simulate HTTP errors and hangs. Thread-safe. */
final class FakeHaProxy implements AutoCloseable {
    static final String PATH = "/stats";

    private final HttpServer server;
    private final Deque<HttpServerRequest> waiting = new ArrayDeque<>();
    private Buffer page = Buffer.buffer();
    private String authorization = "";
    private int status = 200;
    private boolean hanging;
    private int requests;

    FakeHaProxy(Vertx vertx) {
        server = await(vertx.createHttpServer().requestHandler(this::serve).listen(0, "127.0.0.1"));
    }

    static <T> T await(Future<T> future) {
        return future.toCompletionStage()
                .toCompletableFuture()
                .orTimeout(60, TimeUnit.SECONDS)
                .join();
    }

    URI address() {
        return URI.create("http://127.0.0.1:" + server.actualPort() + PATH);
    }

    synchronized void setPage(Buffer latest) {
        page = latest;
        status = 200;
        hanging = false;
    }

    void setPage(String latest) {
        setPage(Buffer.buffer(latest));
    }

    synchronized void setStatus(int code) {
        status = code;
        hanging = false;
    }

    /** Makes later requests hang: the server sends the CSV header line, but does not finish the response. */
    synchronized void startHanging() {
        hanging = true;
    }

    synchronized void requireAuthorization(String header) {
        authorization = header;
    }

    /** Completes all hanging responses with the given statistics page, and serves that page from now on. */
    synchronized void finishHangingRequests(String latest) {
        setPage(latest);
        waiting.forEach(request -> request.response().end(page));
        waiting.clear();
    }

    synchronized int requestCount() {
        return requests;
    }

    private synchronized void serve(HttpServerRequest request) {
        requests++;
        boolean isPage = request.uri().equals(PATH + ";csv;norefresh");
        boolean allowed = authorization.isEmpty() || authorization.equals(request.getHeader("Authorization"));
        if (!isPage || !allowed) {
            request.response().setStatusCode(isPage ? 401 : 404).end();
        } else if (hanging) {
            request.response().setChunked(true).write("# pxname,svname,status,type,\n");
            waiting.add(request);
        } else {
            request.response().setStatusCode(status).end(page);
        }
    }

    @Override
    public void close() {
        await(server.close());
    }
}
