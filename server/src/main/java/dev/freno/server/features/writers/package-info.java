/**
 * Finds out which database accounts write to a store, and which of them send no checks to freno.
 *
 * <p>For example, {@code main1} refuses writes because of lag, and the primary's counters show that the account
 * {@code etl} wrote 90 % of the recent data. If no app named {@code etl} has sent a check in the last ten minutes, the
 * store's report and an event name that account as the likely cause.
 */
@NullMarked
package dev.freno.server.features.writers;

import org.jspecify.annotations.NullMarked;
