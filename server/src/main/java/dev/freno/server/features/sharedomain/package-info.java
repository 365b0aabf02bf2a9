/**
 * Lets several freno groups with the same {@code ShareDomain} setting share their measurements: a store that one
 * group's leader finds unhealthy refuses writes in all groups.
 *
 * <p>For example, two data centers each run a freno group that probes the local replicas of {@code main1}. When a
 * replica in the second data center lags, that leader's {@code /metrics-health} shows three seconds since {@code main1}
 * was last healthy. The first leader polls that route every second, and refuses checks of {@code main1} too.
 */
@NullMarked
package dev.freno.server.features.sharedomain;

import org.jspecify.annotations.NullMarked;
