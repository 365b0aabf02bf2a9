package dev.freno.change.run;

import dev.freno.change.checkpoint.Checkpoint;
import dev.freno.change.checkpoint.CheckpointStore;
import dev.freno.change.checkpoint.KeyListMetadata;
import dev.freno.change.chunk.find.KeyListChunker;
import dev.freno.change.session.JobConnectionFactory.TransactionPurpose;
import dev.freno.change.session.TransactionRunner;
import dev.freno.change.table.RowKey;
import java.sql.SQLException;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * The keys that a stopped job has recorded for later: its postponed rows, and the rest of its key list. A list can have
 * millions of keys, so only their 64-bit FNV-1a hashes are held.
 *
 * <p>Not thread-safe.
 */
final class PendingKeys {
    private static final long FNV_OFFSET_BASIS = 0xcbf29ce484222325L;
    private static final long FNV_PRIME = 0x100000001b3L;

    private final CheckpointStore store;
    private final Checkpoint checkpoint;
    private final LongStream.Builder hashes = LongStream.builder();
    private int nextPart;

    /** Null until the first lookup. */
    private long @Nullable [] sortedHashes;

    PendingKeys(CheckpointStore store, Checkpoint checkpoint) {
        this.store = store;
        this.checkpoint = checkpoint;
        this.nextPart = checkpoint.list() == null ? 0 : KeyListChunker.partOf(checkpoint.position());
        checkpoint.postponed().keys().forEach(key -> hashes.add(hash(key)));
    }

    /** Returns whether the whole key list has been read, which {@link #contains} requires. */
    boolean isComplete() {
        KeyListMetadata list = checkpoint.list();
        return list == null || nextPart >= list.parts();
    }

    void readNextPart(TransactionRunner transactions) throws SQLException {
        KeyListMetadata list = Objects.requireNonNull(checkpoint.list());
        List<RowKey> keys = transactions.runReadOnly(
                TransactionPurpose.CHANGE,
                connection -> nextPart == KeyListChunker.partOf(checkpoint.position())
                        ? KeyListChunker.readNextKeys(connection, store, list, checkpoint.position())
                        : RowKey.decodeOneKeyPerLine(store.readKeyListPart(connection, list.name(), nextPart)));
        keys.forEach(key -> hashes.add(hash(key)));
        nextPart++;
    }

    boolean contains(RowKey key) {
        if (sortedHashes == null) {
            sortedHashes = hashes.build().toArray();
            Arrays.sort(sortedHashes);
        }
        return Arrays.binarySearch(sortedHashes, hash(key)) >= 0;
    }

    private static long hash(RowKey key) {
        return key.encode().chars().asLongStream().reduce(FNV_OFFSET_BASIS, (hash, next) -> (hash ^ next) * FNV_PRIME);
    }
}
