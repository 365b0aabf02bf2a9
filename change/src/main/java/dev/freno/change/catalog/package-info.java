/**
 * Reads what is attached to a table: foreign keys, triggers, views and routines. Other packages ask {@code Catalog},
 * which has one implementation for each kind of database.
 */
@NullMarked
package dev.freno.change.catalog;

import org.jspecify.annotations.NullMarked;
