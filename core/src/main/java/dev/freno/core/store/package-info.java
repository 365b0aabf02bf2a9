/**
 * Immutable descriptions of stores, their metrics and their hosts. They are built from the configuration, and contain
 * no readings.
 *
 * <p>For example, the cluster {@code main1} has the {@link dev.freno.core.store.StoreKey} {@code mysql/main1}, and a
 * {@link dev.freno.core.store.MetricSpec} for its lag with a threshold of 1 s. Each replica has an
 * {@link dev.freno.core.store.InstanceKey} such as {@code db2:3306}.
 */
@NullMarked
package dev.freno.core.store;

import org.jspecify.annotations.NullMarked;
