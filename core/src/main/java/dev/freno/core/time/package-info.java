/**
 * Time as a value. The core module never reads a clock: callers pass a {@link dev.freno.core.time.Moment} with the
 * monotonic and the wall-clock time. A test can thus expire a 30-minute throttle by passing a moment that is 30 minutes
 * later.
 */
@NullMarked
package dev.freno.core.time;

import org.jspecify.annotations.NullMarked;
