/**
 * The commands that run and administer nodes: {@code serve}, {@code config}, {@code access}, {@code group}, {@code
 * health} and {@code schema}.
 *
 * <p>For example, {@code freno serve --config FILE} loads the file, starts the node in the foreground, and notifies
 * systemd that the node is ready. {@code freno config reload} later sends SIGHUP to that process, and prints whether
 * the node accepted the changed file.
 */
@NullMarked
package dev.freno.cli.node;

import org.jspecify.annotations.NullMarked;
