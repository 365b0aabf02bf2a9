/**
 * Runs the real code of a freno node against simulated database servers, in simulated time, and compares each answer to
 * a check with the true replication lag.
 *
 * <p>A {@link dev.freno.bench.simulation.SimulationRun} is one run, which is determined by its random seed. For example, db2
 * and db3 replicate from db1, and the threshold is 1 s:
 *
 * <pre>
 *  6.2 s  db2 applies nothing for 3000 ms     from 7.2 s on, a 200 is wrong
 *  8.0 s  db1 loses its machine
 * 10.5 s  db3 is promoted to replace db1
 * 11.0 s  db2 replicates from db3
 * 14.0 s  everything is repaired              from 19.0 s on, a refusal is wrong
 * </pre>
 *
 * <p>{@link dev.freno.bench.simulation.IncidentGenerator} chooses the events, the {@link dev.freno.bench.simulation.SimulatedCluster}
 * holds the servers, and the {@link dev.freno.bench.simulation.CheckResponseVerifier} judges the answers. The servers and incidents
 * never depend on what freno does, and have their own random generator. A seed therefore produces the same events after
 * freno's code has changed.
 *
 * <p>A {@link dev.freno.bench.simulation.ContainerRun} also runs the real host discovery, against servers that restart
 * with new addresses and ids.
 */
@NullMarked
package dev.freno.bench.simulation;

import org.jspecify.annotations.NullMarked;
