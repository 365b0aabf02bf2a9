/**
 * Confirms in each chunk that the job's plan still holds. {@code SchemaGuard} notices a migration, after which
 * {@code PlannedJob} plans the job again. {@code TriggerConfirmation} notices a trigger that has done more than the
 * plan allows.
 */
@NullMarked
package dev.freno.change.guard;

import org.jspecify.annotations.NullMarked;
