package dev.freno.server.features.history;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.check.Reason;
import dev.freno.core.time.Moment;
import dev.freno.core.time.Moments;
import dev.freno.server.net.Worker;
import java.nio.file.Path;
import java.time.Duration;
import java.time.ZoneId;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class HistoryTest {
    @TempDir
    Path directory;

    /** What the history is for: one call says who was held between 07:00 and 07:25, why, and for which host. */
    @Test
    void story_acrossAChangeOfLeader_saysWhoWasHeldAndByWhichHost() {
        try (PastNode first = new PastNode(directory.resolve("a"), "06:50:00");
                PastNode second = new PastNode(directory.resolve("b"), "06:50:00")) {
            troubles(first, second);

            HistoryMerger.MergedHistory merged = HistoryMerger.of(
                    List.of(first.told("a", "07:00:00", "07:25:00"), second.told("b", "07:00:00", "07:25:00")),
                    Map.of(),
                    PastNode.millis("07:25:00"));

            assertAnswer(merged);
            assertThat(merged.missing()).isEmpty();
        }
    }

    /** The same an hour and a half later, when it is known by ten seconds only, from the files of two processes that were killed. */
    @Test
    void story_afterARestart_isThereAgain() {
        PastNode first = new PastNode(directory.resolve("a"), "06:50:00");
        PastNode second = new PastNode(directory.resolve("b"), "06:50:00");
        troubles(first, second);
        first.kill();
        second.kill();

        try (PastNode firstAgain = new PastNode(directory.resolve("a"), "08:20:00");
                PastNode secondAgain = new PastNode(directory.resolve("b"), "08:20:00")) {
            firstAgain.run("08:30:10", () -> {});
            secondAgain.run("08:30:10", () -> {});

            assertThat(firstAgain.stored()).noneMatch(file -> file.startsWith("seconds-1767337")); // those before 08:00
            assertAnswer(HistoryMerger.of(
                    List.of(
                            firstAgain.told("a", "07:00:00", "07:25:00"),
                            secondAgain.told("b", "07:00:00", "07:25:00")),
                    Map.of(),
                    PastNode.millis("07:25:00")));
            assertThat(firstAgain
                            .told("a", "07:00:00", "08:30:00")
                            .segment()
                            .runningRanges()
                            .all())
                    .containsExactly(
                            new TimeRanges.TimeRange(PastNode.millis("07:00:00"), PastNode.millis("07:30:00")),
                            new TimeRanges.TimeRange(PastNode.millis("08:20:00"), PastNode.millis("08:30:00")));
        }
    }

    /** All of it was deleted. */
    @Test
    void history_whenTheClockIsDaysAheadForAMinute_isKept() {
        try (PastNode node = new PastNode(directory, "06:00:00")) {
            node.run("06:30:00", () -> {});
            List<String> before = node.stored();
            node.ahead = Duration.ofDays(9);
            node.run("06:31:30", () -> {});
            assertThat(before).isNotEmpty();
            assertThat(node.stored()).containsAll(before);
        }
    }

    /** With a MySQL backend, the history of the first run was lost, because the directory above it was created a moment later. */
    @Test
    void history_whoseDirectoryIsMissing_createsIt() {
        Path missing = directory.resolve("state").resolve("history");
        Moments moments = () -> new Moment(0, 0);
        Worker writer = new Worker("freno-past", moments);
        History.SampleSources nothing = new History.SampleSources(Map::of, checks -> {}, () -> true);

        History.start(writer, nothing, moments, missing, Duration.ofHours(1)).close();

        assertThat(writer.close(Duration.ofSeconds(60))).isTrue();
        assertThat(missing).isNotEmptyDirectory();
    }

    private static void assertAnswer(HistoryMerger.MergedHistory merged) {
        StoreSeries store = merged.segment().of("mysql/main1");
        TimeSteps steps = merged.segment().steps();
        ThrottledTimeTally tally = new ThrottledTimeTally(steps.fromMillis(), PastNode.millis("07:25:00"), null);
        tally.add(steps, store);
        assertThat(tally.throttledApps())
                .containsExactly(
                        new ThrottledApp(
                                "report",
                                25 * 60,
                                0,
                                Map.of(Reason.APP_DENIED, 25L * 60),
                                List.of(),
                                25 * 60_000,
                                25 * 60_000,
                                25 * 60_000),
                        new ThrottledApp(
                                "archiver",
                                5 * 17 * 60,
                                5 * 8 * 60,
                                Map.of(Reason.THRESHOLD_EXCEEDED, 5L * 17 * 60),
                                List.of(PastNode.R3),
                                17 * 60_000,
                                17 * 60_000,
                                0));
        assertThat(HistorySummary.of(
                        "main1", steps, store, tally, PastNode.millis("07:25:00"), ZoneId.of("UTC"), metric -> null))
                .isEqualTo("main1 refused writes for 17 min between 07:03 and 07:20 UTC. The worst was main1-r3:3306 at"
                        + " 07:11: 7.6, the threshold is 1. Held: report for 25 min and"
                        + " archiver for 17 min.");
    }

    /** From 07:03 to 07:20 a replica is behind. The first node leads until 07:12, then the second one does. */
    private static void troubles(PastNode first, PastNode second) {
        first.leads = true;
        run("07:03:00", first, second);
        first.lag = 3.5;
        second.lag = 99.0; // who follows asks seldom, and does not know better
        run("07:11:00", first, second);
        first.lag = 7.6;
        run("07:11:10", first, second);
        first.lag = 4.0;
        run("07:12:00", first, second);
        first.leads = false;
        second.leads = true;
        second.lag = 4.0;
        first.lag = 0.1;
        run("07:20:00", first, second);
        second.lag = 0.3;
        run("07:30:00", first, second);
    }

    private static void run(String until, PastNode first, PastNode second) {
        PastNode leader = first.leads ? first : second;
        leader.run(until, () -> {
            leader.ask("archiver", 5);
            leader.deny("report", 1);
        });
        (first.leads ? second : first).run(until, () -> {});
    }
}
