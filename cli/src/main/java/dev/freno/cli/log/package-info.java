/**
 * Configures Logback for the {@code freno} command: the format of log lines, the levels for {@code --quiet} and {@code
 * --debug}, and the removal of control characters.
 *
 * <p>For example, if a database's error message contains a line break, the log still gets only one line, so that the
 * message cannot forge a second log entry.
 */
@NullMarked
package dev.freno.cli.log;

import org.jspecify.annotations.NullMarked;
