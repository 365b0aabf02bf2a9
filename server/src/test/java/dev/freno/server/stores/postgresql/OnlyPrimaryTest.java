package dev.freno.server.stores.postgresql;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.store.InstanceKey;
import dev.freno.core.store.MetricSpec;
import dev.freno.server.Features;
import dev.freno.server.config.ConfigLoader;
import dev.freno.server.config.StoreConfig;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Which stores get the metric {@code standbys} without naming it. {@code ServeDatabaseIT} has real standbys. */
class OnlyPrimaryTest {
    private static StoreConfig store(String hosts, String keys) {
        String stores = "{\"PostgreSQL\": {\"Clusters\": {\"c\": {\"StaticHostsSettings\": {\"Hosts\": [" + hosts
                + "]}, " + keys + "}}}}";
        return ConfigLoader.parseStores(stores, Map.of(), Features.PLUGINS).getFirst();
    }

    /** A store that listed only its primary answered 200 while the standby was behind. */
    @ParameterizedTest
    @ValueSource(strings = {"", "\"Metrics\": {\"busy\": {}, \"archiver\": {\"Watch\": true}}"})
    void singleHostStoreGetsAStandbysMetricWithTheLagThreshold(String keys) {
        MetricSpec added = store("\"db1\"", "\"ThrottleThreshold\": 3, " + keys)
                .spec()
                .metrics()
                .getLast();
        assertThat(added.name()).isEqualTo("standbys");
        assertThat(added.threshold()).isEqualTo(3);
        assertThat(added.watchOnly()).isFalse();
    }

    @Test
    void implicitStandbysMetricQueriesOnlyTheListedHost() {
        PostgresMetricQuery added =
                ((PostgresSettings) store("\"db1\"", "").kind()).queries().getLast();
        assertThat(added.queryForServer(new InstanceKey("db1", 5432)))
                .isEqualTo(PostgresMetricQuery.BuiltInMetric.STANDBYS);
        assertThat(added.queryForServer(new InstanceKey("db2", 5432)))
                .isNotEqualTo(PostgresMetricQuery.BuiltInMetric.STANDBYS);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "\"MetricQuery\": \"select 1\"",
                "\"Metrics\": {\"lag\": {\"Watch\": true}}",
                "\"Metrics\": {\"slots\": {\"Watch\": true}, \"archiver\": {\"Watch\": true}}",
                "\"Metrics\": {\"mine\": {\"MetricQuery\": \"standbys\"}}"
            })
    void explicitlyChosenMetricsGetNoStandbysMetric(String keys) {
        assertThat(store("\"db1\"", keys).spec().metrics())
                .noneMatch(metric -> metric.name().equals("standbys"));
    }

    @Test
    void storeWithSeveralHostsGetsNoStandbysMetric() {
        assertThat(store("\"db1\", \"db2\"", "").spec().metrics())
                .noneMatch(metric -> metric.name().equals("standbys"));
    }
}
