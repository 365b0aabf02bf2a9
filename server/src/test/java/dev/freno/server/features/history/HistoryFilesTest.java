package dev.freno.server.features.history;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.check.CheckReason;
import dev.freno.core.check.MetricCheckResult;
import dev.freno.core.store.InstanceKey;
import dev.freno.server.features.history.StoreTimeSeries.HostMetric;
import dev.freno.server.features.history.StoreTimeSeries.TimeSeriesLimit;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Arrays;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class HistoryFilesTest {
    private static final int MEGABYTE = 1_000_000;

    @TempDir
    Path directory;

    private final Random random = new Random(3);

    /** Returns one second of history for many stores, with values that differ from the previous sample. */
    private HistorySegment sample(long second, int stores, int hosts, int pairs) {
        TimeAxis step = new TimeAxis(second * 1_000, 1_000, 1);
        TimeRanges now = TimeRanges.of(step.fromMillis(), step.endMillis());
        HistorySegment sample = new HistorySegment(step, now, now, TimeSeriesLimit.unlimited());
        for (int i = 0; i < stores; i++) {
            StoreTimeSeries store = sample.seriesOfStore("mysql/store-" + i);
            InstanceKey host = new InstanceKey("replica", 1);
            for (int j = 0; j < hosts; j++) {
                host = new InstanceKey("replica-" + i + "-" + j + ".db.example.com", 3306);
                store.addDataPoint(0, new HostMetric(host, "default"), random.nextFloat());
            }
            store.addDataPoint(
                    0, new MetricCheckResult("default", CheckReason.OK, random.nextDouble(), 1, host, 0, null));
        }
        for (int i = 0; i < pairs; i++) {
            StoreTimeSeries store = sample.seriesOfStore("mysql/store-" + i / 10);
            store.addDataPoint(0, "application-" + i % 200, CheckReason.OK, random.nextInt(1, 30));
            store.addDataPoint(0, "application-" + i % 200, CheckReason.THRESHOLD_EXCEEDED, 1);
        }
        return sample;
    }

    private static HistoryBlockStore seconds(HistoryFiles files, long maxBytes) {
        return new HistoryBlockStore("seconds", 1_000, 60, HistoryRecorder::maxTimeSeriesPerFile, maxBytes, files);
    }

    /**
     * Uses 500 stores with three hosts each, and 200 apps that check 25 stores each, the most that are recorded
     * separately.
     */
    @Test
    @Tag("slow")
    void twoDaysOf500StoresAnd200AppsFitInTheDiskLimit() throws IOException {
        HistoryFiles files = HistoryFiles.inMemory();
        HistoryBlockStore seconds = seconds(files, Long.MAX_VALUE);
        HistoryBlockStore tens = new HistoryBlockStore(
                "tens", 10_000, 120, () -> new TimeSeriesLimit(4_000, 0, 12_000), Long.MAX_VALUE, files);

        assertThat(60 * bytesOfBlock(files, "seconds-0", seconds, 60, 1))
                .as("an hour by the second")
                .isLessThan(HistoryRecorder.MAX_FINE_DISK_BYTES);
        assertThat(48 * 3 * bytesOfBlock(files, "tens-0", tens, 120, 10))
                .as("two days by ten seconds")
                .isLessThan(HistoryRecorder.MAX_COARSE_DISK_BYTES);
    }

    private long bytesOfBlock(
            HistoryFiles files, String name, HistoryBlockStore resolution, int steps, int secondsOfStep)
            throws IOException {
        for (int i = 0; i < steps; i++) {
            resolution.addSample(sample((long) i * secondsOfStep, 500, 3, 5_000));
        }
        resolution.flush();
        return files.fileSize(name);
    }

    /** Uses the maximum number of time series that any configuration can produce. */
    @Test
    void largestPossibleHistoryBlockUsesBoundedMemory() {
        HistoryBlockStore seconds = seconds(HistoryFiles.inMemory(), Long.MAX_VALUE);
        HistorySegment sample = sample(0, 2 * HistoryRecorder.MAX_METRICS, 10, HistoryRecorder.MAX_COUNTS);
        var thread = (com.sun.management.ThreadMXBean) ManagementFactory.getThreadMXBean();

        long before = thread.getCurrentThreadAllocatedBytes();
        seconds.addSample(sample);
        long taken = thread.getCurrentThreadAllocatedBytes() - before;

        assertThat(taken).isBetween(5L * MEGABYTE, 30L * MEGABYTE);
    }

    @Test
    void oldestBlocksAreDeletedWhenTheDiskLimitIsExceeded() throws IOException {
        HistoryFiles files = HistoryFiles.inMemory();
        HistoryBlockStore seconds = seconds(files, 1_000);
        for (int i = 0; i < 10; i++) {
            seconds.addSample(sample(i * 60L, 1, 1, 1));
            seconds.flush();
        }
        seconds.deleteFilesBefore(0);

        assertThat(files.listFileNames().stream().mapToLong(files::fileSize).sum())
                .isBetween(300L, 1_000L);
        assertThat(files.listFileNames())
                .contains("seconds-540000")
                .doesNotContain("seconds-0")
                .hasSizeBetween(1, 4);
    }

    /** The disk may stay full for a long time, so unwritten blocks must not exhaust the heap. */
    @Test
    void onlyALimitedNumberOfUnwrittenBlocksIsKeptInMemory() {
        HistoryBlockStore seconds = seconds(HistoryFiles.inMemory(), MEGABYTE);
        for (int i = 0; i < 10; i++) {
            seconds.addSample(sample(i * 60L, 1, 1, 1));
        }

        assertThat(seconds.oldestBlockStart(1)).isEqualTo((10 - HistoryBlockStore.MAX_BLOCKS_IN_MEMORY) * 60_000L);
    }

    /** A delayed sampling thread produces one sample for several seconds, which may span two blocks. */
    @Test
    void sampleSpanningSeveralSecondsFillsEachButCountsItsChecksOnce() {
        HistoryBlockStore seconds = seconds(HistoryFiles.inMemory(), MEGABYTE);
        TimeRanges now = TimeRanges.of(58_000, 63_000);
        HistorySegment late = new HistorySegment(new TimeAxis(58_000, 5_000, 1), now, now, TimeSeriesLimit.unlimited());
        late.seriesOfStore("mysql/store-0")
                .addDataPoint(0, new MetricCheckResult("default", CheckReason.OK, 0.5, 1, null, 0, null));
        late.seriesOfStore("mysql/store-0").addDataPoint(0, "archiver", CheckReason.OK, 9);
        seconds.addSample(late);

        HistorySegment segment = HistorySegment.empty(new TimeAxis(57_000, 1_000, 7));
        seconds.readHistoryRange(
                new HistoryRecorder.HistoryQuery(null, null, segment.timeAxis(), true), segment, 0, Long.MAX_VALUE);
        StoreTimeSeries store = segment.seriesOfStore("mysql/store-0");
        assertThat(IntStream.range(0, 7).filter(step -> store.worstMetricState(step) != null))
                .containsExactly(1, 2, 3, 4, 5);
        assertThat(Arrays.stream(store.checkCountsByApp()
                                .getOrDefault("archiver", Map.of())
                                .getOrDefault(CheckReason.OK, new int[0]))
                        .sum())
                .isEqualTo(9);
    }

    private void write(int minutes) throws IOException {
        try (HistoryFiles files = HistoryFiles.openDirectory(directory)) {
            HistoryBlockStore seconds = seconds(files, MEGABYTE);
            for (int i = 0; i < 60 * minutes; i++) {
                seconds.addSample(sample(i, 1, 1, 1));
                if (i % 10 == 9) {
                    seconds.flush();
                }
            }
        }
    }

    private static HistorySegment read(HistoryBlockStore seconds) {
        HistorySegment segment = HistorySegment.empty(new TimeAxis(0, 10_000, 18));
        seconds.readHistoryRange(
                new HistoryRecorder.HistoryQuery("mysql/store-0", null, segment.timeAxis(), true),
                segment,
                0,
                Long.MAX_VALUE);
        return segment;
    }

    @Test
    void damagedFilesAreRenamedAndTheOtherFilesAreStillRead() throws IOException {
        write(3);
        Files.writeString(directory.resolve("seconds-60000"), "something else");
        Path cut = directory.resolve("seconds-120000");
        Files.write(cut, Arrays.copyOf(Files.readAllBytes(cut), 200));
        Files.writeString(directory.resolve("notes.txt"), "somebody's");

        try (HistoryFiles files = HistoryFiles.openDirectory(directory)) {
            HistorySegment segment = read(seconds(files, MEGABYTE));

            assertThat(segment.uptimeRanges().all()).containsExactly(new TimeRanges.TimeRange(0, 60_000));
            assertThat(files.listFileNames())
                    .containsExactlyInAnyOrder(
                            "seconds-0", "seconds-60000.damaged", "seconds-120000.damaged", "notes.txt");
        }
    }

    /**
     * Regression: while the process had no free file descriptors, intact files were marked as damaged and later
     * deleted.
     */
    @Test
    void temporarilyUnreadableFileIsKeptAndReadLater() throws IOException {
        write(2);
        Path file = directory.resolve("seconds-60000");
        byte[] bytes = Files.readAllBytes(file);
        Files.delete(file);
        Files.createSymbolicLink(file, file); // a symbolic link to itself, which cannot be opened

        try (HistoryFiles files = HistoryFiles.openDirectory(directory)) {
            HistoryBlockStore seconds = seconds(files, MEGABYTE);
            assertThat(read(seconds).uptimeRanges().all()).containsExactly(new TimeRanges.TimeRange(0, 60_000));
            assertThat(files.listFileNames()).containsExactlyInAnyOrder("seconds-0", "seconds-60000");

            Files.delete(file);
            Files.write(file, bytes);
            assertThat(read(seconds).uptimeRanges().all()).containsExactly(new TimeRanges.TimeRange(0, 120_000));
        }
    }

    /** Regression: only three files of the newer version survived a downgrade followed by another upgrade. */
    @Test
    void historyFileOfANewerVersionIsLeftUntouched() throws IOException {
        write(2);
        Path file = directory.resolve("seconds-60000");
        byte[] bytes = Files.readAllBytes(file);
        ByteBuffer head = ByteBuffer.wrap(bytes);
        head.putInt(Long.BYTES, head.getInt(Long.BYTES) + 1); // the format version follows the magic number
        Files.write(file, bytes);

        try (HistoryFiles files = HistoryFiles.openDirectory(directory)) {
            HistorySegment segment = read(seconds(files, MEGABYTE));

            assertThat(segment.uptimeRanges().all()).containsExactly(new TimeRanges.TimeRange(0, 60_000));
            assertThat(file).hasBinaryContent(bytes);
        }
    }

    /** The file header is intact, so the damage is detected only when the store's data is queried. */
    @Test
    void fileWithDamagedStoreDataIsRenamedWhenItIsRead() throws IOException {
        write(2);
        Path file = directory.resolve("seconds-60000");
        byte[] bytes = Files.readAllBytes(file);
        Arrays.fill(bytes, bytes.length - 50, bytes.length, (byte) 7);
        Files.write(file, bytes);

        try (HistoryFiles files = HistoryFiles.openDirectory(directory)) {
            HistoryBlockStore seconds = seconds(files, MEGABYTE);
            HistorySegment segment = read(seconds);

            assertThat(files.listFileNames()).contains("seconds-60000.damaged").doesNotContain("seconds-60000");
            assertThat(segment.seriesByStore()).containsKey("mysql/store-0");
        }
    }

    @Test
    void historyFilesAreReadableOnlyByTheirOwner() throws IOException {
        write(1);

        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(directory.resolve("seconds-0"))))
                .isEqualTo("rw-------");
    }
}
