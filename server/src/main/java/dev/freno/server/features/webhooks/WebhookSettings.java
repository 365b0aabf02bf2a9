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
 * Who wants to be told what happens: a chat, a pager or a program of one's own.
 *
 * @param url where it is posted to. Those of chats are as good as a password
 */
record WebhookSettings(String name, Secret url, Map<String, Secret> headers, Set<String> topics, Duration after) {
    /** All that a webhook can be told of, as {@code /events} names it. */
    static final Set<String> TOPICS =
            Set.of("stores", "hosts", "host_sources", "rules", "configuration", "access", "group");

    private static final Set<String> AT_NIGHT = Set.of("stores", "group");
    private static final String URL = "URL";
    private static final Pattern HEADER = Pattern.compile("[A-Za-z0-9!#$%&'*+.^_`|~-]{1,100}");

    WebhookSettings {
        headers = Map.copyOf(headers);
        topics = Set.copyOf(topics);
    }

    /** All that there are. */
    record All(List<WebhookSettings> webhooks) implements FeatureSettings {
        All {
            webhooks = List.copyOf(webhooks);
        }
    }

    /** A text alone is an address. */
    static All readAll(Section root) {
        return new All(root.members("Webhooks", null, URL).entrySet().stream()
                .map(named -> read(named.getKey(), named.getValue()))
                .toList());
    }

    private static WebhookSettings read(String name, Section given) {
        Secret url = given.secret(URL);
        if (!isUrl(url.reveal())) { // which is not shown: it may be a secret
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
        List<String> topics = given.items("Topics", WebhookSettings::topic);
        Duration after = Duration.ofSeconds(given.integer("AfterSeconds"));
        return new WebhookSettings(name, url, headers, topics.isEmpty() ? AT_NIGHT : Set.copyOf(topics), after);
    }

    private static boolean isUrl(String text) {
        try {
            Urls.url(text);
            return true;
        } catch (IllegalArgumentException refused) {
            return false;
        }
    }

    private static String topic(String text) {
        String topic = text.toLowerCase(Locale.ROOT);
        if (!TOPICS.contains(topic)) {
            throw new IllegalArgumentException("'" + text + "' is none of " + String.join(", ", new TreeSet<>(TOPICS)));
        }
        return topic;
    }

    /** Where it is posted to. */
    URI address() {
        return URI.create(url.reveal());
    }
}
