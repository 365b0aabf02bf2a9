/**
 * Helpers for all HTTP handlers, independent of any route: connection limits, parsing of parameters and bodies, and
 * responses.
 *
 * <p>For example, {@code TargetText} extracts {@code 0.5} from {@code /throttle-app/archive/ratio/0.5}, and
 * {@code Parameters} converts it to a ratio. For the value {@code 2} it throws {@code Rejected}, whose {@code Answer}
 * has status 400.
 */
@NullMarked
package dev.freno.server.http.wire;

import org.jspecify.annotations.NullMarked;
