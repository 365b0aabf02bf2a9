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
public record HttpMetricSettings(
        URI url, Secret token, @Nullable String value, int minSeries) {
    /**
     * The minimum interval between two fetches of an HTTP metric. Prometheus has new samples only every few seconds.
     */
    public static final Duration MIN_FETCH_INTERVAL = Duration.ofSeconds(2);

    /** Returns true if a metric has a {@code Prometheus} or {@code Json} section, and so is fetched over HTTP. */
    static boolean isHttpMetric(ConfigSection metric) {
        return !metric.subsection("Prometheus").keyNames().isEmpty()
                || !metric.subsection("Json").keyNames().isEmpty();
    }

    static HttpMetricSettings read(ConfigSection metric) {
        ConfigSection json = metric.subsection("Json");
        boolean isPrometheus = !metric.subsection("Prometheus").keyNames().isEmpty();
        ConfigSection section = isPrometheus ? metric.subsection("Prometheus") : json;
        if (isPrometheus && !json.keyNames().isEmpty()) {
            json.reportError("a metric can have Prometheus or Json, but not both");
        }
        URI url = section.readRequiredString("URL", "required", Urls.PLACEHOLDER, Urls::parseHttpUrl);
        Secret token = section.readSecret("Token");
        if (!token.isValidHeaderValue()) {
            section.reportError("Token", "has characters that are not allowed in an HTTP header");
        }
        if (!isPrometheus) {
            return new HttpMetricSettings(
                    url,
                    token,
                    section.readRequiredString("Value", "required", "", HttpMetricSettings::requireJsonPointer),
                    1);
        }
        URI query = buildPrometheusUrl(
                url, section.readRequiredString("Query", "required"), section.readDuration("MaxAgeSeconds"));
        return new HttpMetricSettings(query, token, null, section.readInt("MinSeries"));
    }

    private static URI buildPrometheusUrl(URI server, String query, Duration maxAge) {
        String base = server.toString().replaceFirst("/+$", "");
        return URI.create(base + "/api/v1/query?query=" + URLEncoder.encode(query, StandardCharsets.UTF_8)
                + "&lookback_delta=" + DurationText.formatSeconds(maxAge));
    }

    private static String requireJsonPointer(String text) {
        if (!text.startsWith("/")) {
            throw new IllegalArgumentException("'" + text + "' is not a JSON pointer, such as /queue/waiting");
        }
        return text;
    }

    /** Returns the host and port of the HTTP server that provides the metric. */
    public InstanceKey serverAddress() {
        String authority = url.getRawAuthority();
        return InstanceKey.parse(
                authority.substring(authority.lastIndexOf('@') + 1),
                "https".equalsIgnoreCase(url.getScheme()) ? 443 : 80);
    }

    /** Hides the user name and password that the URL may contain. */
    @Override
    public String toString() {
        return "Signal[" + Urls.redactCredentials(url.toString()) + ", value=" + value + "]";
    }
}
