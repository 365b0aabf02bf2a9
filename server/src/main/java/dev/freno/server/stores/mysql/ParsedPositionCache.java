package dev.freno.server.stores.mysql;

import dev.freno.core.position.ReplicationPosition;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/** Caches a server's last parsed position, because the GTID text can be long and often has not changed. */
final class ParsedPositionCache {
    private String text = "";
    private boolean isByFile;
    private @Nullable ReplicationPosition position;

    /**
     * Parses a position, or returns the cached one if the text has not changed.
     *
     * @param isByFile whether the server replicates by file and position
     * @param parser converts the text and {@code isByFile} into a position
     */
    ReplicationPosition parseCached(
            String latestText, boolean isByFile, BiFunction<String, Boolean, ReplicationPosition> parser) {
        ReplicationPosition cached = position;
        if (cached == null || !latestText.equals(text) || isByFile != this.isByFile) {
            ReplicationPosition latest = parser.apply(latestText, isByFile);
            cached = latest instanceof GtidSet set && cached instanceof GtidSet before
                    ? set.shareIntervalArraysWith(before)
                    : latest;
            position = cached;
            text = latestText;
            this.isByFile = isByFile;
        }
        return cached;
    }
}
