/**
 * Turns configuration files and flags into validated settings. {@link dev.freno.server.config.ConfigLoader} parses the
 * files with their line numbers, and merges them with the flags. {@link dev.freno.server.config.ConfigKeys} describes
 * each key, and each settings record reads its own keys.
 *
 * <p>For example, {@code Stores.MySQL.Port} is 3307, and the cluster {@code main} sets no port. Reading {@code Port}
 * from the cluster's {@link dev.freno.server.config.ConfigSection} then returns the inherited 3307. A value of 70000 would be
 * reported with its file, line and key path, and reading would continue with the default.
 *
 * <p>So one pass finds all errors, and any error makes the whole configuration invalid. The caller passes in the
 * environment variables, and this package reads no clock.
 *
 * <h2>Lenient input</h2>
 *
 * <p>A comma may follow the last entry of an object or a list, and a number may be in quotes.
 *
 * <p>A flag of {@code freno serve} whose value is 0, false or empty overrides no key.
 *
 * <p>A file may have both a {@code MySQL} and a {@code MariaDB} section, or both a {@code PostgreSQL} and a
 * {@code Postgres} section. A key next to {@code Clusters}, such as {@code User}, then applies only to the clusters of
 * its own section.
 *
 * <p>An unknown key causes a warning. Two kinds cause an error instead: one that looks like a misspelled or misplaced
 * key for throttling or security, such as {@code ThrottelThreshold}, and any unknown key at the top level of the
 * {@code AccessFile}. Passwords in the configuration are never printed.
 *
 * <p>A {@code MariaDB} or {@code Postgres} section with an error is ignored. A running node refuses a reload that would
 * lose a store in that way, or through a misspelled section.
 *
 * <h2>Reasons</h2>
 *
 * <p><b>Why does the package {@code config} not depend on the kinds of stores?</b> It passes their settings on as
 * opaque values, so that it needs none of the code that probes databases. {@code ServerSettings.of} casts those values
 * to their real type.
 *
 * <p><b>Why does a file with an ignored store still load?</b> An upgrade must not stop a node whose file has loaded
 * before. So {@code config check} fails, and the node only warns.
 *
 * <p><b>Why may configurations have comments?</b> The file that {@code freno config init} writes has to explain its
 * keys.
 */
@NullMarked
package dev.freno.server.config;

import org.jspecify.annotations.NullMarked;
