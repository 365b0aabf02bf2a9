/**
 * The {@code freno} command: parses the command line, prints the results, and chooses the exit code.
 * {@link dev.freno.cli.Freno} is the entry point, and has the list of subcommands.
 *
 * <p>For example, {@code freno check --app archiver --store main1} finds the node's address from {@code --server},
 * {@code FRENO_URL} or the local configuration, and sends {@code GET /check/archiver/mysql/main1}. It prints the answer
 * as a sentence, and exits with 0 for HTTP 200, with 1 if the app must wait, and with 3 if no node answers.
 */
@NullMarked
package dev.freno.cli;

import org.jspecify.annotations.NullMarked;
