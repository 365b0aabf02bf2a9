package dev.freno.server.group.raft.disk;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.zip.CRC32C;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;

/**
 * Parses one segment file of the Ratis log. The format is an eight-byte header, then for each entry its length as a
 * varint, the entry, and the CRC32C of both. Zeros follow the last entry.
 *
 * <p>Immutable.
 */
final class LogSegmentParser {
    static final byte[] HEADER = "RaftLog1".getBytes(StandardCharsets.US_ASCII);

    private static final int MAX_VARINT = 5;

    /** The first byte of every log entry: the protobuf tag of field 1, the term. */
    private static final byte TERM_TAG = 0x08;

    private final byte[] bytes;
    private final int entryCount;
    private final int intactLength;

    LogSegmentParser(byte[] bytes) {
        this.bytes = bytes;
        int count = 0;
        int position = hasHeader(bytes) ? HEADER.length : 0;
        for (int next; position > 0 && (next = findEntryEnd(position)) > 0; position = next) {
            count++;
        }
        this.entryCount = count;
        this.intactLength = position;
    }

    private static boolean hasHeader(byte[] bytes) {
        return bytes.length >= HEADER.length && Arrays.equals(bytes, 0, HEADER.length, HEADER, 0, HEADER.length);
    }

    /** Returns whether the segment starts with the Ratis header, or contains only a partly written header. */
    boolean hasHeader() {
        int written = Math.max(0, Arrays.mismatch(bytes, HEADER));
        return hasHeader(bytes) || hasOnlyZerosFrom(written);
    }

    /** Returns the number of intact log entries before the first damage or the end of the segment. */
    int entryCount() {
        return entryCount;
    }

    List<LogEntryProto> parseEntries() throws IOException {
        List<LogEntryProto> entries = new ArrayList<>();
        InputStream in = new ByteArrayInputStream(bytes);
        in.skipNBytes(entryCount == 0 ? 0 : HEADER.length);
        while (entries.size() < entryCount) {
            entries.add(LogEntryProto.parseDelimitedFrom(in));
            in.skipNBytes(Integer.BYTES);
        }
        return entries;
    }

    /** Returns the byte offset in a raft log segment at which the intact entries end, and zeros or damage begin. */
    int endOffsetOfIntactEntries() {
        return intactLength;
    }

    /** Returns whether the segment is undamaged: only zeros follow its intact entries. */
    boolean isUndamaged() {
        return hasHeader(bytes) ? hasOnlyZerosFrom(intactLength) : hasHeader();
    }

    /**
     * Returns whether an intact log entry follows the first damaged one. If so, the damage is not a torn write, which
     * can only affect the end of the segment.
     */
    boolean hasIntactEntryAfterDamage() {
        for (int at = intactLength + 1; at < bytes.length; at++) {
            if (looksLikeEntry(at) && findEntryEnd(at) > 0) {
                return true;
            }
        }
        return false;
    }

    private boolean hasOnlyZerosFrom(int position) {
        for (int i = position; i < bytes.length; i++) {
            if (bytes[i] != 0) {
                return false;
            }
        }
        return true;
    }

    /** Tests cheaply whether a log entry could start at this offset, to avoid computing a checksum at every offset. */
    private boolean looksLikeEntry(int at) {
        int varint = varintLength(at);
        return varint > 0 && at + varint < bytes.length && bytes[at + varint] == TERM_TAG;
    }

    /**
     * Returns the end offset of the log entry that starts at the given offset, or -1 if no intact entry starts there.
     */
    private int findEntryEnd(int at) {
        int varint = varintLength(at);
        if (varint < 0 || bytes[at] == 0) {
            return -1;
        }
        long end = (long) at + varint + varintValue(at, varint);
        if (end + Integer.BYTES > bytes.length) {
            return -1;
        }
        CRC32C crc = new CRC32C();
        crc.update(bytes, at, (int) end - at);
        return ByteBuffer.wrap(bytes).getInt((int) end) == (int) crc.getValue() ? (int) end + Integer.BYTES : -1;
    }

    private int varintLength(int at) {
        for (int i = 0; i < MAX_VARINT && at + i < bytes.length; i++) {
            if (bytes[at + i] >= 0) {
                return i + 1;
            }
        }
        return -1;
    }

    private long varintValue(int at, int length) {
        long value = 0;
        for (int i = 0; i < length; i++) {
            value |= (bytes[at + i] & 0x7fL) << (7 * i);
        }
        return value;
    }
}
