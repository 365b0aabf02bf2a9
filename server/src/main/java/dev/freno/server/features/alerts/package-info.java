/**
 * Throttles apps while Alertmanager alerts fire.
 *
 * <p>For example, a firing notification posted to {@code /alert/archiver?store=main1&for=15m} throttles the app
 * {@code archiver} on the store {@code main1} for 15 minutes. Each repeated notification restarts the 15 minutes, and
 * the "resolved" notification removes the rule.
 */
@NullMarked
package dev.freno.server.features.alerts;

import org.jspecify.annotations.NullMarked;
