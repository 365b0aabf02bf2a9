/**
 * Sends HTTP requests from a subcommand to a running node: finds the node's address, logs in, and turns the HTTP status
 * into an exit code.
 *
 * <p>For example, {@code freno check --app archiver --store main1} finds the node's address from {@code --server},
 * {@code FRENO_URL} or the local configuration, and sends {@code GET /check/archiver/mysql/main1}. The command exits
 * with 0 for HTTP 200, with 1 if the app must wait, and with 3 if no node answers.
 */
@NullMarked
package dev.freno.cli.request;

import org.jspecify.annotations.NullMarked;
