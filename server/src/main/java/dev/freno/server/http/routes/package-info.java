/**
 * Handles all HTTP requests except checks. {@code RouteTable} lists the routes, and features add their own.
 *
 * <p>For example, {@code ControlRoutes} parses {@code POST /throttle-app/archive/ttl/30} into a command,
 * {@code CommandRunner} submits the command to the group, and {@code CommandEffectDescriber} describes the result for the
 * response.
 *
 * <h2>Special cases of commands</h2>
 *
 * <p>If the fallback cluster answers a check of an unknown store, the rules for the requested name and the rules for
 * the fallback cluster both apply.
 *
 * <p>A command that names an unknown app, store or host is accepted, often with a {@code Warning}. The exception is
 * {@code /alert}: if no fallback cluster is configured, {@code /alert} refuses an unknown store with 400.
 *
 * <p>A client that adds hundreds of rules quickly can get 503. Changing and ending rules is always possible.
 */
@NullMarked
package dev.freno.server.http.routes;

import org.jspecify.annotations.NullMarked;
