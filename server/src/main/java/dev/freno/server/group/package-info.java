/**
 * Leader election and replication of the rules (throttles, skipped hosts, exemptions) among freno nodes, and
 * authentication between those nodes. {@link dev.freno.server.group.Group} is the interface, and the only writer of the
 * rules. The subpackages {@code raft} and {@code mysql} implement it for several nodes.
 *
 * <p>For example, an operator throttles the app {@code archive}. The leader passes that command to
 * {@code Group.submitCommand}, which stores it durably and returns {@code Committed}. Every node then finds the
 * throttle in {@code Group.rules()}, so the throttle stays in force if the leader fails and another node is elected.
 */
@NullMarked
package dev.freno.server.group;

import org.jspecify.annotations.NullMarked;
