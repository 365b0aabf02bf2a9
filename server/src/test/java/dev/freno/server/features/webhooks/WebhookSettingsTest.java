package dev.freno.server.features.webhooks;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.server.config.ConfigFixture;
import dev.freno.server.config.ConfigLoader.ConfigResult;
import dev.freno.server.config.Secret;
import dev.freno.server.events.Event.EventTopic;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests loading the webhook settings from a configuration file. */
class WebhookSettingsTest {
    @TempDir
    private Path directory;

    private ConfigFixture fixture;

    @BeforeEach
    void prepare() {
        fixture = new ConfigFixture(directory);
    }

    private ConfigResult load(String webhooks) {
        return fixture.load("{\"RaftDataDir\": \"/d\", " + webhooks + "}");
    }

    private List<WebhookSettings> webhooks(String webhooks) {
        return ConfigFixture.requireValidConfig(load(webhooks))
                .featureSettings(WebhookSettings.WebhookList.class)
                .webhooks();
    }

    @Test
    void webhookExampleInTheDocsLoadsAsDescribed() throws IOException {
        String page = Files.readString(Path.of("..", "docs", "metrics.md"));
        String example = page.replaceFirst("(?s).*?```json\\n(.*?)```.*", "$1").replaceAll("\\$\\{\\w+}", "secret");

        assertThat(webhooks(example))
                .containsExactly(
                        new WebhookSettings(
                                "chat",
                                new Secret("https://hooks.slack.com/services/secret"),
                                Map.of(),
                                Set.of("stores", "group"),
                                Duration.ofMinutes(5)),
                        new WebhookSettings(
                                "pager",
                                new Secret("https://pager.example.com/freno"),
                                Map.of("authorization", new Secret("Bearer secret")),
                                Set.of("stores", "group"),
                                Duration.ofMinutes(15)));
    }

    @Test
    void invalidWebhookIsReportedWithoutRevealingItsSecrets() {
        List<String> problems = fixture.problemMessages(load("""
                "Webhooks": {
                  "a": "hooks.example.com/hunter2",
                  "b": {"URL": "https://x", "Token": "hunter2\\n"},
                  "c": {"URL": "https://x", "Headers": {"X-Key": "hunter2\\u00fc"}},
                  "d": {"URL": "https://x", "Topics": ["storms"]},
                  "e": {}
                }"""));
        assertThat(problems).hasSize(5).noneMatch(problem -> problem.contains("hunter2"));
        assertThat(String.join("\n", problems))
                .contains("is not a URL of http or https", "Token", "x-key", "'storms' is none of access,", "required");
    }

    @Test
    void webhookTopicsMatchTheEventTopics() {
        assertThat(WebhookSettings.TOPICS)
                .isEqualTo(Set.copyOf(Arrays.stream(EventTopic.values())
                        .map(topic -> topic.name().toLowerCase(Locale.ROOT))
                        .toList()));
    }
}
