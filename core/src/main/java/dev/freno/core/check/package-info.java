/**
 * Decides whether a check is allowed. {@link dev.freno.core.check.Decision} is the only class that decides: a pure
 * function from a {@link dev.freno.core.check.CheckRequest}, the {@link dev.freno.core.check.CheckInputs} and a random
 * generator to a {@link dev.freno.core.check.CheckVerdict}. It fails closed: a check is refused unless the store is known to
 * be healthy.
 *
 * <p>For example, the app {@code archive} checks {@code mysql/main1}, whose threshold is 1 s. A lag of 0.3 s that was
 * measured 0.1 s ago gives {@code OK}, and a lag of 1.4 s gives {@code THRESHOLD_EXCEEDED}. If an operator has
 * throttled {@code archive} with a ratio of 1, the answer is {@code APP_DENIED} whatever the lag.
 */
@NullMarked
package dev.freno.core.check;

import org.jspecify.annotations.NullMarked;
