/**
 * Combines the readings of a store's hosts into one value per metric. A {@link dev.freno.core.reading.MetricReading} is the
 * result of probing one host. {@link dev.freno.core.reading.MetricAggregator} applies the ignore rules and the freshness
 * deadline, and returns an {@link dev.freno.core.reading.MetricAggregate}. The package reads no clock: times are passed as
 * arguments.
 *
 * <p>For example, three replicas lag by 0.2 s, 0.4 s and 9 s. The aggregate is 9 s, or 0.4 s if
 * {@code IgnoreHostsCount} is 1. If the first replica then times out, it uses up that allowance, and the aggregate is 9
 * s again.
 *
 * <h2>Reasons</h2>
 *
 * <p><b>Why is the load computed for each host?</b> The maximum over hosts jumps when another host becomes the worst,
 * and a jump looks like growth. The constants of {@code LagTrend} were chosen in simulations and compared with a real
 * replica.
 */
@NullMarked
package dev.freno.core.reading;

import org.jspecify.annotations.NullMarked;
