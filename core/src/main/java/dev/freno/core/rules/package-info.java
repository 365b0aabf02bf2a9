/**
 * The rules that operators and alerts set: throttled apps, exempt apps, pauses and skipped hosts.
 * {@link dev.freno.core.rules.Rules} is the whole replicated state as one immutable value, and only a
 * {@link dev.freno.core.rules.RuleCommand} changes it. Applying a command reads no clock, so every node and every
 * replay of the log arrives at the same rules. Expiry is evaluated during each check.
 *
 * <p>For example, an operator throttles {@code batch} with a ratio of 0.5 for 30 minutes at 12:00. The command contains
 * the expiry 12:30. Until then, half of the checks of {@code batch} and of {@code batch:archive} are refused.
 */
@NullMarked
package dev.freno.core.rules;

import org.jspecify.annotations.NullMarked;
