package dev.freno.change.plan;

import dev.freno.change.catalog.ForeignKey;
import java.util.List;

/**
 * The foreign keys that each chunk of a move must check, so that no child row is deleted without a copy.
 *
 * <p>Immutable.
 *
 * @param cascades the {@code ON DELETE CASCADE} keys that refer to the moved table. No examined row had a child when
 *     the job was planned, but the application can add one at any time
 */
public record ArchiveMoveForeignKeys(List<ForeignKey> cascades) {}
