/**
 * The parts of a freno node that are not needed to answer checks. Each feature has its own subpackage with its
 * configuration keys, routes, metrics and tests, and is referenced only by one line in {@code Features}.
 *
 * <p>For example, {@code webhooks} declares the key {@code Webhooks} in its {@code FeatureFactory}, and receives events
 * in {@code NodeFeature.onEvent}. If that package and its line in {@code Features} are deleted, the rest of freno still
 * compiles and works.
 */
@NullMarked
package dev.freno.server.features;

import org.jspecify.annotations.NullMarked;
