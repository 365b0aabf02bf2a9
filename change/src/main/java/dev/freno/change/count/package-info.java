/** Counts or estimates the rows that a job has yet to change. The numbers only inform the user, and never decide what changes. */
@NullMarked
package dev.freno.change.count;

import org.jspecify.annotations.NullMarked;
