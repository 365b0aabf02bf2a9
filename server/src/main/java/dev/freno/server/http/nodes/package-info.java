/**
 * HTTP requests between the nodes of a group. {@code LeaderForwarder} forwards checks and commands from a follower to
 * the leader. {@code PeerQueryClient} collects data that each node keeps locally, such as its recent apps.
 * {@code ForwardingProtocol} defines the headers and signatures for both.
 *
 * <p>For example, a follower that receives {@code GET /check/archive/mysql/main1} sends the request to the leader,
 * verifies that the expected leader responded, and returns that response with an {@code x-freno-leader} header.
 */
@NullMarked
package dev.freno.server.http.nodes;

import org.jspecify.annotations.NullMarked;
