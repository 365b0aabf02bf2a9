/**
 * What all subcommands share: the base class with output streams and exit codes, the help flag, Unix signals, and the
 * loading of configuration files.
 *
 * <p>For example, {@code freno schema} extends {@link dev.freno.cli.command.FrenoCommand}, prints to {@code out()}, and
 * returns the exit code 0. If a subcommand throws an {@code IOException}, the base class prints "error: " and the
 * message to standard error, and returns 1.
 */
@NullMarked
package dev.freno.cli.command;

import org.jspecify.annotations.NullMarked;
