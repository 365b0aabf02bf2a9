/**
 * Formats the output of commands: tables, numbers, colours, and progress displays that are redrawn in place.
 *
 * <p>For example, {@code freno watch} passes a table of stores to {@link dev.freno.cli.terminal.Terminal#redraw} after
 * each update, which moves the cursor up and overwrites the previous table. If the output is a pipe or a file, no
 * escape sequences are written, and the command prints a plain line for each change instead.
 */
@NullMarked
package dev.freno.cli.terminal;

import org.jspecify.annotations.NullMarked;
