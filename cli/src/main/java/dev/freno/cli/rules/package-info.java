/**
 * The commands that set, remove and list rules: throttles, exemptions and skipped hosts.
 *
 * <p>For example, {@code freno throttle archiver --for 30m} sends {@code POST
 * /throttle-app/archiver?ttlMinutes=30&ratio=1}, and prints the node's confirmation.
 */
@NullMarked
package dev.freno.cli.rules;

import org.jspecify.annotations.NullMarked;
