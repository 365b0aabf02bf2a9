package dev.freno.server.stores.topology;

import dev.freno.core.position.Position;
import org.jspecify.annotations.Nullable;

/**
 * The result of a position probe: what a server that may be a primary has written, and whether it accepts writes.
 *
 * @param position the executed GTID set, binlog coordinates or LSN; null if the server has no binary log
 * @param readOnly whether the server refuses writes at present
 * @param lackingNanos the position may lack transactions that were committed within this time before the probe
 */
public record LatestWrite(@Nullable Position position, boolean readOnly, long lackingNanos) {
    public LatestWrite(@Nullable Position position, boolean readOnly) {
        this(position, readOnly, 0);
    }
}
