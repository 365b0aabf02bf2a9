/**
 * The HTTP API: routes, status codes and bodies. This code converts the results of checks and commands into responses;
 * whether an app may write is decided elsewhere.
 *
 * <p>This package contains the server: {@link dev.freno.server.http.HttpApi} and its event loops, which share the port.
 * For example, an event loop passes {@code GET /check/archive/mysql/main1} to the package {@code check}, and
 * {@code POST /throttle-app/archive} to {@code routes}. On a follower, both use {@code nodes} to forward the request to
 * the leader. {@code wire} contains their common helpers for connections, parameters and responses.
 */
@NullMarked
package dev.freno.server.http;

import org.jspecify.annotations.NullMarked;
