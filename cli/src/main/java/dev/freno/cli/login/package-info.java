/** Logs in to a database with the addresses, variables and files that {@code psql} and {@code mysql} use. */
@NullMarked
package dev.freno.cli.login;

import org.jspecify.annotations.NullMarked;
