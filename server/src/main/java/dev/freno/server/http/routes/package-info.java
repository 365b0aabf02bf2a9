/**
 * Handles all HTTP requests except checks. {@code RouteTable} lists the routes, and features add their own.
 *
 * <p>For example, {@code ControlRoutes} parses {@code POST /throttle-app/archive/ttl/30} into a command,
 * {@code CommandRunner} submits the command to the group, and {@code CommandEffectDescriber} describes the result for the
 * response.
 */
@NullMarked
package dev.freno.server.http.routes;

import org.jspecify.annotations.NullMarked;
