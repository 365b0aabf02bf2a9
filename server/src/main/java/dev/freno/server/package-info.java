/**
 * The freno server, and the only package that wires its components together. For example,
 * {@link dev.freno.server.FrenoServer#start} opens the group, creates the stores, the HTTP API and the features, starts
 * the probes, and finally binds the HTTP port. Closing the server stops the components in reverse order.
 */
@NullMarked
package dev.freno.server;

import org.jspecify.annotations.NullMarked;
