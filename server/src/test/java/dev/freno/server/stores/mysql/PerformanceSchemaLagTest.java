package dev.freno.server.stores.mysql;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.reading.MetricReading;
import dev.freno.core.reading.MetricReading.Failure;
import dev.freno.core.reading.MetricReading.Value;
import dev.freno.core.reading.ProbeFailureKind;
import dev.freno.server.net.QueryResult;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class PerformanceSchemaLagTest {
    private static final long AT = 7;

    /** A channel that has applied its last transaction 100 s ago and waits for the next. */
    private static final class Channel {
        private final Map<String, @Nullable Object> cells = new LinkedHashMap<>();

        Channel() {
            var _ = with("channel", "")
                    .with("receiver", "ON")
                    .with("applier", "ON")
                    .with("error", "");
            var _ = with("queueing", 0).with("queueing_age", null);
            var _ = with("applying", 0).with("scheduling_age", null).with("applying_age", null);
            var _ = with("remaining_delay", null).with("desired_delay", 0L).with("fraction", 0);
            var _ = with("missing", 0);
            var _ = with("queued_age", 100_000_000L).with("applied_age", 100_000_000L);
        }

        Channel with(String column, @Nullable Object cell) {
            cells.put(column, cell);
            return this;
        }
    }

    private static MetricReading lag(Channel... channels) {
        List<@Nullable Object[]> rows = new ArrayList<>();
        for (Channel channel : channels) {
            rows.add(channel.cells.values().toArray());
        }
        List<String> columns = List.copyOf(new Channel().cells.keySet());
        return PerformanceSchemaLag.computeLag(new QueryResult(columns, rows, rows.size()), AT);
    }

    private static void assertLag(double seconds, Channel... channels) {
        assertThat(lag(channels)).isEqualTo(new Value(seconds, AT));
    }

    private static void assertFailure(ProbeFailureKind kind, String detail, Channel... channels) {
        assertThat(lag(channels)).isInstanceOfSatisfying(Failure.class, failure -> {
            assertThat(failure.kind()).isEqualTo(kind);
            assertThat(failure.detail()).contains(detail);
        });
    }

    @Test
    void lagIsZeroWhenEverythingIsApplied() {
        assertLag(0, new Channel());
    }

    @Test
    void lagIsTheAgeOfATransactionBeingQueuedScheduledOrApplied() {
        assertLag(0.25, new Channel().with("queueing", 1).with("queueing_age", 250_000L));
        assertLag(0.25, new Channel().with("applying", 1).with("scheduling_age", 250_000L));
        assertLag(0.25, new Channel().with("applying", 1).with("applying_age", 250_000L));
    }

    @Test
    void lagIsTheAgeOfTheOldestTransactionInFlight() {
        Channel busy = new Channel().with("queueing", 1).with("queueing_age", 1_000L);
        assertLag(4, busy.with("applying", 3).with("scheduling_age", 2_000_000L).with("applying_age", 4_000_000L));
        assertLag(5, busy.with("queueing_age", 5_000_000L));
    }

    @Test
    void transactionBeingAppliedDecidesInsteadOfTheLastAppliedOne() {
        assertLag(0.001, new Channel().with("missing", 2).with("applying", 1).with("applying_age", 1_000L));
    }

    @Test
    void singleQueuedTransactionGivesItsAgeAsTheLag() {
        assertLag(0.5, new Channel().with("missing", 1).with("queued_age", 500_000L));
    }

    @Test
    void idleApplierWithABacklogUsesTheAgeOfTheLastAppliedTransaction() {
        assertLag(8, new Channel().with("missing", 2).with("queued_age", 1L).with("applied_age", 8_000_000L));
    }

    @Test
    void delayedApplierHasLagAlthoughItIsIdle() {
        Channel waiting = new Channel().with("desired_delay", 3L).with("missing", 2);
        assertLag(2, waiting.with("remaining_delay", 2L));
        assertLag(2.75, waiting.with("fraction", 750_000));
        assertLag(4.75, waiting.with("remaining_delay", 0L));
        assertLag(3.5, waiting.with("applied_age", 3_500_000L));
        assertLag(4.75, waiting.with("applied_age", null));
    }

    @Test
    void unknownCommitTimeIsAFailure() {
        assertFailure(ProbeFailureKind.PARSE, "commit time is not known", new Channel().with("applying", 1));
        assertFailure(ProbeFailureKind.PARSE, "commit time is not known", new Channel().with("queueing", 1));
        assertFailure(
                ProbeFailureKind.PARSE,
                "commit time is not known",
                new Channel().with("missing", 2).with("applied_age", null));
    }

    @Test
    void sourceClockFarAheadIsAFailureInsteadOfZeroLag() {
        assertFailure(
                ProbeFailureKind.PARSE,
                "-2.0",
                new Channel().with("applying", 1).with("applying_age", -2_000_000L));
    }

    @Test
    void stoppedReceiverOrApplierIsBrokenReplication() {
        for (String state : List.of("OFF", "CONNECTING", "")) {
            assertFailure(
                    ProbeFailureKind.REPLICATION_BROKEN, "running: " + state, new Channel().with("receiver", state));
            assertFailure(
                    ProbeFailureKind.REPLICATION_BROKEN,
                    "applier running: " + state + ", last error: duplicate",
                    new Channel().with("applier", state).with("error", "duplicate"));
        }
        assertFailure(ProbeFailureKind.REPLICATION_BROKEN, "applier", new Channel().with("applier", null));
    }

    @Test
    void worstOfSeveralChannelsDecides() {
        Channel late = new Channel().with("applying", 1).with("applying_age", 2_000_000L);
        assertLag(2, new Channel(), late, new Channel());
        assertFailure(ProbeFailureKind.REPLICATION_BROKEN, "OFF", late, new Channel().with("receiver", "OFF"));
    }

    @Test
    void serverWithoutChannelsIsNotAReplica() {
        assertFailure(ProbeFailureKind.NOT_A_REPLICA, "no replication channel");
    }
}
