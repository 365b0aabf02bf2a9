/**
 * Runs the stores, each of which is a database cluster that freno monitors.
 * {@link dev.freno.server.stores.RunningStore} owns all state of one store: its servers and their roles, their
 * readings, and which hosts count in checks. The store's lock guards that state, including helpers such as
 * {@code ProbedServers}.
 *
 * <p>A reading passes through these packages: {@code probe} runs a query on a server, with the SQL of {@code mysql} or
 * {@code postgresql}. {@code topology} finds the server's primary, {@code lag} converts the two positions into seconds,
 * and {@code check} publishes the result for checks. {@code report} describes the store for operators.
 */
@NullMarked
package dev.freno.server.stores;

import org.jspecify.annotations.NullMarked;
