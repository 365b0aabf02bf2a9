package dev.freno.server.features.history;

import dev.freno.server.features.history.StoreTimeSeries.TimeSeriesLimit;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores the metrics history at one resolution (one second or ten seconds). The history is divided into blocks of fixed
 * duration, with one file for each block; the current block is also kept in memory. {@link #addSample}, {@link #flush} and
 * {@link #deleteFilesBefore} must be called by one thread. Queries are thread-safe.
 */
final class HistoryBlockStore {
    /** Maximum number of history blocks kept in memory while writes to disk fail. */
    static final int MAX_BLOCKS_IN_MEMORY = 3;

    private static final Logger LOG = LoggerFactory.getLogger(HistoryBlockStore.class);

    private final String name;
    private final Pattern fileNamePattern;
    private final int stepMillis;
    private final long blockMillis;
    private final Supplier<TimeSeriesLimit> budgets;
    private final long maxBytes;
    private final HistoryFiles files;

    /**
     * The blocks of history (one per file) that are still in memory, by id. The last block is still growing, and any
     * earlier blocks await their final write to disk.
     */
    private final SequencedMap<Long, HistorySegment> blocksInMemory = new LinkedHashMap<>();

    private volatile boolean hasLoggedNewerVersion;

    /**
     * Opens the history at one resolution, and continues any existing files.
     *
     * @param name prefix of the file names. The block's id follows: its start in epoch milliseconds, or slightly more
     *     if that id is taken
     * @param budgets supplies the limit on time series for each new block
     * @param maxBytes limit on the total size of the files, above which the oldest files are deleted
     */
    HistoryBlockStore(
            String name,
            int stepMillis,
            int stepsOfBlock,
            Supplier<TimeSeriesLimit> budgets,
            long maxBytes,
            HistoryFiles files) {
        this.name = name;
        this.fileNamePattern = Pattern.compile(name + "-([0-9]{1,18})");
        this.stepMillis = stepMillis;
        this.blockMillis = (long) stepsOfBlock * stepMillis;
        this.budgets = budgets;
        this.maxBytes = maxBytes;
        this.files = files;
    }

    private String fileName(long id) {
        return name + "-" + id;
    }

    /** Returns the ids of all history blocks on disk, oldest first. */
    private List<Long> storedBlockIds() {
        return files.listFileNames().stream()
                .map(fileNamePattern::matcher)
                .filter(Matcher::matches)
                .map(file -> Long.valueOf(file.group(1)))
                .sorted()
                .toList();
    }

    /**
     * Returns the end of the time range that a history file covers. Files end at multiples of their fixed duration,
     * such as the full minute, regardless of when the node started.
     */
    private long blockEndMillis(long id) {
        return Math.floorDiv(id, blockMillis) * blockMillis + blockMillis;
    }

    /**
     * Adds a sample to the current history block, and starts a new block if the sample extends past the block's end.
     */
    synchronized void addSample(HistorySegment sample) {
        long from = sample.timeAxis().fromMillis();
        while (from < sample.timeAxis().endMillis()) {
            HistorySegment block =
                    blocksInMemory.isEmpty() ? null : blocksInMemory.lastEntry().getValue();
            if (block == null || !block.timeAxis().contains(from)) {
                block = startNewBlock(from);
            }
            block.mergeTimeRangeFrom(sample, from, block.timeAxis().endMillis());
            from = block.timeAxis().endMillis();
        }
    }

    private HistorySegment startNewBlock(long millis) {
        if (blocksInMemory.size() >= MAX_BLOCKS_IN_MEMORY) {
            blocksInMemory.pollFirstEntry();
        }
        long from = Math.floorDiv(millis, stepMillis) * stepMillis;
        long id = from;
        while (blocksInMemory.containsKey(id) || files.fileSize(fileName(id)) > 0) {
            // A history file with this start time already exists, because the clock was set back or the node has just
            // restarted. Use the next free id instead of overwriting the file.
            id++;
        }
        TimeAxis steps = new TimeAxis(from, stepMillis, Math.toIntExact((blockEndMillis(from) - from) / stepMillis));
        HistorySegment block = new HistorySegment(steps, TimeRanges.NONE, TimeRanges.NONE, budgets.get());
        blocksInMemory.put(id, block);
        return block;
    }

    /** Writes all history blocks in memory to disk, and keeps only the current block in memory. */
    void flush() throws IOException {
        for (Map.Entry<Long, HistorySegment> block : List.copyOf(blocksInMemory.entrySet())) {
            files.writeFileAtomically(fileName(block.getKey()), HistoryFileFormat.write(block.getValue()));
        }
        synchronized (this) {
            while (blocksInMemory.size() > 1) {
                blocksInMemory.pollFirstEntry();
            }
        }
    }

    /** Deletes history files that end by the given time, and the oldest files beyond the size limit. */
    void deleteFilesBefore(long millis) {
        long bytes = 0;
        for (long id : storedBlockIds().reversed()) {
            bytes += files.fileSize(fileName(id));
            if (blockEndMillis(id) <= millis || bytes > maxBytes) {
                files.deleteFile(fileName(id));
            }
        }
    }

    /** Returns the start time of the newest history file, or {@code fallback} if there are no files. */
    long newestBlockStart(long fallback) {
        List<Long> ids = storedBlockIds();
        return ids.isEmpty() ? fallback : ids.getLast();
    }

    /**
     * Returns the start of the oldest history block, rounded up to a multiple of {@code unit} milliseconds, or
     * {@link Long#MAX_VALUE} if there is no block.
     */
    synchronized long oldestBlockStart(long unit) {
        return Stream.concat(storedBlockIds().stream(), blocksInMemory.keySet().stream())
                .mapToLong(id -> Math.ceilDiv(id, unit) * unit)
                .min()
                .orElse(Long.MAX_VALUE);
    }

    /** Adds the history of a time range, from memory and from files, to the result of a query. */
    void readHistoryRange(HistoryRecorder.HistoryQuery query, HistorySegment result, long fromMillis, long toMillis) {
        List<Long> inFiles;
        synchronized (this) {
            blocksInMemory
                    .values()
                    .forEach(block -> result.mergeTimeRangeFrom(block.filterByQuery(query), fromMillis, toMillis));
            inFiles = storedBlockIds().stream()
                    .filter(id -> !blocksInMemory.containsKey(id))
                    .toList();
        }
        long from = Math.max(fromMillis, query.steps().fromMillis());
        long to = Math.min(toMillis, query.steps().endMillis());
        for (long id : inFiles) {
            if (id < to && blockEndMillis(id) > from) {
                mergeFileIntoResult(id, query, result, fromMillis, toMillis);
            }
        }
    }

    /**
     * Adds one history file to a query result. A deleted file is skipped, and a damaged file is skipped and set aside.
     */
    private void mergeFileIntoResult(
            long id, HistoryRecorder.HistoryQuery query, HistorySegment result, long fromMillis, long toMillis) {
        String file = fileName(id);
        // Read the history file's size before opening it, because an expired file may be deleted at any moment.
        long size = files.fileSize(file);
        try (InputStream in = files.openFile(file)) {
            HistorySegment block = HistoryFileFormat.read(in, size, query, HistoryRecorder.maxTimeSeriesPerFile());
            result.mergeTimeRangeFrom(block.filterByQuery(query), fromMillis, toMillis);
        } catch (NoSuchFileException e) {
            // The history file has expired, and was deleted after the directory was listed.
        } catch (HistoryFileFormat.NewerVersionException e) {
            if (!hasLoggedNewerVersion) {
                hasLoggedNewerVersion = true;
                LOG.warn("{} of the history in {} is left out, as are others like it: {}", file, files, e.getMessage());
            }
        } catch (FileSystemException e) {
            // The history file could not be opened, but its content may be intact, so do not mark it as damaged.
            LOG.warn("{} of the history cannot be opened: {}", file, e.toString());
        } catch (IOException | RuntimeException e) {
            LOG.warn("{} of the history in {} cannot be read and is set aside: {}", file, files, e.toString());
            files.markAsDamaged(file);
        }
    }
}
