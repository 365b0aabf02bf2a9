package dev.freno.cli.migration;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.cli.CommandNode;
import dev.freno.cli.CommandNode.ExitCodeAndOutput;
import dev.freno.cli.FakeFreno;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class CompareCommandTest {
    private static final String STORES = "{\"mysql/main1\":\"0.030000\",\"mysql/main2\":\"0.250000\"}";

    private final FakeFreno original = FakeFreno.ofOriginalGoFreno();
    private final FakeFreno ours = FakeFreno.ofThisImplementation();

    @BeforeEach
    void agree() {
        for (FakeFreno node : new FakeFreno[] {original, ours}) {
            node.respondWith("/aggregated-metrics", STORES)
                    .respondToCheck("freno-compare", "mysql/main1", 200, 0.03, 1, "")
                    .respondToCheck("freno-compare", "mysql/main2", 429, 2.5, 1, "Threshold exceeded");
        }
    }

    @AfterEach
    void close() {
        original.close();
        ours.close();
    }

    private ExitCodeAndOutput compare(String... more) {
        String[] arguments = new String[7 + more.length];
        System.arraycopy(
                new String[] {"compare", "--server", ours.url(), "--with", original.url(), "--for", "0"},
                0,
                arguments,
                0,
                7);
        System.arraycopy(more, 0, arguments, 7, more.length);
        return CommandNode.runWithoutServer(arguments);
    }

    @Test
    void compareOfAgreeingNodesExitsWith0() {
        ExitCodeAndOutput outcome = compare();
        assertThat(outcome.err()).isEmpty();
        assertThat(outcome.out()).matches("2 checks for \\d+ s: the same answers\\.\n");
        assertThat(outcome.exitCode()).isZero();
    }

    @Test
    void compareMentionsThatNoStoreWasLagging() {
        assertThat(compare("--store", "main1", "--app", "freno-compare").out()).contains("No store was behind");
    }

    @Test
    void compareShowsBothThresholdsIfTheyDiffer() {
        ours.respondToCheck("freno-compare", "mysql/main1", 200, 0.03, 0.5, "");
        ExitCodeAndOutput outcome = compare();
        assertThat(outcome.exitCode()).isEqualTo(1);
        assertThat(outcome.out().lines())
                .anyMatch(line -> line.matches(
                        "mysql/main1 +any +200 {2}0.03 of 0.5 +200 {2}0.03 of 1 +[0-9.]+ s +the thresholds differ"));
    }

    @Test
    void compareReportsAStoreThatOneNodeLacks() {
        ours.respondWith("/aggregated-metrics", "{\"mysql/main1\":\"0.030000\",\"mysql/main3\":\"0.030000\"}")
                .respondToCheck("freno-compare", "mysql/main3", 200, 0.03, 1, "");
        assertThat(compare().out()).containsPattern("mysql/main3 .* there: No such metric");
    }

    /**
     * Regression: the additional metrics of a store, which every PostgreSQL store has, were checked as stores, and the
     * command exited with 2.
     */
    @Test
    void compareChecksAStoreWithSeveralMetricsOnlyOnce() {
        ours.respondWith(
                "/aggregated-metrics",
                "{\"mysql/main1\":\"0.030000\",\"mysql/main1/slots\":\"0\",\"mysql/main2\":\"0.250000\"}");
        assertThat(compare().out()).startsWith("2 checks for ").contains("the same answers");
    }

    @Test
    void compareSuggestsImportRulesIfOnlyOneNodeThrottlesAnApp() {
        original.respondWith("/recent-apps/60", """
                        {"freno/local":{"CheckedAtEpoch":1797715905,"MinutesSinceChecked":0},
                         "report/10.1.2.3":{"CheckedAtEpoch":1797715904,"MinutesSinceChecked":0}}""")
                .respondWith("/throttled-apps", "{\"report\":{\"ExpireAt\":\"0001-01-01T00:00:00Z\",\"Ratio\":1}}")
                .respondToCheck("report", "mysql/main1", 417, 0, 0, "App denied");
        ours.respondToCheck("report", "mysql/main1", 200, 0.03, 1, "");
        ExitCodeAndOutput outcome = compare();
        assertThat(outcome.exitCode()).isEqualTo(1);
        assertThat(outcome.out())
                .containsPattern("mysql/main1 +report +200 .* 417 .* throttled only there")
                .contains("1 rule differs: 'freno import-rules --from " + original.url() + " --dry-run'")
                .startsWith("3 checks");
    }

    @Test
    void compareWithAFollowerOfTheOriginalFrenoNamesItsLeader() {
        original.respondWith(
                "/consensus/status", "{\"IsLeader\":false,\"Leader\":\"10.1.0.2:10008\",\"State\":\"Follower\"}");
        ExitCodeAndOutput outcome = compare();
        assertThat(outcome.exitCode()).isEqualTo(2);
        assertThat(outcome.err()).contains("does not lead its group", "10.1.0.2:10008 leads it");
    }

    @Test
    void compareWithJsonFlagPrintsTheDifferencesAsJson() {
        ours.respondToCheck("freno-compare", "mysql/main2", 200, 0.5, 1, "");
        assertThat(compare("--json").out())
                .startsWith("{\"Same\":false,")
                .contains("\"Here\":{\"StatusCode\":200,\"Value\":0.5,\"Threshold\":1,\"Message\":\"\"}");
    }
}
