/**
 * Finds out what a job reads and writes. {@code Scopes} resolves the names in a statement, and {@code EffectsAnalyzer}
 * collects each {@code Read} and {@code Write} into the {@code JobEffects}.
 *
 * <p>For example, a delete from {@code orders} also writes to {@code items} if a foreign key cascades, and reads all
 * tables that the triggers of {@code items} read.
 */
@NullMarked
package dev.freno.change.plan.effects;

import org.jspecify.annotations.NullMarked;
