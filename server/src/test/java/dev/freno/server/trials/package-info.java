/**
 * Reproduces, with a real node and real servers, reported cases in which throttlers wrongly allowed writes or refused
 * them indefinitely.
 */
@NullMarked
package dev.freno.server.trials;

import org.jspecify.annotations.NullMarked;
