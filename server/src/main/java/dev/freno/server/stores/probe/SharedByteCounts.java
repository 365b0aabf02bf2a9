package dev.freno.server.stores.probe;

import dev.freno.core.store.StoreKey;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * The latest count of each primary's written bytes, so that ten stores on one server send one query instead of ten. No
 * store depends on another one: a store that finds no new count here sends its own query. Thread-safe.
 */
public final class SharedByteCounts {
    /** Older counts are not shared: a store that begins to count would take all writes since then for one burst. */
    private static final long MAX_AGE_NANOS = Duration.ofMillis(100).toNanos();

    /** For how long the other stores wait for the query of one store. */
    private static final long CLAIM_NANOS = Duration.ofMillis(20).toNanos();

    /** Limits the remembered counts, because each restart of a server leaves an unused entry behind. */
    private static final int MAX_SERVERS = 10_000;

    private final Map<String, Count> counts = new ConcurrentHashMap<>();
    private final Map<String, Claim> claims = new ConcurrentHashMap<>();

    public record Count(long bytes, long askedNanos, long answeredNanos) {}

    private record Claim(StoreKey owner, long atNanos) {}

    /** Returns the server's latest count; null unless it is recent, and was sent after the given instant. */
    public @Nullable Count findCountAfter(String server, long afterNanos, long nowNanos) {
        Count latest = counts.get(server);
        return latest != null && latest.askedNanos > Math.max(afterNanos, nowNanos - MAX_AGE_NANOS) ? latest : null;
    }

    /** Returns whether the caller should send the next query, which is so unless another store has just begun to. */
    public boolean claimNextCount(String server, StoreKey owner, long nowNanos) {
        if (claims.size() + counts.size() > MAX_SERVERS) {
            claims.clear();
            counts.clear();
        }
        Claim claim = claims.computeIfAbsent(server, _ -> new Claim(owner, nowNanos));
        return claim.owner.equals(owner) || nowNanos - claim.atNanos >= CLAIM_NANOS;
    }

    public void publishCount(String server, Count count) {
        counts.put(server, count);
        claims.remove(server);
    }
}
