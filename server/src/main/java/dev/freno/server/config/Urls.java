package dev.freno.server.config;

import dev.freno.core.store.InstanceKey;
import java.net.URI;
import java.util.List;

/**
 * Parses URLs in the configuration. An invalid URL causes an {@link IllegalArgumentException} that hides the password.
 */
public final class Urls {
    /** The placeholder for a URL that was reported as missing or invalid. */
    static final URI PLACEHOLDER = URI.create("http://localhost");

    private static final int HTTP_PORT = 80;

    private Urls() {}

    public static URI parseHttpUrl(String text) {
        URI url;
        try {
            url = URI.create(text);
        } catch (IllegalArgumentException malformed) {
            throw invalidUrl(text, "URL");
        }
        boolean http = "http".equalsIgnoreCase(url.getScheme()) || "https".equalsIgnoreCase(url.getScheme());
        String authority = url.getRawAuthority();
        if (!http || authority == null || url.getRawFragment() != null) {
            throw invalidUrl(text, "URL of http or https");
        }
        try {
            InstanceKey.parse(authority.substring(authority.lastIndexOf('@') + 1), HTTP_PORT);
        } catch (IllegalArgumentException notAnInstance) {
            throw invalidUrl(text, "URL with a valid host");
        }
        return url;
    }

    /** Parses a URL, {@code host:port} or a bare host name, which gets the given default port. */
    static URI parseUrlOrHost(String text, int port) {
        if (text.contains("://")) {
            return parseHttpUrl(text);
        }
        try {
            return URI.create("http://" + InstanceKey.parse(text, port));
        } catch (IllegalArgumentException notAnInstance) {
            throw invalidUrl(text, "host, host:port or URL");
        }
    }

    /** Appends a suffix such as {@code /api} to a URL's path, unless the path already ends with the suffix. */
    static URI withPathSuffix(URI url, String end) {
        if (url.getRawQuery() != null) {
            throw invalidUrl(url.toString(), "URL without a query");
        }
        String path = url.getRawPath().replaceFirst("/+$", "");
        String base = url.getScheme() + "://" + url.getRawAuthority();
        return URI.create(base + (path.endsWith(end) ? path : path + end));
    }

    private static IllegalArgumentException invalidUrl(String text, String expected) {
        return new IllegalArgumentException("'" + redactCredentials(text) + "' is not a " + expected);
    }

    static List<String> redactAll(List<URI> urls) {
        return urls.stream().map(url -> redactCredentials(url.toString())).toList();
    }

    static String redactCredentials(String text) {
        return text.contains("//") ? text.replaceFirst("//.*@", "//***@") : text.replaceFirst("^.*@", "***@");
    }
}
