/**
 * Leader election and rule storage in a MySQL backend, compatible with the original freno's tables.
 * {@link dev.freno.server.group.mysql.MySqlGroup} is the entry point.
 *
 * <p>For example, the leader sets {@code service_election.last_seen_active = now()} every second. If the leader
 * crashes, another node sees the row unchanged for 5 s, writes its own {@code service_id} with an UPDATE that matches
 * the old values, reloads the rules, and becomes the leader.
 *
 * <p>The package uses blocking code on five threads. {@code LeaseElection} acquires and renews the lease.
 * {@code BackendRuleStore} reloads the rules and executes commands. {@code HeartbeatTable} writes and reads heartbeats.
 * Each of these three has its own connection ({@code BackendConnection}), so a locked table does not block the other
 * two. The fourth thread calls listeners and completes command results, and the fifth saves a copy of the rules on
 * disk. Shared state is published as immutable values.
 */
@NullMarked
package dev.freno.server.group.mysql;

import org.jspecify.annotations.NullMarked;
