package dev.freno.server.http.wire;

import io.netty.handler.codec.http.HttpResponseStatus;

/** Thrown if a request is refused before it has had any effect. It carries the error response to send. */
public final class Rejected extends Exception {
    private static final int MAX_QUOTED = 60;

    private final transient Answer answer;

    private Rejected(Answer answer, String why) {
        super(why, null, false, false);
        this.answer = answer;
    }

    /** Creates a rejection with the standard JSON error body. */
    public static Rejected general(HttpResponseStatus status, String message) {
        return new Rejected(Answer.general(status.code(), message), message);
    }

    public static Rejected methodNotAllowed(Answer answer) {
        return new Rejected(answer, "method not allowed");
    }

    public static Rejected notFound() {
        return new Rejected(Answer.NOT_FOUND, "not found");
    }

    public static Rejected badInput(String message) {
        return general(HttpResponseStatus.BAD_REQUEST, message);
    }

    /** Quotes client-supplied text for an error message, and truncates it if it is long. */
    public static String quoted(String text) {
        return text.length() <= MAX_QUOTED ? "'" + text + "'" : "'" + text.substring(0, MAX_QUOTED) + "…'";
    }

    /** Returns the human-readable reason for the rejection. */
    public String why() {
        return String.valueOf(getMessage());
    }

    public Answer answer() {
        return answer;
    }
}
