/**
 * The commands for moving from another freno, such as the original one in Go: {@code compare} and {@code import-rules}.
 *
 * <p>For example, {@code freno compare --with http://old:8087} sends the same checks to the old and the new node for a
 * minute, and lists the checks whose answers differ. If an app is throttled only on the old node, {@code freno
 * import-rules --from http://old:8087} copies that throttle.
 */
@NullMarked
package dev.freno.cli.migration;

import org.jspecify.annotations.NullMarked;
