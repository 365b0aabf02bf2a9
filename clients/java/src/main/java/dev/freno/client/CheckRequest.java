package dev.freno.client;

import java.math.BigDecimal;
import java.net.URI;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;

/**
 * A check to send to freno, such as whether an app may write to a store. Equal requests can share a response.
 *
 * <p>Immutable.
 *
 * @param app the name of the app
 * @param store the store's type and name, such as {@code mysql/main1}, even if the caller gave only the name
 * @param pathAndQuery the URL path and query, relative to the server's address
 * @param worker the id of the worker that asks for a turn, or empty for a plain check
 */
record CheckRequest(String app, String store, String pathAndQuery, String worker) {
    CheckRequest(String app, String store, String pathAndQuery) {
        this(app, store, pathAndQuery, "");
    }

    CheckRequest forWorker(String id) {
        return new CheckRequest(app, store, pathAndQuery, id);
    }

    CheckRequest asSelfPaced() {
        return new CheckRequest(app, store, addParameter(pathAndQuery, "self-paced"), worker);
    }

    CheckRequest asPlainCheck() {
        return forWorker("");
    }

    /** Returns the request that ends a worker's turn early. */
    CheckRequest toEndTurnOf(String id) {
        return new CheckRequest(app, store, "/check/" + pathSegments(app, store) + "?worker=" + id + "&done");
    }

    /** Creates a {@code /check} request, which tests whether the app may write to the store. */
    static CheckRequest forWrite(String app, String store, boolean lowPriority) {
        String typedStore = withStoreType(store);
        return new CheckRequest(
                app, typedStore, "/check/" + pathSegments(app, typedStore) + (lowPriority ? "?p=low" : ""));
    }

    /** Creates a {@code /check-read} request, which tests whether the store's metric is at most the given threshold. */
    static CheckRequest forRead(String app, String store, double threshold) {
        if (!(threshold >= 0) || Double.isInfinite(threshold)) {
            throw new IllegalArgumentException("a threshold is a finite number of 0 or more: " + threshold);
        }
        String typedStore = withStoreType(store);
        return new CheckRequest(
                app, typedStore, "/check-read/" + pathSegments(app, typedStore) + "/" + formatThreshold(threshold));
    }

    private static String formatThreshold(double threshold) {
        return BigDecimal.valueOf(threshold).toPlainString();
    }

    private static String withStoreType(String store) {
        return store.isEmpty() || store.contains("/") ? store : "mysql/" + store;
    }

    private static String pathSegments(String app, String store) {
        int slash = store.indexOf('/');
        if (slash <= 0 || slash == store.length() - 1 || store.indexOf('/', slash + 1) >= 0) {
            throw new IllegalArgumentException(
                    "a store has a name such as main1 or postgresql/orders: '" + store + "'");
        }
        if (app.isBlank()) {
            throw new IllegalArgumentException("an app needs a name");
        }
        if (app.contains("/")) {
            throw new IllegalArgumentException("an app's name has no slash: '" + app + "'");
        }
        return urlEncode(app) + "/" + urlEncode(store.substring(0, slash)) + "/"
                + urlEncode(store.substring(slash + 1));
    }

    private static String urlEncode(String name) {
        return URLEncoder.encode(name, StandardCharsets.UTF_8)
                .replace("+", "%20")
                .replace("%3A", ":");
    }

    /** Returns the URL of this check on a server, which may hold the request for up to {@code wait} (long polling). */
    URI toUri(URI server, Duration wait) {
        return URI.create(server + pathAndQueryWithWait(wait));
    }

    String pathAndQueryWithWait(Duration wait) {
        String target = worker.isEmpty() ? pathAndQuery : addParameter(pathAndQuery, "worker=" + worker);
        return wait.isZero() ? target : addParameter(target, "wait=" + wait.toMillis() + "ms");
    }

    private static String addParameter(String target, String parameter) {
        return target + (target.indexOf('?') < 0 ? "?" : "&") + parameter;
    }
}
