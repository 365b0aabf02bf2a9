/**
 * Addresses the rows of a table by its keys and indexes. Start with {@code TableKey}. {@code Dialect} has the SQL that
 * differs between PostgreSQL and MySQL or MariaDB.
 *
 * <p>For a table with the key {@code (tenant, id)}, the chunk after {@code (1, 500)} up to {@code (1, 900)} has the
 * condition {@code tenant = 1 AND id > 500 AND id <= 900}. The database compares all keys, so its collations apply.
 */
@NullMarked
package dev.freno.change.table;

import org.jspecify.annotations.NullMarked;
