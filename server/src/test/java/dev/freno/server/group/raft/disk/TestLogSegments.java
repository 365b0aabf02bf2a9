package dev.freno.server.group.raft.disk;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.zip.CRC32C;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/** Builds and modifies raft log segments in the file format of Apache Ratis. */
public final class TestLogSegments {
    public static final int HEADER_LENGTH = LogSegmentParser.HEADER.length;

    private TestLogSegments() {}

    /** Returns a raft log segment without the preallocated space after its last entry. */
    public static byte[] withoutPadding(byte[] segment) {
        return Arrays.copyOf(segment, new LogSegmentParser(segment).endOffsetOfIntactEntries());
    }

    public static long readTermOfFirstEntry(Path segment) throws IOException {
        return new LogSegmentParser(Files.readAllBytes(segment))
                .parseEntries()
                .getFirst()
                .getTerm();
    }

    /** Encodes one raft log entry, with its length prefix and checksum. */
    public static byte[] encodeEntry(long term, long index, byte[] command) {
        LogEntryProto entry = LogEntryProto.newBuilder()
                .setTerm(term)
                .setIndex(index)
                .setStateMachineLogEntry(StateMachineLogEntryProto.newBuilder()
                        .setLogData(ByteString.copyFrom(command))
                        .setClientId(ByteString.copyFrom(new byte[16]))
                        .setCallId(index))
                .build();
        try {
            ByteArrayOutputStream out = new ByteArrayOutputStream();
            entry.writeDelimitedTo(out);
            CRC32C crc = new CRC32C();
            crc.update(out.toByteArray());
            out.write(ByteBuffer.allocate(Integer.BYTES)
                    .putInt((int) crc.getValue())
                    .array());
            return out.toByteArray();
        } catch (IOException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Builds a raft log segment with a header and the entries from index {@code first} to {@code last}. */
    static byte[] buildSegment(long first, long last) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        bytes.writeBytes(LogSegmentParser.HEADER);
        for (long index = first; index <= last; index++) {
            bytes.writeBytes(encodeEntry(1, index, ("command " + index).getBytes(StandardCharsets.UTF_8)));
        }
        return bytes.toByteArray();
    }

    /** Writes bytes after the last intact entry of a raft log file, to simulate a write torn by a crash. */
    public static void appendAfterLastEntry(Path segment, byte[] bytes) throws IOException {
        int end = new LogSegmentParser(Files.readAllBytes(segment)).endOffsetOfIntactEntries();
        try (FileChannel channel = FileChannel.open(segment, StandardOpenOption.WRITE)) {
            channel.truncate(end);
            channel.write(ByteBuffer.wrap(bytes), end);
        }
    }
}
