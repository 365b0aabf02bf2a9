package dev.freno.client.change.plan;

import dev.freno.client.change.sql.ForeignKey;
import java.util.List;

/**
 * What each chunk of a move must verify, so that no row is deleted without a copy.
 *
 * <p>Immutable.
 *
 * @param cascades the foreign keys that would delete children of a moved row. No matching row had a child when the job
 *     was planned, but the application can add one at any time
 */
public record Move(List<ForeignKey> cascades) {}
