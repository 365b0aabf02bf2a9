package dev.freno.client.change.checkpoint;

import java.util.List;

/**
 * Evidence by which a resumed job recognises its table: a few rows that the job has changed.
 *
 * <p>Immutable.
 *
 * @param identity what the catalog reported of the table's storage when the job began; empty if that is not known
 */
public record TableSample(String identity, List<Row> rows) {
    public static final TableSample NONE = new TableSample("", List.of());

    /**
     * A row that the job has changed.
     *
     * @param key encoded
     * @param before a hash of the columns that the job assigns, before the change
     * @param after the same hash after the change
     */
    public record Row(String key, String before, String after) {}
}
