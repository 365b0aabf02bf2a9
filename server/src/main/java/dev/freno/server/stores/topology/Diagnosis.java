package dev.freno.server.stores.topology;

/**
 * The present situation of a store, for people. No check is decided by it.
 *
 * @param detail a part of a sentence that names the servers concerned
 */
public record Diagnosis(Situation situation, String detail) {}
