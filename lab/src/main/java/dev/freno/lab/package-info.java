/**
 * Runs real MariaDB, MySQL and PostgreSQL servers on this machine for the demo, integration tests and benchmarks, and
 * injects faults into them. Helpers that only the server's tests need are in the same package of the server's test
 * sources.
 *
 * <p>Start with {@link dev.freno.lab.MariaDbCluster}. For example,
 * {@code MariaDbCluster.start(TestClusterConfig.ofReplicas(2))} starts a MariaDB primary with two replicas,
 * {@code stopReplicaSqlThread(0)} runs {@code STOP SLAVE SQL_THREAD} on the first replica so that its lag grows, and
 * {@code repairReplica(0)} lets that replica catch up.
 *
 * <p>{@link dev.freno.lab.SharedTestCluster} holds one cluster for all tests of a JVM. {@link dev.freno.lab.PostgresCluster} is
 * the equivalent for PostgreSQL, and {@link dev.freno.lab.LogicalSlotConsumer} consumes its logical replication slots.
 * {@link dev.freno.lab.MySqlServer} starts a separately installed MySQL; see CONTRIBUTING.md. All processes are killed
 * and all files removed when this JVM ends, even by SIGKILL. The package contains no code of freno itself.
 */
@NullMarked
package dev.freno.lab;

import org.jspecify.annotations.NullMarked;
