package dev.freno.server.http.wire;

import io.netty.handler.codec.http.HttpResponseStatus;

/** Thrown if a request is refused before it has had any effect. It carries the error response to send. */
public final class RequestRejectedException extends Exception {
    private static final int MAX_QUOTED = 60;

    private final transient HttpAnswer answer;

    private RequestRejectedException(HttpAnswer answer, String why) {
        super(why, null, false, false);
        this.answer = answer;
    }

    /** Creates a rejection with the standard JSON error body. */
    public static RequestRejectedException withStatus(HttpResponseStatus status, String message) {
        return new RequestRejectedException(HttpAnswer.withMessage(status.code(), message), message);
    }

    public static RequestRejectedException methodNotAllowed(HttpAnswer answer) {
        return new RequestRejectedException(answer, "method not allowed");
    }

    public static RequestRejectedException notFound() {
        return new RequestRejectedException(HttpAnswer.NOT_FOUND, "not found");
    }

    public static RequestRejectedException badRequest(String message) {
        return withStatus(HttpResponseStatus.BAD_REQUEST, message);
    }

    /** Quotes client-supplied text for an error message, and truncates it if it is long. */
    public static String quoteAndTruncate(String text) {
        return text.length() <= MAX_QUOTED ? "'" + text + "'" : "'" + text.substring(0, MAX_QUOTED) + "…'";
    }

    /** Returns the human-readable reason for the rejection. */
    public String reason() {
        return String.valueOf(getMessage());
    }

    public HttpAnswer errorResponse() {
        return answer;
    }
}
