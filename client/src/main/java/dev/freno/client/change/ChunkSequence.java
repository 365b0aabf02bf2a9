package dev.freno.client.change;

import dev.freno.client.change.checkpoint.Checkpoint;
import dev.freno.client.change.checkpoint.Checkpoint.State;
import dev.freno.client.change.checkpoint.CheckpointStore;
import dev.freno.client.change.checkpoint.KeyList;
import dev.freno.client.change.checkpoint.Position;
import dev.freno.client.change.checkpoint.TableSample;
import dev.freno.client.change.chunk.ChunkSize;
import dev.freno.client.change.chunk.ChunkWriter;
import dev.freno.client.change.chunk.Chunker;
import dev.freno.client.change.chunk.KeyListChunker;
import dev.freno.client.change.chunk.KeySearch;
import dev.freno.client.change.chunk.ReloadDetector;
import dev.freno.client.change.chunk.Strategy;
import dev.freno.client.change.plan.ChangePlan;
import dev.freno.client.change.sql.ChunkRows;
import dev.freno.client.change.sql.Key;
import dev.freno.client.change.sql.Sessions.Purpose;
import dev.freno.client.change.sql.Sql;
import dev.freno.client.change.sql.TableCount;
import dev.freno.client.change.sql.Transactions;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;

/**
 * Executes the chunks of a running job, one after another. Holds the job's current checkpoint, and saves the checkpoint
 * in the transaction of each chunk.
 *
 * <p>Not thread-safe.
 */
final class ChunkSequence {
    private static final int ROUND_TRIPS = 3;

    private final Transactions transactions;
    private final CheckpointStore store;
    private final Chunker chunker;
    private final ChunkWriter writer;
    private final @Nullable ReloadDetector detector;
    private final ChunkSize size;

    /** The network round-trip time of a chunk's statements, which does not depend on the size of the chunk. */
    private final long networkNanos;

    /** The parts of the job's key list, held in memory until all parts are written to the checkpoint store. */
    private List<String> listParts;

    private Checkpoint checkpoint;

    private ChunkSequence(
            Transactions transactions,
            CheckpointStore store,
            Chunker chunker,
            ChunkWriter writer,
            @Nullable ReloadDetector detector,
            ChunkSize size,
            long networkNanos,
            List<String> listParts,
            Checkpoint checkpoint) {
        this.transactions = transactions;
        this.store = store;
        this.chunker = chunker;
        this.writer = writer;
        this.detector = store.isDurable() ? detector : null;
        this.size = size;
        this.networkNanos = networkNanos;
        this.listParts = listParts;
        this.checkpoint = checkpoint;
    }

    /**
     * Finds the start position of this run, and saves a checkpoint before any row is changed. If two runs of a job
     * start at the same time, one run fails to save its checkpoint, and then resumes the job of the other run.
     *
     * @param earlier the checkpoint to resume; null for a new job
     */
    static ChunkSequence start(
            Transactions transactions,
            ChangePlan plan,
            JobStorage storage,
            @Nullable ReloadDetector detector,
            ChunkSize size,
            @Nullable Checkpoint earlier)
            throws SQLException {
        Strategy strategy = new Strategy(transactions, plan);
        CheckpointStore store = storage.store();
        String run = earlier == null
                ? Long.toString(ThreadLocalRandom.current().nextLong(Long.MAX_VALUE), Character.MAX_RADIX)
                : earlier.run();
        KeyList list = earlier == null ? null : earlier.list();
        List<String> parts = List.of();
        long listedRows = earlier == null ? 0 : earlier.position().about();
        if (earlier == null && strategy.needsKeyList()) {
            KeySearch search = KeySearch.run(transactions, plan, Objects.requireNonNull(plan.matching()));
            parts = search.parts();
            listedRows = search.rows();
            list = new KeyList("freno list " + run, parts.size(), 0, 0, search.checksum());
        }
        Chunker chunker = list == null
                ? strategy.chunker(size.pageRows())
                : new KeyListChunker(transactions, store, list, listedRows);
        ChunkWriter writer = strategy.writer(list != null, storage.refusalIfStillMatching());
        long networkNanos = plan.statements().size() * transactions.read(Purpose.CHANGE, ChunkSequence::roundTrip);
        if (earlier != null && earlier.position().finished()) {
            return new ChunkSequence(transactions, store, chunker, writer, null, size, networkNanos, parts, earlier);
        }
        Position position = earlier == null ? chunker.begin() : chunker.resume(earlier.position());
        TableSample sample = earlier == null ? TableSample.NONE : earlier.sample();
        if (detector != null && earlier == null) {
            sample = transactions.read(Purpose.CHANGE, detector::begin);
        }
        Checkpoint first = new Checkpoint(
                        State.RUNNING,
                        run,
                        ResumeCheck.keyColumns(plan),
                        position,
                        list,
                        sample,
                        plan.canStartOver(),
                        0)
                .with(position, list, sample);
        ChunkSequence sequence =
                new ChunkSequence(transactions, store, chunker, writer, detector, size, networkNanos, parts, first);
        if (first.state() == State.LISTING) {
            sequence.writeListPart();
        } else {
            transactions.write(false, connection -> sequence.save(connection, first));
        }
        return sequence;
    }

    private static long roundTrip(Connection connection) throws SQLException {
        long least = Long.MAX_VALUE;
        for (int i = 0; i < ROUND_TRIPS; i++) {
            long began = System.nanoTime();
            Sql.text(connection, "SELECT 1");
            least = Math.min(least, System.nanoTime() - began);
        }
        return least;
    }

    Checkpoint checkpoint() {
        return checkpoint;
    }

    /**
     * Continues from the checkpoint that was reread from the database. Returns false if this run cannot continue from
     * that checkpoint, for example because another run has restarted the job.
     */
    boolean continueFrom(Checkpoint saved) {
        boolean isSameJob = saved.run().equals(checkpoint.run())
                && saved.state() != State.EXPIRED
                && (saved.state() != State.LISTING || !listParts.isEmpty());
        if (isSameJob && !saved.equals(checkpoint)) {
            chunker.forgetPosition();
            checkpoint = saved;
        }
        return isSameJob;
    }

    void writeListPart() throws SQLException {
        KeyList list = Objects.requireNonNull(checkpoint.list());
        Checkpoint next = checkpoint.with(checkpoint.position(), list.withOneMorePart(), checkpoint.sample());
        checkpoint = transactions.write(false, connection -> {
            save(connection, next);
            store.writePart(connection, list.name(), list.writtenParts(), listParts.get(list.writtenParts()));
            return next;
        });
        if (checkpoint.state() != State.LISTING) {
            listParts = List.of();
        }
    }

    /** Changes the next chunk, and saves the checkpoint in the same transaction. */
    void changeChunk() throws SQLException {
        Checkpoint before = checkpoint;
        Chunker.Chunk chunk = chunker.next(before.position(), size.rows());
        ChunkRows rows = chunk.rows();
        if (rows == null) {
            Checkpoint next = before.with(chunk.after(), before.list(), before.sample());
            checkpoint = transactions.write(false, connection -> save(connection, next));
            return;
        }
        ReloadDetector sampler = detector;
        Map<Key, String> sampled = sampler != null
                        && sampler.wantsRows(before.sample(), before.position().chunks())
                ? transactions.read(Purpose.CHANGE, connection -> sampler.readBefore(connection, rows))
                : Map.of();
        KeyList list = before.list();
        ChunkWriter.Request request =
                new ChunkWriter.Request(rows, chunk.mostRows(), size.rows(), list == null ? null : list.checksum());

        Committed committed = transactions.write(writer.needsOneSnapshot(), connection -> {
            ChunkWriter.Result result = writer.write(connection, request);
            List<Key> doubtful = result.doubtful();
            Position position = (result.isComplete() ? chunk.after() : before.position())
                    .counting(result.changed(), result.tables(), result.kept() + doubtful.size());
            TableSample sample = sampler == null
                            || sampled.isEmpty()
                            || result.tables().stream().allMatch(count -> count.rows() == 0)
                    ? before.sample()
                    : sampler.extend(connection, before.sample(), sampled);
            KeyList nextList = list == null ? null : list.with(result.checksum(), !doubtful.isEmpty());
            Checkpoint next = save(connection, before.with(position, nextList, sample));
            if (list != null && !doubtful.isEmpty()) {
                store.writePart(connection, list.keptName(), list.keptParts(), Key.encodedLines(doubtful));
            }
            return new Committed(next, result);
        });

        checkpoint = committed.checkpoint();
        long changed = committed.result().tables().stream()
                .mapToLong(TableCount::rows)
                .max()
                .orElse(0);
        size.took(Duration.ofNanos(committed.result().nanos() - networkNanos), (int) changed);
    }

    private record Committed(Checkpoint checkpoint, ChunkWriter.Result result) {}

    private Checkpoint save(Connection connection, Checkpoint next) throws SQLException {
        store.save(connection, next);
        return next;
    }

    /** Returns the number of rows that this run has to change, or null if not all matching rows have been found. */
    @Nullable Long matchingRows() {
        return checkpoint.position().finished() ? null : chunker.matchingRows();
    }

    String notice() {
        return checkpoint.position().finished() ? "" : chunker.notice(checkpoint.position());
    }

    @Nullable ChunkRows rowsAhead() {
        return chunker.rowsAhead(checkpoint.position());
    }

    /** Returns the key up to which all rows are processed, formatted for progress messages; empty if there is none. */
    String place() {
        String at = checkpoint.position().at();
        return at == null ? "" : chunker.toText(at);
    }

    /** Returns the key up to which an earlier run has processed all rows, for messages; empty if there is none. */
    static String place(Checkpoint earlier) {
        String at = earlier.position().at();
        return at == null || earlier.position().finished() || earlier.list() != null
                ? ""
                : Key.decoded(at).toString();
    }
}
