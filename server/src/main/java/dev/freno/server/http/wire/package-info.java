/**
 * Helpers for all HTTP handlers, independent of any route: connection limits, parsing of parameters and bodies, and
 * responses.
 *
 * <p>For example, {@code RequestTarget} extracts {@code 0.5} from {@code /throttle-app/archive/ratio/0.5}, and
 * {@code RequestParameters} converts it to a ratio. For the value {@code 2} the conversion throws a
 * {@code RequestRejectedException}, whose response has status 400.
 */
@NullMarked
package dev.freno.server.http.wire;

import org.jspecify.annotations.NullMarked;
