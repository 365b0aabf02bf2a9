package dev.freno.server.features.webhooks;

import dev.freno.server.config.FeatureSettings;
import dev.freno.server.config.Secret;
import dev.freno.server.config.Section;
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
record WebhookSettings(String name, Secret url, Map<String, Secret> headers, Set<String> topics, Duration after) {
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
    record AllWebhooks(List<WebhookSettings> webhooks) implements FeatureSettings {
        AllWebhooks {
            webhooks = List.copyOf(webhooks);
        }
    }

    /** Reads the {@code Webhooks} section, in which a plain string is short for an object with only a {@code URL}. */
    static AllWebhooks readAll(Section root) {
        return new AllWebhooks(root.members("Webhooks", null, URL).entrySet().stream()
                .map(named -> read(named.getKey(), named.getValue()))
                .toList());
    }

    private static WebhookSettings read(String name, Section given) {
        Secret url = given.secret(URL);
        if (!isUrl(url.reveal())) {
            // The error message omits the webhook's URL, because the URL may contain a secret token.
            given.problem(URL, url.reveal().isEmpty() ? "required" : "is not a URL of http or https");
        }
        Map<String, Secret> headers = new LinkedHashMap<>();
        Section more = given.section("Headers");
        for (String header : new TreeSet<>(more.names())) {
            Secret value = more.secret(header);
            if (!HEADER.matcher(header).matches() || !value.isValidHeaderValue()) {
                more.problem(header, "cannot be a header of HTTP");
            }
            headers.put(header, value);
        }
        Secret token = given.secret("Token");
        if (!token.isValidHeaderValue()) {
            given.problem("Token", "has characters that no header can have");
        }
        if (!token.reveal().isEmpty()) {
            headers.put("authorization", new Secret("Bearer " + token.reveal()));
        }
        List<String> topics = given.items("Topics", WebhookSettings::parseTopic);
        Duration after = Duration.ofSeconds(given.integer("AfterSeconds"));
        return new WebhookSettings(name, url, headers, topics.isEmpty() ? DEFAULT_TOPICS : Set.copyOf(topics), after);
    }

    private static boolean isUrl(String text) {
        try {
            Urls.url(text);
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
    URI address() {
        return URI.create(url.reveal());
    }
}
