/**
 * Real databases on this machine: a MariaDB or PostgreSQL primary with those that follow it, for the demo, the integration
 * tests and the benchmarks, with switches that stall, delay, lock, break, freeze, kill and heal them.
 * What only the tests of the server need is in this package there.
 *
 * <p>{@link dev.freno.lab.LabCluster} is the way in, {@link dev.freno.lab.SharedLab} holds one for all tests of a JVM;
 * {@link dev.freno.lab.PostgresCluster} is the same for PostgreSQL, with a {@link dev.freno.lab.PostgresReader} of its changes.
 * {@link dev.freno.lab.MySqlServer} starts a MySQL that was installed separately: see CONTRIBUTING.md.
 * Every process started here dies with this JVM, however the JVM ends, and every file is removed. Nothing of freno
 * itself lives here.
 */
@NullMarked
package dev.freno.lab;

import org.jspecify.annotations.NullMarked;
