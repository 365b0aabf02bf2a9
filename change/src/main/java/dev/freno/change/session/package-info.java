/**
 * Owns a job's database connection, and runs transactions on that connection.
 */
@NullMarked
package dev.freno.change.session;

import org.jspecify.annotations.NullMarked;
