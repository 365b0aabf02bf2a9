/**
 * The SQL layer of {@code freno change}: tokenizes statements, reads the catalog, and builds conditions on keys. The
 * differences between PostgreSQL and MySQL or MariaDB are in {@code Dialect} and {@code Catalog}.
 *
 * <p>For a table with the key {@code (tenant, id)}, the chunk after {@code (1, 500)} up to {@code (1, 900)} has the
 * condition {@code tenant = 1 AND id > 500 AND id <= 900}. The database compares all keys, so its collations apply.
 */
@NullMarked
package dev.freno.change.sql;

import org.jspecify.annotations.NullMarked;
