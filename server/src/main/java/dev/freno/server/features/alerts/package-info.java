/**
 * Throttles apps while Alertmanager alerts fire.
 *
 * <p>For example, a firing notification posted to {@code /alert/archiver?store=main1&for=15m} throttles the app
 * {@code archiver} on the store {@code main1} for 15 minutes. Each repeated notification restarts the 15 minutes, and
 * the "resolved" notification removes the rule.
 *
 * <p><b>Why does each group of alerts have its own rule?</b> If an app had only one rule, the end of one alert would
 * release a job that another alert or an operator still holds. The name of each rule contains the group of alerts that
 * may end it, and the time at which they began to fire, so no node needs further state.
 */
@NullMarked
package dev.freno.server.features.alerts;

import org.jspecify.annotations.NullMarked;
