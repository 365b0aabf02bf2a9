/**
 * Finds out which server replicates from which, and which one is the primary.
 */
@NullMarked
package dev.freno.server.stores.topology;

import org.jspecify.annotations.NullMarked;
