package dev.freno.server.http.wire;

import com.fasterxml.jackson.core.JacksonException;
import dev.freno.server.net.ByteBudget;
import dev.freno.server.net.Fields;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpVersion;
import java.io.IOException;
import java.util.Locale;

/**
 * Collects the body of a POST or DELETE request. The body of any other request is discarded as it arrives, up to a
 * limit. Confined to one event loop.
 */
public final class RequestBody {
    /** The maximum size of a command's body, in bytes. */
    public static final int MAX_KEPT = 4 << 10;

    /**
     * The maximum size of an alert webhook's body, in bytes. One webhook can carry many alerts with all their labels.
     */
    public static final int MAX_ALERTS = 1 << 20;

    /** The path prefix of the alert webhooks. */
    public static final String ALERTS = "/alert/";

    /** The empty body of a request that has none, or whose body is discarded. */
    public static final RequestBody NONE = new RequestBody(0, new ByteBudget(0));

    private final Promise<Buffer> whole = Promise.promise();
    private final int maxKeptBytes;
    private final ByteBudget large;
    private Buffer kept = Buffer.buffer();
    private int taken;
    private boolean isOver;

    private RequestBody(int maxKeptBytes, ByteBudget large) {
        this.maxKeptBytes = maxKeptBytes;
        this.large = large;
    }

    /**
     * Starts reading the body of a request. Call it before any asynchronous step, or parts of the body are lost.
     *
     * @param maxBytes how many bytes are read before {@code cut} is called; alert webhooks get {@link #MAX_ALERTS} more
     * @param large the shared budget for the bytes of alert webhooks beyond {@link #MAX_KEPT}. It is needed because
     *     bodies are buffered before their sender is authenticated
     * @param cut called for each chunk that exceeds the limit
     */
    public static RequestBody of(HttpServerRequest request, int maxBytes, ByteBudget large, Runnable cut) {
        if (!mayHaveBody(request)) {
            return NONE;
        }
        boolean keeps = HttpMethod.POST.equals(request.method()) || HttpMethod.DELETE.equals(request.method());
        boolean isAlertWebhook = keeps && request.uri().startsWith(ALERTS);
        RequestBody body = keeps ? new RequestBody(isAlertWebhook ? MAX_ALERTS : MAX_KEPT, large) : NONE;
        int[] left = {isAlertWebhook ? MAX_ALERTS + maxBytes : maxBytes};
        request.handler(part -> {
            left[0] -= part.length();
            if (left[0] < 0) {
                cut.run();
            } else if (keeps) {
                body.keep(part);
            }
        });
        if (keeps) {
            request.endHandler(end -> body.whole.tryComplete(body.kept));
        }
        if (isAlertWebhook) {
            request.response().endHandler(answered -> body.drop()).closeHandler(gone -> body.drop());
        }
        return body;
    }

    private static boolean mayHaveBody(HttpServerRequest request) {
        return request.version() == HttpVersion.HTTP_2
                || request.headers().contains(HttpHeaders.CONTENT_LENGTH)
                || request.headers().contains(HttpHeaders.TRANSFER_ENCODING);
    }

    private void keep(Buffer part) {
        if (isOver) {
            return;
        }
        int length = kept.length() + part.length();
        int more = Math.max(0, length - MAX_KEPT) - taken;
        if (length > maxKeptBytes) {
            refuse(HttpResponseStatus.REQUEST_ENTITY_TOO_LARGE, "the body is longer than " + maxKeptBytes + " bytes");
        } else if (more > 0 && !large.tryTake(more)) {
            refuse(HttpResponseStatus.SERVICE_UNAVAILABLE, "too many large messages at once: send it again later");
        } else {
            taken += more;
            kept.appendBuffer(part);
        }
    }

    private void refuse(HttpResponseStatus status, String why) {
        whole.tryFail(Rejected.general(status, why));
        drop();
    }

    /** Releases the buffered request body, and discards any further bytes of it that arrive. */
    private void drop() {
        isOver = true;
        kept = Buffer.buffer();
        large.giveBack(taken);
        taken = 0;
    }

    /**
     * Returns the complete body of a POST or DELETE. The future fails with {@link Rejected} if the body is too large.
     */
    public Future<Buffer> whole() {
        return this == NONE ? Future.succeededFuture(kept) : whole.future();
    }

    /**
     * Rejects a content type other than JSON. A page of another site can make a browser post forms and plain text, but
     * not {@code application/json}.
     */
    public static void demandJson(HttpServerRequest request) throws Rejected {
        String type = request.getHeader(HttpHeaders.CONTENT_TYPE);
        if (type != null
                && !HttpHeaderValues.APPLICATION_JSON.contentEquals(
                        type.split(";", 2)[0].strip().toLowerCase(Locale.ROOT))) {
            throw Rejected.general(
                    HttpResponseStatus.UNSUPPORTED_MEDIA_TYPE,
                    "the body of a command is JSON: Content-Type: application/json, not " + Rejected.quoted(type));
        }
    }

    /**
     * Parses a body as a JSON object. The result can use about twenty times as much memory as the body.
     *
     * @throws Rejected if the body is not a JSON object
     */
    public static Fields object(byte[] body) throws Rejected {
        try {
            return Fields.parse(body);
        } catch (JacksonException broken) {
            throw Rejected.badInput("the body is no JSON: " + broken.getOriginalMessage());
        } catch (IOException other) {
            throw Rejected.badInput("the body is " + other.getMessage());
        }
    }
}
