package dev.freno.server.stores.postgresql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.freno.core.reading.KnownProblem;
import dev.freno.core.reading.MetricReading;
import dev.freno.core.reading.MetricReading.Failure;
import dev.freno.core.reading.MetricReading.Value;
import dev.freno.core.store.MetricSpec;
import dev.freno.server.Features;
import dev.freno.server.config.ConfigLoader;
import dev.freno.server.net.QueryResult;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests the key {@code SubscriberSlots}, and the lag with a simulated clock. {@link SubscribersIT} has real servers. */
class SubscribersTest {
    private final SubscriberLagReader reader = new SubscriberLagReader();

    private static List<String> describeLagMetrics(String keys) {
        String stores =
                "{'PostgreSQL': {'Clusters': {'c': {'StaticHostsSettings': {'Hosts': ['db1']}, " + keys + "}}}}";
        return ConfigLoader.parseStores(stores.replace('\'', '"'), Map.of(), Features.PLUGINS)
                .getFirst()
                .spec()
                .metrics()
                .stream()
                .filter(MetricSpec::isStandbyLag)
                .map(metric -> metric.name() + " " + metric.threshold())
                .toList();
    }

    private static QueryResult row(@Nullable Object... cells) {
        List<@Nullable Object[]> rows = new ArrayList<>();
        rows.add(cells);
        return new QueryResult(List.of(), rows, 1);
    }

    private MetricReading probe(int second, long writtenLsn, QueryResult slots) {
        QueryResult position = row("1", "00000001", writtenLsn, "", "", writtenLsn, "1:1:", 0);
        return reader.computeLags(
                        position,
                        slots,
                        Set.of("reports"),
                        Duration.ofSeconds(second).toNanos())
                .values()
                .iterator()
                .next()
                .reading();
    }

    private double probeLag(int second, long writtenLsn, long decodedLsn, long appliedLsn) {
        return ((Value) probe(second, writtenLsn, row("reports", "f", "t", "f", appliedLsn, decodedLsn))).value();
    }

    @Test
    void subscribersHaveTheLagThresholdUnlessTheyGetTheirOwn() {
        String keys = "'ThrottleThreshold': 3, 'SubscriberSlots': ['reports']";
        assertThat(describeLagMetrics(keys)).containsExactly("standbys 3.0", "subscribers 3.0");
        assertThat(describeLagMetrics(keys + ", 'Metrics': {'subscribers': {'ThrottleThreshold': 9}}"))
                .containsExactly("subscribers 9.0", "standbys 3.0");
    }

    @Test
    void ownMetricNamedSubscribersWorksButCannotHideTheNamedSlots() {
        String own = "'Metrics': {'subscribers': {'MetricQuery': 'select 1', 'ThrottleThreshold': 9}}";
        assertThat(describeLagMetrics(own)).containsExactly("standbys 1.0");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> describeLagMetrics(own + ", 'SubscriberSlots': ['reports']"))
                .withMessageContaining("rename your own metric");
    }

    @Test
    void addressIsNoSlotName() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> describeLagMetrics("'SubscriberSlots': ['db2:5432']"))
                .withMessageContaining("pg_replication_slots");
    }

    @Test
    void incompleteLastRecordIsNoLagOnceAllDecodedWalIsApplied() {
        assertThat(probeLag(1, 1000, 1000, 1000)).isZero();
        assertThat(probeLag(3, 8192, 8000, 1000)).isEqualTo(2);
        assertThat(probeLag(4, 8192, 8000, 8000)).isZero();
    }

    @Test
    void walThatTheSenderHasNotDecodedIsLag() {
        assertThat(probeLag(1, 1000, 1000, 1000)).isZero();
        assertThat(probeLag(3, 2000, 1000, 1000)).isEqualTo(2);
        assertThat(probeLag(4, 8192, 1000, 1000)).isEqualTo(3);
    }

    @Test
    void lostSlotHoldsJobs() {
        Failure failure = (Failure) probe(1, 1000, row("reports", "t", "f", "t", 1000, 0));
        assertThat(failure.why().cause()).isEqualTo(KnownProblem.SUBSCRIBER_SLOT_LOST);
    }
}
