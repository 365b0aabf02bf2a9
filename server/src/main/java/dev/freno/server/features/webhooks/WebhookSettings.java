package dev.freno.server.features.webhooks;

import dev.freno.server.config.ConfigSection;
import dev.freno.server.config.FeatureSettings;
import dev.freno.server.config.Secret;
import dev.freno.server.config.Urls;
import java.net.URI;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;

/**
 * The configuration of one webhook, which notifies a chat, a pager or a custom program.
 *
 * @param url the address to post to; kept secret, because a chat's webhook URL works as a password
 */
record WebhookSettings(
        String name, Secret url, Map<String, Secret> headers, Set<String> topics, Duration minFailureDuration) {
    /** The topics that a webhook can subscribe to, named as in {@code /events}. */
    static final Set<String> TOPICS =
            Set.of("stores", "hosts", "host_sources", "rules", "configuration", "access", "group");

    private static final Set<String> DEFAULT_TOPICS = Set.of("stores", "group");
    private static final String URL = "URL";
    private static final Pattern HEADER = Pattern.compile("[A-Za-z0-9!#$%&'*+.^_`|~-]{1,100}");

    WebhookSettings {
        headers = Map.copyOf(headers);
        topics = Set.copyOf(topics);
    }

    /** The settings of all configured webhooks. */
    record WebhookList(List<WebhookSettings> webhooks) implements FeatureSettings {
        WebhookList {
            webhooks = List.copyOf(webhooks);
        }
    }

    /** Reads the {@code Webhooks} section, in which a plain string is short for an object with only a {@code URL}. */
    static WebhookList readAll(ConfigSection root) {
        return new WebhookList(root.namedSubsections("Webhooks", null, URL).entrySet().stream()
                .map(named -> read(named.getKey(), named.getValue()))
                .toList());
    }

    private static WebhookSettings read(String name, ConfigSection section) {
        Secret url = section.readSecret(URL);
        if (!isUrl(url.reveal())) {
            // The error message omits the webhook's URL, because the URL may contain a secret token.
            section.reportError(URL, url.reveal().isEmpty() ? "required" : "is not a URL of http or https");
        }
        Map<String, Secret> headers = new LinkedHashMap<>();
        ConfigSection headerSection = section.subsection("Headers");
        for (String header : new TreeSet<>(headerSection.keyNames())) {
            Secret value = headerSection.readSecret(header);
            if (!HEADER.matcher(header).matches() || !value.isValidHeaderValue()) {
                headerSection.reportError(header, "cannot be a header of HTTP");
            }
            headers.put(header, value);
        }
        Secret token = section.readSecret("Token");
        if (!token.isValidHeaderValue()) {
            section.reportError("Token", "has characters that are not allowed in an HTTP header");
        }
        if (!token.reveal().isEmpty()) {
            headers.put("authorization", new Secret("Bearer " + token.reveal()));
        }
        List<String> topics = section.readList("Topics", WebhookSettings::parseTopic);
        Duration minFailureDuration = section.readDuration("AfterSeconds");
        return new WebhookSettings(
                name, url, headers, topics.isEmpty() ? DEFAULT_TOPICS : Set.copyOf(topics), minFailureDuration);
    }

    private static boolean isUrl(String text) {
        try {
            Urls.parseHttpUrl(text);
            return true;
        } catch (IllegalArgumentException refused) {
            return false;
        }
    }

    private static String parseTopic(String text) {
        String topic = text.toLowerCase(Locale.ROOT);
        if (!TOPICS.contains(topic)) {
            throw new IllegalArgumentException("'" + text + "' is none of " + String.join(", ", new TreeSet<>(TOPICS)));
        }
        return topic;
    }

    /** Returns the webhook's URL in clear text, for posting messages. */
    URI unmaskedUrl() {
        return URI.create(url.reveal());
    }
}
