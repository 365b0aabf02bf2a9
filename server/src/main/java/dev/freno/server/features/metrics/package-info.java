/**
 * Exports the node's metrics for Prometheus and at {@code /debug/vars}.
 *
 * <p>Each metric is defined once in {@code MetricCatalog}. For example, the lag of the store {@code mysql/main1}
 * appears as {@code freno_store_value} with the label {@code store="mysql/main1"} in {@code /metrics}, and as
 * {@code aggregated.mysql.main1} in {@code /debug/vars}.
 *
 * <p>In {@code /debug/vars}, latencies are in nanoseconds, and a metric without a value has no key. The keys
 * {@code check.….error} count the checks that got a status other than 200. A request that is rejected before the
 * check, as for a wrong login, counts only in {@code http.answers.STATUS}.
 */
@NullMarked
package dev.freno.server.features.metrics;

import org.jspecify.annotations.NullMarked;
