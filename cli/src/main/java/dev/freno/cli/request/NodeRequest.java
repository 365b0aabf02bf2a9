package dev.freno.cli.request;

import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/** Builds the method, path and query of an HTTP request to a node. Not thread-safe. */
public final class NodeRequest {
    /** The HTTP method: GET, or POST or DELETE for requests that change a rule. */
    String method = "GET";

    private final StringBuilder text;
    private char separator = '?';

    /** Thrown if the name of an app, store or host cannot be a URL path segment. The message is meant for the user. */
    public static final class InvalidNameException extends IllegalArgumentException {
        private static final long serialVersionUID = 1;

        public InvalidNameException(String name) {
            super(
                    name.isEmpty()
                            ? "a name is empty: apps, stores and hosts need one"
                            : "'" + name + "' is no name of an app, store or host"
                                    + (name.indexOf('/') < 0 ? "" : ": it has a slash"));
        }
    }

    /**
     * Begins a request to {@code path}, with each name appended as a URL-encoded segment.
     *
     * @throws InvalidNameException if a name is empty, contains a slash, or is "." or ".."
     */
    public NodeRequest(String path, String... names) {
        text = new StringBuilder(path);
        for (String name : names) {
            if (name.isEmpty() || name.indexOf('/') >= 0 || name.equals(".") || name.equals("..")) {
                throw new InvalidNameException(name);
            }
            text.append('/').append(urlEncode(name));
        }
    }

    public NodeRequest withMethod(String other) {
        method = other;
        return this;
    }

    /** Adds a query parameter. A null value is omitted, so that the node uses its default. */
    public NodeRequest withParameter(String name, @Nullable Object value) {
        if (value != null) {
            text.append(separator).append(name).append('=').append(urlEncode(value.toString()));
            separator = '&';
        }
        return this;
    }

    private static String urlEncode(String text) {
        return URLEncoder.encode(text, StandardCharsets.UTF_8).replace("+", "%20");
    }

    @Override
    public String toString() {
        return text.toString();
    }
}
