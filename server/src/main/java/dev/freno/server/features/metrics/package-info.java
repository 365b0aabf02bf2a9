/**
 * Exports the node's metrics for Prometheus and at {@code /debug/vars}.
 *
 * <p>Each metric is defined once in {@code MetricCatalog}. For example, the lag of the store {@code mysql/main1}
 * appears as {@code freno_store_value} with the label {@code store="mysql/main1"} in {@code /metrics}, and as
 * {@code aggregated.mysql.main1} in {@code /debug/vars}.
 */
@NullMarked
package dev.freno.server.features.metrics;

import org.jspecify.annotations.NullMarked;
