package dev.freno.server.features.history;

import dev.freno.server.features.history.SeriesBytes.Input;
import dev.freno.server.features.history.SeriesBytes.Output;
import dev.freno.server.features.history.Spans.Span;
import dev.freno.server.features.history.StoreSeries.Room;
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
 * The file format of one block of history (a {@link Story}). A header with an index is followed by the
 * {@link SeriesBytes} of each store, so that a query for one store can skip the data of the others.
 *
 * <pre>
 * "frenohst" | version | length of the header | CRC-32 of the header
 * header: start time | step length | step count | the node's role in each step: {@link #AWAY}, {@link #FOLLOWED} or {@link #LED}
 *         store count | for each store: name, data length, app count, app ids (with the app's name at first use)
 * the data of each store
 * </pre>
 */
final class BlockBytes {
    /** Marks a time step in which this node was not running, or was frozen. */
    private static final byte AWAY = 0;

    private static final byte FOLLOWED = 1;
    private static final byte LED = 2;

    private static final long MAGIC = 0x6672656e6f687374L;
    private static final int VERSION = 1;
    private static final int FRONT = Long.BYTES + 3 * Integer.BYTES;
    private static final int MAX_HEAD = 4 << 20;

    private BlockBytes() {}

    /** Thrown for a history file in a format that only a newer version of freno can read. */
    static final class NewerVersionException extends IOException {
        private static final long serialVersionUID = 1;

        private NewerVersionException(int version) {
            super("it has version " + version + ", this freno knows version " + VERSION);
        }
    }

    static byte[] write(Story block) throws IOException {
        ByteArrayOutputStream bodies = new ByteArrayOutputStream();
        ByteArrayOutputStream headBytes = new ByteArrayOutputStream();
        Output head = new Output(headBytes);
        Steps steps = block.steps();
        head.writeLong(steps.fromMillis());
        head.writeInt(Math.toIntExact(steps.stepMillis()));
        head.writeInt(steps.count());
        for (int i = 0; i < steps.count(); i++) {
            boolean led = block.led().overlap(steps.at(i), steps.at(i + 1));
            boolean ran = block.seen().overlap(steps.at(i), steps.at(i + 1));
            head.writeByte(led ? LED : ran ? FOLLOWED : AWAY);
        }
        head.writeInt(block.stores().size());
        Deflater deflater = new Deflater(Deflater.BEST_SPEED);
        try {
            for (Map.Entry<String, StoreSeries> store : block.stores().entrySet()) {
                byte[] body = SeriesBytes.write(store.getValue(), deflater);
                head.writeUTF(store.getKey());
                head.writeInt(body.length);
                head.writeShort(store.getValue().apps().size());
                for (String app : store.getValue().apps().keySet()) {
                    head.writeText(app);
                }
                bodies.write(body);
            }
        } finally {
            deflater.end();
        }
        ByteArrayOutputStream all = new ByteArrayOutputStream(FRONT + headBytes.size() + bodies.size());
        DataOutputStream out = new DataOutputStream(all);
        out.writeLong(MAGIC);
        out.writeInt(VERSION);
        out.writeInt(headBytes.size());
        out.writeInt(sum(headBytes.toByteArray()));
        headBytes.writeTo(out);
        bodies.writeTo(out);
        return all.toByteArray();
    }

    private static int sum(byte[] bytes) {
        CRC32 sum = new CRC32();
        sum.update(bytes);
        return (int) sum.getValue();
    }

    /**
     * Reads a history file, and decodes only the stores that match the query.
     *
     * @param size the file's size in bytes
     * @param room limits how many time series are decoded
     * @throws IOException if the file is truncated or damaged, or has another format version
     */
    static Story read(InputStream bytes, long size, History.Query query, Room room) throws IOException {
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
        if (length < 0 || length > MAX_HEAD) {
            throw new IOException("its head is said to have " + length + " bytes");
        }
        int expectedSum = in.readInt();
        byte[] headBytes = in.readNBytes(length);
        if (headBytes.length < length || sum(headBytes) != expectedSum) {
            throw new IOException("its head is damaged");
        }

        Input head = new Input(new ByteArrayInputStream(headBytes));
        Steps steps = new Steps(head.readLong(), head.readInt(), head.readInt());
        List<Span> seen = new ArrayList<>();
        List<Span> led = new ArrayList<>();
        for (int i = 0; i < steps.count(); i++) {
            byte role = head.readByte();
            Span step = new Span(steps.at(i), steps.at(i + 1));
            if (role >= FOLLOWED) {
                seen.add(step);
            }
            if (role >= LED) {
                led.add(step);
            }
        }
        Story block = new Story(steps, Spans.union(seen), Spans.union(led), room);
        List<Stored> stored = new ArrayList<>();
        long end = (long) FRONT + length;
        for (int left = head.readInt(); left > 0; left--) {
            String name = head.readUTF();
            int bodyLength = head.readInt();
            Set<String> apps = new HashSet<>();
            for (int more = head.readUnsignedShort(); more > 0; more--) {
                apps.add(head.needText());
            }
            stored.add(new Stored(name, bodyLength, query.concerns(name, apps)));
            end += bodyLength;
        }
        if (end != size) {
            throw new IOException("it has " + size + " bytes in place of " + end);
        }
        for (Stored store : stored) {
            if (store.isWanted) {
                byte[] body = in.readNBytes(store.length);
                block.put(store.name, SeriesBytes.read(body, steps.count(), room));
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
    private record Stored(String name, int length, boolean isWanted) {}
}
