package dev.freno.server.config;

import dev.freno.core.store.InstanceKey;
import java.net.URI;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The settings of a metric that freno fetches over HTTP from Prometheus or a JSON document, not from a database.
 *
 * @param value the JSON pointer to the number in the document; null for a Prometheus query
 * @param minSeries a result with fewer series counts as no data
 */
public record SignalSettings(
        URI url, Secret token, @Nullable String value, int minSeries) {
    /**
     * The minimum interval between two fetches of an HTTP metric. Prometheus has new samples only every few seconds.
     */
    public static final Duration PAUSE = Duration.ofSeconds(2);

    /** Returns true if a metric has a {@code Prometheus} or {@code Json} section, and so is fetched over HTTP. */
    static boolean isGiven(Section metric) {
        return !metric.section("Prometheus").names().isEmpty()
                || !metric.section("Json").names().isEmpty();
    }

    static SignalSettings read(Section metric) {
        Section json = metric.section("Json");
        boolean isPrometheus = !metric.section("Prometheus").names().isEmpty();
        Section given = isPrometheus ? metric.section("Prometheus") : json;
        if (isPrometheus && !json.names().isEmpty()) {
            json.problem("a metric is asked of Prometheus or of another program, not of both");
        }
        URI url = given.required("URL", "required", Urls.NOWHERE, Urls::url);
        Secret token = given.secret("Token");
        if (!token.isValidHeaderValue()) {
            given.problem("Token", "has characters that no header can have");
        }
        if (!isPrometheus) {
            return new SignalSettings(url, token, given.required("Value", "required", "", SignalSettings::pointer), 1);
        }
        URI query = query(url, given.required("Query", "required"), given.integer("MaxAgeSeconds"));
        return new SignalSettings(query, token, null, given.integer("MinSeries"));
    }

    private static URI query(URI server, String query, int maxAgeSeconds) {
        String base = server.toString().replaceFirst("/+$", "");
        return URI.create(base + "/api/v1/query?query=" + URLEncoder.encode(query, StandardCharsets.UTF_8)
                + "&lookback_delta=" + maxAgeSeconds);
    }

    private static String pointer(String text) {
        if (!text.startsWith("/")) {
            throw new IllegalArgumentException("'" + text + "' is not a JSON pointer, such as /queue/waiting");
        }
        return text;
    }

    /** Returns the host and port of the HTTP server that provides the metric. */
    public InstanceKey server() {
        String authority = url.getRawAuthority();
        return InstanceKey.parse(
                authority.substring(authority.lastIndexOf('@') + 1),
                "https".equalsIgnoreCase(url.getScheme()) ? 443 : 80);
    }

    /** Hides the user name and password that the URL may contain. */
    @Override
    public String toString() {
        return "Signal[" + Urls.withoutAccount(url.toString()) + ", value=" + value + "]";
    }
}
