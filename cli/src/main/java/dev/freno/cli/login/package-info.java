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
 *   <li>The {@code Database} opens each session of the job through {@code MySqlSessions} or {@code PostgresSessions},
 *       and gives the same login to the node that watches the replicas.
 * </ol>
 */
@NullMarked
package dev.freno.cli.login;

import org.jspecify.annotations.NullMarked;
