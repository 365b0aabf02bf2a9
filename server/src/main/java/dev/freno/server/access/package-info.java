/**
 * Authenticates clients and determines their access level. The package {@code http} calls this package before it runs a
 * route or a check; this package does not depend on routes.
 *
 * <p>For example, a request has the header {@code Authorization: Bearer freno_…}.
 * {@link dev.freno.server.access.AccessControl} finds the token's SHA-256 hash among the configured tokens, and returns
 * a {@link dev.freno.server.access.Caller} with the level {@code ask}. That caller may send checks, but cannot throttle
 * an app.
 *
 * <h2>Details of refusals</h2>
 *
 * <p>Once users or tokens exist, a wrong login gets 401 even where no login is needed, except on the health checks, the
 * page's static files and the manual. A level that is too low, or a token of another app, gets 403.
 *
 * <p>Whatever {@code Hosts} lists, the {@code Host} header may have an IP address, {@code localhost}, the name that
 * {@code hostname} shows, or a name under which the group knows this node or its leader.
 *
 * <p>With {@code Audit.Required}, even an Alertmanager message that only extends a hold is logged.
 */
@NullMarked
package dev.freno.server.access;

import org.jspecify.annotations.NullMarked;
