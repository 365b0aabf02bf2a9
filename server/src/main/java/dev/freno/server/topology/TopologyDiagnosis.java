package dev.freno.server.topology;

/**
 * A description of a store's replication topology for operators, such as "clean promotion". It never affects checks.
 *
 * @param detail a clause that names the servers concerned, such as "db2 has replaced db1"
 */
public record TopologyDiagnosis(ReplicationSituation situation, String detail) {}
