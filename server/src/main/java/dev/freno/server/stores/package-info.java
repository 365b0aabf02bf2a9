/**
 * Runs the stores, each of which is a database cluster that freno monitors.
 * {@link dev.freno.server.stores.RunningStore} owns all state of one store: its servers and their roles, their
 * readings, and which hosts count in checks. The store's lock guards that state, including helpers such as
 * {@code ProbedServers}.
 *
 * <p>A reading passes through these packages: {@code probe} runs a query on a server, with the SQL of {@code mysql} or
 * {@code postgresql}. {@code topology} finds the server's primary, {@code lag} converts the two positions into seconds,
 * and {@code check} publishes the result for checks. {@code report} describes the store for operators.
 *
 * <p>A changed store replaces the running one as soon as its hosts have been probed. The wait for those probes is ten
 * seconds, or two seconds more than the lag threshold if that is longer, and at most five minutes.
 *
 * <h2>Reasons</h2>
 *
 * <p><b>Why is a changed store built again, next to the old one?</b> Nearly every key changes which queries are sent,
 * or to which hosts. The old store has to answer checks until the new store has probed its hosts, so both exist for a
 * moment in any case. Applying the few other keys to a running store would be a second mechanism for the same purpose.
 *
 * <p><b>Why does a changed store wait before it replaces the old one?</b> Until all its hosts have been probed, a host
 * that answers quickly could allow writes that a slower host would forbid. And to measure a lag of a minute, freno has
 * to watch the primary for a minute. Keys such as ports need a restart, because changing a port that clients are using
 * interrupts them like a restart anyway.
 */
@NullMarked
package dev.freno.server.stores;

import org.jspecify.annotations.NullMarked;
