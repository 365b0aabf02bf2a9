/**
 * Authenticates clients and determines their access level. The package {@code http} calls this package before it runs a
 * route or a check; this package does not depend on routes.
 *
 * <p>For example, a request has the header {@code Authorization: Bearer freno_…}.
 * {@link dev.freno.server.access.AccessControl} finds the token's SHA-256 hash among the configured tokens, and returns
 * a {@link dev.freno.server.access.Caller} with the level {@code ask}. That caller may send checks, but cannot throttle
 * an app.
 */
@NullMarked
package dev.freno.server.access;

import org.jspecify.annotations.NullMarked;
