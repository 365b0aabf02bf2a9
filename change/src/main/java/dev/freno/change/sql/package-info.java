/**
 * Sends statements to the database through {@code Sql}, and classifies their errors with {@code SqlFailure}. The two
 * exceptions with which freno refuses or stops a job are also here, because all other packages throw them.
 */
@NullMarked
package dev.freno.change.sql;

import org.jspecify.annotations.NullMarked;
