package dev.freno.core.check;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.freno.core.check.CheckRequest.CheckOrigin;
import dev.freno.core.reading.MetricAggregate;
import dev.freno.core.store.HostIgnoreRules;
import dev.freno.core.store.MetricSpec;
import dev.freno.core.store.StoreKey;
import dev.freno.core.store.StoreSpec;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class CheckRequestTest {
    @ParameterizedTest
    @ValueSource(doubles = {-0.1, Double.NaN, Double.POSITIVE_INFINITY, Double.NEGATIVE_INFINITY})
    void negativeOrNonFiniteThresholdIsRejected(double threshold) {
        assertThatThrownBy(() -> new CheckRequest("a", "mysql", "s", threshold, false, false, CheckOrigin.CLIENT))
                .isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void requestWithAThresholdIsAReadCheck() {
        assertThat(CheckRequest.forWriteCheck("a", "mysql", "s").isRead()).isFalse();
        assertThat(new CheckRequest("a", "mysql", "s", 0.0, false, false, CheckOrigin.CLIENT).isRead())
                .isTrue();
    }

    @Test
    void storeStateRequiresOneAggregatePerMetric() {
        StoreSpec spec = new StoreSpec(
                new StoreKey("mysql", "s"),
                List.of(new MetricSpec("a", 1, 1), new MetricSpec("b", 1, 1)),
                HostIgnoreRules.NONE);
        assertThat(StoreState.withoutReadings(spec).aggregates())
                .containsExactly(MetricAggregate.NOT_COLLECTED, MetricAggregate.NOT_COLLECTED);
        assertThatThrownBy(() -> new StoreState(spec, List.of(MetricAggregate.NO_HOSTS)))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("mysql/s");
    }
}
