package dev.freno.server.features.history;

import dev.freno.server.features.history.StoreTimeSeries.TimeSeriesLimit;
import dev.freno.server.features.history.TimeRanges.TimeRange;
import dev.freno.server.features.history.TimeSeriesCodec.DictionaryInputStream;
import dev.freno.server.features.history.TimeSeriesCodec.DictionaryOutputStream;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.zip.CRC32;
import java.util.zip.Deflater;

/**
 * The binary format of a history file, which holds the metrics and check counts of all stores for one time range. A
 * header with an index is followed by each store's compressed time series (see {@link TimeSeriesCodec}), so that a query
 * for one store can skip the data of the others.
 *
 * <pre>
 * "frenohst" | version | length of the header | CRC-32 of the header
 * header: start time | step length | step count
 *        the node's role in each step: {@link #NOT_RUNNING}, {@link #FOLLOWER} or {@link #LEADER}
 *         store count | for each store: name, data length, app count, app ids (with the app's name at first use)
 * the data of each store
 * </pre>
 */
final class HistoryFileFormat {
    /** In a history file's header, marks a time step in which this freno node was not running or was frozen. */
    private static final byte NOT_RUNNING = 0;

    private static final byte FOLLOWER = 1;
    private static final byte LEADER = 2;

    private static final long MAGIC = 0x6672656e6f687374L;
    private static final int VERSION = 1;
    private static final int PREFIX_BYTES = Long.BYTES + 3 * Integer.BYTES;
    private static final int MAX_HEADER_BYTES = 4 << 20;

    private HistoryFileFormat() {}

    /** Thrown for a history file in a format that only a newer version of freno can read. */
    static final class NewerVersionException extends IOException {
        private static final long serialVersionUID = 1;

        private NewerVersionException(int version) {
            super("it has version " + version + ", this freno knows version " + VERSION);
        }
    }

    static byte[] write(HistorySegment block) throws IOException {
        ByteArrayOutputStream bodies = new ByteArrayOutputStream();
        ByteArrayOutputStream headBytes = new ByteArrayOutputStream();
        DictionaryOutputStream head = new DictionaryOutputStream(headBytes);
        TimeAxis steps = block.timeAxis();
        head.writeLong(steps.fromMillis());
        head.writeInt(Math.toIntExact(steps.stepMillis()));
        head.writeInt(steps.count());
        for (int i = 0; i < steps.count(); i++) {
            boolean wasLeader =
                    block.leadershipRanges().overlaps(steps.stepStartMillis(i), steps.stepStartMillis(i + 1));
            boolean ran = block.uptimeRanges().overlaps(steps.stepStartMillis(i), steps.stepStartMillis(i + 1));
            head.writeByte(wasLeader ? LEADER : ran ? FOLLOWER : NOT_RUNNING);
        }
        head.writeInt(block.seriesByStore().size());
        Deflater deflater = new Deflater(Deflater.BEST_SPEED);
        try {
            for (Map.Entry<String, StoreTimeSeries> store :
                    block.seriesByStore().entrySet()) {
                byte[] body = TimeSeriesCodec.encode(store.getValue(), deflater);
                head.writeUTF(store.getKey());
                head.writeInt(body.length);
                Set<String> apps = store.getValue().appNames();
                head.writeShort(apps.size());
                for (String app : apps) {
                    head.writeDictionaryString(app);
                }
                bodies.write(body);
            }
        } finally {
            deflater.end();
        }
        ByteArrayOutputStream all = new ByteArrayOutputStream(PREFIX_BYTES + headBytes.size() + bodies.size());
        DataOutputStream out = new DataOutputStream(all);
        out.writeLong(MAGIC);
        out.writeInt(VERSION);
        out.writeInt(headBytes.size());
        out.writeInt(checksum(headBytes.toByteArray()));
        headBytes.writeTo(out);
        bodies.writeTo(out);
        return all.toByteArray();
    }

    private static int checksum(byte[] bytes) {
        CRC32 crc = new CRC32();
        crc.update(bytes);
        return (int) crc.getValue();
    }

    /**
     * Reads a history file, and decodes only the stores that match the query.
     *
     * @param size the file's size in bytes
     * @param budget limits how many time series are decoded
     * @throws IOException if the file is truncated or damaged, or has another format version
     */
    static HistorySegment read(InputStream bytes, long size, HistoryRecorder.HistoryQuery query, TimeSeriesLimit budget)
            throws IOException {
        DataInputStream in = new DataInputStream(bytes);
        if (in.readLong() != MAGIC) {
            throw new IOException("it is no block of freno's history");
        }
        int version = in.readInt();
        if (version > VERSION) {
            throw new NewerVersionException(version);
        }
        if (version != VERSION) {
            throw new IOException("there is no version " + version);
        }
        int length = in.readInt();
        if (length < 0 || length > MAX_HEADER_BYTES) {
            throw new IOException("its header has an invalid length of " + length + " bytes");
        }
        int expectedSum = in.readInt();
        byte[] headBytes = in.readNBytes(length);
        if (headBytes.length < length || checksum(headBytes) != expectedSum) {
            throw new IOException("its header is damaged");
        }

        DictionaryInputStream head = new DictionaryInputStream(new ByteArrayInputStream(headBytes));
        TimeAxis steps = new TimeAxis(head.readLong(), head.readInt(), head.readInt());
        List<TimeRange> runningRanges = new ArrayList<>();
        List<TimeRange> leaderRanges = new ArrayList<>();
        for (int i = 0; i < steps.count(); i++) {
            byte role = head.readByte();
            TimeRange step = new TimeRange(steps.stepStartMillis(i), steps.stepStartMillis(i + 1));
            if (role >= FOLLOWER) {
                runningRanges.add(step);
            }
            if (role >= LEADER) {
                leaderRanges.add(step);
            }
        }
        HistorySegment block =
                new HistorySegment(steps, TimeRanges.union(runningRanges), TimeRanges.union(leaderRanges), budget);
        List<StoreIndexEntry> stored = new ArrayList<>();
        long end = (long) PREFIX_BYTES + length;
        for (int left = head.readInt(); left > 0; left--) {
            String name = head.readUTF();
            int bodyLength = head.readInt();
            Set<String> apps = new HashSet<>();
            for (int more = head.readUnsignedShort(); more > 0; more--) {
                apps.add(head.readNonNullString());
            }
            stored.add(new StoreIndexEntry(name, bodyLength, query.matchesStore(name, apps)));
            end += bodyLength;
        }
        if (end != size) {
            throw new IOException("it has " + size + " bytes in place of " + end);
        }
        for (StoreIndexEntry store : stored) {
            if (store.isWanted) {
                byte[] body = in.readNBytes(store.length);
                block.putStoreSeries(store.name, TimeSeriesCodec.decode(body, steps.count(), budget));
            } else {
                in.skipNBytes(store.length);
            }
        }
        return block;
    }

    /**
     * One store's entry in the header of a history file. The stores' data follows the header in the order of the
     * entries.
     */
    private record StoreIndexEntry(String name, int length, boolean isWanted) {}
}
