/**
 * The HTTP API: routes, status codes and bodies. This code converts the results of checks and commands into responses;
 * whether an app may write is decided elsewhere.
 *
 * <p>This package contains the server: {@link dev.freno.server.http.HttpApi} and its event loops, which share the port.
 * For example, an event loop passes {@code GET /check/archive/mysql/main1} to the package {@code check}, and
 * {@code POST /throttle-app/archive} to {@code routes}. On a follower, both use {@code nodes} to forward the request to
 * the leader. {@code wire} contains their common helpers for connections, parameters and responses.
 *
 * <h2>Reasons</h2>
 *
 * <p><b>Why so few event loops?</b> A single loop handles more requests each time that it wakes up, and so needs less
 * CPU than two. Nothing that blocks runs on them.
 *
 * <p><b>Why does a node at its connection limit close the connections that have been idle longest?</b> If the node
 * refused new connections, a load balancer would treat it as dead.
 */
@NullMarked
package dev.freno.server.http;

import org.jspecify.annotations.NullMarked;
