package dev.freno.server.features.journal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.freno.server.events.Event.EventKind;
import dev.freno.server.events.Event.EventTopic;
import dev.freno.server.events.EventEntry;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests merging the events of several nodes into one list. */
class SearchResultTest {
    private static EventEntry entry(String node, int second, EventKind kind, EventTopic topic, String host) {
        return new EventEntry(
                node + "-" + second,
                Instant.ofEpochSecond(second),
                kind,
                topic,
                "It happened.",
                node,
                "mysql/main1",
                host,
                null,
                null,
                null,
                null);
    }

    private static EventEntry fails(String node, int second) {
        return entry(node, second, EventKind.FAILING, EventTopic.HOSTS, "r1");
    }

    private static List<String> ids(EventSearchResult found) {
        return found.entries().stream().map(EventEntry::id).toList();
    }

    @Test
    void hostFailureSeenBySeveralNodesIsListedOnce() {
        EventSearchResult a = new EventSearchResult(List.of(fails("a", 40), fails("a", 11), fails("a", 5)), false);
        EventSearchResult b = new EventSearchResult(List.of(fails("b", 12), fails("b", 6)), false);
        EventSearchResult c = new EventSearchResult(List.of(fails("c", 90), fails("c", 4)), false);

        assertThat(ids(EventSearchResult.merge(List.of(a, b, c), 9))).containsExactly("c-90", "a-40", "a-11", "c-4");
    }

    @Test
    void eventsThatNodesReportAboutThemselvesAreNotMerged() {
        EventSearchResult a =
                new EventSearchResult(List.of(entry("a", 2, EventKind.GROUP, EventTopic.GROUP, "")), false);
        EventSearchResult b =
                new EventSearchResult(List.of(entry("b", 2, EventKind.GROUP, EventTopic.GROUP, "")), false);

        assertThat(EventSearchResult.merge(List.of(a, b), 9).entries()).hasSize(2);
    }

    /** Regression: after a data directory was copied to the other nodes, each older event was listed once per node. */
    @Test
    void eventFromACopiedDataDirectoryIsListedOnce() {
        EventEntry old = entry("a", 2, EventKind.GROUP, EventTopic.GROUP, "");
        EventSearchResult each = new EventSearchResult(List.of(old), false);

        assertThat(EventSearchResult.merge(List.of(each, each, each), 9).entries())
                .containsExactly(old);
    }

    /** Otherwise the list would have a gap where the result of one node was truncated. */
    @Test
    void mergedEventsEndWhereTheTruncatedResultOfOneNodeEnds() {
        EventSearchResult a = new EventSearchResult(List.of(fails("a", 900), fails("a", 800)), true);
        EventSearchResult b = new EventSearchResult(List.of(fails("b", 850), fails("b", 100)), false);
        EventSearchResult merged = EventSearchResult.merge(List.of(a, b), 9);

        assertThat(ids(merged)).containsExactly("a-900", "b-850", "a-800");
        assertThat(merged.hasMore()).isTrue();
        assertThat(ids(EventSearchResult.merge(List.of(b), 1))).containsExactly("b-850");
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    @Test
    void parserSkipsUnknownEventsAndRejectsMalformedResponses() throws IOException {
        String known = fails("a", 1).toJson();
        String newer = known.replace("FAILING", "SOMETHING_NEW");
        String withoutText = known.replace("Text", "Words");
        EventSearchResult found = EventSearchResult.parse(
                bytes("{\"Events\":[" + known + "," + newer + "," + withoutText + "],\"More\":true}"));

        assertThat(found).isEqualTo(new EventSearchResult(List.of(fails("a", 1)), true));
        for (String wrong :
                List.of("", "null", "{\"Events\":[null]}", "[]", "{\"Events\":[1]}", "{\"Events\":[{}", "<html>")) {
            assertThatThrownBy(() -> EventSearchResult.parse(bytes(wrong))).isInstanceOf(IOException.class);
        }
    }
}
