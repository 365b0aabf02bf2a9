/**
 * Logs in to a database with the addresses, variables and files that {@code psql} and {@code mysql} use.
 *
 * <p>For example, {@code sudo -u postgres freno change --database shop …} on Debian:
 *
 * <ol>
 *   <li>{@link dev.freno.cli.login.DatabaseFlags} passes the text {@code shop} to {@link dev.freno.cli.login.LoginResolver}.
 *   <li>{@code PostgresDefaults} adds the user {@code postgres} and the socket {@code
 *       /var/run/postgresql/.s.PGSQL.5432}. {@code MySqlDefaults} finds no socket, so the server is PostgreSQL. The
 *       result is a {@link dev.freno.cli.login.DatabaseUrl}.
 *   <li>{@code DatabaseServerFinder} logs in once, and returns a {@link dev.freno.cli.login.Database} for the server that
 *       accepted the login.
 *   <li>For each connection, {@code CommandSessions} turns the address into a {@link dev.freno.server.net.ServerLogin}.
 *       The sessions of the job and the probes of the replicas are opened with that login, by the same code.
 * </ol>
 *
 * <p>Each option from any source passes through {@code SettingsCollector}, which refuses it unless {@code LoginOptions}
 * lists it.
 */
@NullMarked
package dev.freno.cli.login;

import org.jspecify.annotations.NullMarked;
