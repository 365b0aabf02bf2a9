package dev.freno.server.features.history;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.check.Finding;
import dev.freno.core.check.Reason;
import dev.freno.core.store.InstanceKey;
import dev.freno.server.GoldenBytes;
import dev.freno.server.features.history.StoreSeries.HostMetric;
import dev.freno.server.features.history.StoreSeries.SeriesBudget;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Map;
import java.util.zip.Deflater;
import java.util.zip.DeflaterOutputStream;
import java.util.zip.InflaterInputStream;
import org.junit.jupiter.api.Test;

/** What 1.0 keeps on disk and tells other nodes, for every later 1.x to read. */
class StoredHistoryTest {
    private static final String STORE = "mysql/main1";
    private static final TimeSteps STEPS = new TimeSteps(1_767_337_200_000L, 1_000, 3);
    private static final InstanceKey HOST = new InstanceKey("main1-r3", 3306);
    private static final HostMetric LAG = new HostMetric(HOST, "default");

    private static SeriesBudget room() {
        return new SeriesBudget(9, 9, 9);
    }

    private static HistorySegment block() {
        HistorySegment block = new HistorySegment(STEPS, TimeRanges.NONE, TimeRanges.NONE, room());
        block.add(sample(0, true, Reason.OK, 0.5), STEPS.startOf(0), STEPS.toMillis());
        block.add(sample(2, false, Reason.THRESHOLD_EXCEEDED, 2), STEPS.startOf(0), STEPS.toMillis());
        return block;
    }

    private static HistorySegment sample(int step, boolean leaderRanges, Reason reason, double lag) {
        TimeRanges now = TimeRanges.of(STEPS.startOf(step), STEPS.startOf(step + 1));
        HistorySegment sample = new HistorySegment(
                new TimeSteps(STEPS.startOf(step), 1_000, 1),
                now,
                leaderRanges ? now : TimeRanges.NONE,
                SeriesBudget.unlimited());
        sample.of(STORE).add(0, new Finding("default", reason, lag, 1, HOST, 0, null));
        sample.of(STORE).add(0, LAG, (float) lag);
        sample.of(STORE).add(0, "archiver", reason, 7);
        return sample;
    }

    private static void assertIsAll(StoreSeries series) {
        assertThat(series.metrics().get("default"))
                .containsExactly(
                        new Finding("default", Reason.OK, 0.5, 1, HOST, 0, null),
                        null,
                        new Finding("default", Reason.THRESHOLD_EXCEEDED, 2, 1, HOST, 0, null));
        assertThat(series.hosts().get(LAG)).containsExactly(0.5f, Float.NaN, 2f);
        Map<Reason, int[]> checks = requireNonNull(series.apps().get("archiver"));
        assertThat(checks.get(Reason.OK)).containsExactly(7, 0, 0);
        assertThat(checks.get(Reason.THRESHOLD_EXCEEDED)).containsExactly(0, 0, 7);
    }

    @Test
    void block_ofVersionOne_isReadAndWrittenTheSame() throws IOException {
        byte[] written = HistoryFileFormat.write(block());
        byte[] golden = GoldenBytes.read("history/block-v1", written);

        HistorySegment read = read(golden, new History.Query(null, "archiver", STEPS, true));
        assertThat(read.steps()).isEqualTo(STEPS);
        assertThat(read.leaderRanges()).isEqualTo(TimeRanges.of(STEPS.startOf(0), STEPS.startOf(1)));
        assertThat(read.runningRanges().all()).hasSize(2);
        assertThat(read.stores()).containsOnlyKeys(STORE);
        assertIsAll(requireNonNull(read.stores().get(STORE)));
        assertThat(read(golden, new History.Query(null, "other", STEPS, true)).stores())
                .isEmpty();
        assertThat(unpacked(written)).isEqualTo(unpacked(golden));
    }

    /** What belongs to a server, such as a replication slot, is a host with a name alone. */
    @Test
    void host_withoutAPort_isReadAsItWasWritten() throws IOException {
        InstanceKey slot = new InstanceKey("slot.debezium_orders", InstanceKey.NO_PORT);
        HistorySegment segment = HistorySegment.empty(STEPS);
        segment.of(STORE).add(1, new Finding("default", Reason.OK, 0.5, 1, slot, 0, null));
        segment.of(STORE).add(1, new HostMetric(slot, "default"), 0.5f);

        StoreSeries read = HistorySegment.read(segment.write(), STEPS).of(STORE);
        assertThat(read.hosts()).containsOnlyKeys(new HostMetric(slot, "default"));
        assertThat(requireNonNull(read.worstFinding(1)).host()).isEqualTo(slot);
    }

    /** A load was shown as a thousandth more after each time that it was stored. */
    @Test
    void load_thatWasStored_isShownAsBefore() throws IOException {
        HistorySegment stored = sample(0, true, Reason.OK, 0.7);
        StoreSeries series =
                requireNonNull(read(HistoryFileFormat.write(stored), new History.Query(null, null, STEPS, true))
                        .stores()
                        .get(STORE));
        assertThat(requireNonNull(requireNonNull(series.metrics().get("default"))[0])
                        .shownLoad())
                .isEqualTo(0.7);
    }

    private static HistorySegment read(byte[] block, History.Query query) throws IOException {
        return HistoryFileFormat.read(new ByteArrayInputStream(block), block.length, query, room());
    }

    /** The head, and the only store behind it; without lengths and sums, which depend on how well this Java compresses. */
    private static byte[] unpacked(byte[] block) throws IOException {
        DataInputStream in = new DataInputStream(new ByteArrayInputStream(block));
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        DataOutputStream out = new DataOutputStream(bytes);
        out.writeLong(in.readLong());
        out.writeInt(in.readInt());
        byte[] head = new byte[in.readInt()];
        in.skipNBytes(Integer.BYTES);
        in.readFully(head);
        int length = new String(head, StandardCharsets.ISO_8859_1).indexOf(STORE) + STORE.length();
        Arrays.fill(head, length, length + Integer.BYTES, (byte) 0);
        out.write(head);
        out.write(new InflaterInputStream(in).readAllBytes());
        return bytes.toByteArray();
    }

    @Test
    void story_ofVersionOne_isRead() throws IOException {
        HistorySegment segment =
                new HistorySegment(STEPS, TimeRanges.of(STEPS.fromMillis(), STEPS.startOf(1)), TimeRanges.NONE, room());
        segment.put(STORE, block().of(STORE));
        HistorySegment read = HistorySegment.read(GoldenBytes.read("history/story-v1", segment.write()), STEPS);

        assertThat(read.runningRanges()).isEqualTo(segment.runningRanges());
        assertThat(read.leaderRanges()).isEqualTo(segment.leaderRanges());
        assertIsAll(read.of(STORE));
    }

    /** A node of a later 1.x in the same group may know more reasons. */
    @Test
    void read_whenAReasonIsNotKnown_leavesThatOutAlone() throws IOException {
        Deflater deflater = new Deflater();
        byte[] written = SeriesCodec.write(requireNonNull(block().stores().get(STORE)), deflater);
        deflater.end();
        byte[] known = new InflaterInputStream(new ByteArrayInputStream(written)).readAllBytes();
        String newer =
                new String(known, StandardCharsets.ISO_8859_1).replace("THRESHOLD_EXCEEDED", "SOMETHING_ELSE_YET");
        ByteArrayOutputStream packed = new ByteArrayOutputStream();
        try (DeflaterOutputStream out = new DeflaterOutputStream(packed)) {
            out.write(newer.getBytes(StandardCharsets.ISO_8859_1));
        }
        StoreSeries series = SeriesCodec.read(packed.toByteArray(), STEPS.count(), room());

        assertThat(series.metrics().get("default"))
                .containsExactly(new Finding("default", Reason.OK, 0.5, 1, HOST, 0, null), null, null);
        assertThat(series.apps().get("archiver")).containsOnlyKeys(Reason.OK);
        assertThat(series.hosts().get(LAG)).containsExactly(0.5f, Float.NaN, 2f);
    }
}
