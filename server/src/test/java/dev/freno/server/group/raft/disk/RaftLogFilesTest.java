package dev.freno.server.group.raft.disk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.freno.server.group.raft.SingleNodeRaftFixture;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class RaftLogFilesTest {
    @TempDir
    private Path directory;

    private Path write(String name, byte[] bytes) throws IOException {
        return Files.write(directory.resolve(name), bytes);
    }

    private static byte[] concat(byte[] one, byte[] other) {
        byte[] both = Arrays.copyOf(one, one.length + other.length);
        System.arraycopy(other, 0, both, one.length, other.length);
        return both;
    }

    @Test
    void emptyLogContainsNoEntries() throws IOException {
        RaftLogFiles log = RaftLogFiles.validateAndRepair(directory);

        assertThat(log.isEmpty()).isTrue();
        assertThat(log.lastIndex()).isEqualTo(-1);
        assertThat(log.containsRange(-1, 0)).isFalse();
        assertThat(log.containsRange(7, 7)).isTrue();
    }

    @Test
    void logRangeSpansClosedAndPaddedOpenSegments() throws IOException {
        write("log_5-9", TestLogSegments.buildSegment(5, 9));
        write("log_inprogress_10", concat(TestLogSegments.buildSegment(10, 12), new byte[1000]));

        RaftLogFiles log = RaftLogFiles.validateAndRepair(directory);

        assertThat(log.firstIndex()).isEqualTo(5);
        assertThat(log.lastIndex()).isEqualTo(12);
        assertThat(log.containsRange(4, 12)).isTrue();
        assertThat(log.containsRange(3, 12)).isFalse();
        assertThat(log.containsRange(4, 13)).isFalse();
    }

    @Test
    void tornLastWriteIsTruncated() throws IOException {
        byte[] whole = TestLogSegments.buildSegment(0, 3);
        byte[] next = TestLogSegments.encodeEntry(1, 4, new byte[50]);
        for (int written = 1; written < next.length; written++) {
            Path file = write("log_inprogress_0", concat(whole, Arrays.copyOf(next, written)));
            assertThat(RaftLogFiles.validateAndRepair(directory).lastIndex()).isEqualTo(3);
            assertThat(Files.readAllBytes(file)).isEqualTo(whole);

            write("log_inprogress_0", concat(whole, Arrays.copyOf(Arrays.copyOf(next, written), 500)));
            assertThat(RaftLogFiles.validateAndRepair(directory).lastIndex()).isEqualTo(3);
            assertThat(Files.readAllBytes(file)).isEqualTo(whole);
        }
    }

    @Test
    void segmentWithAPartialHeaderHasNoEntries() throws IOException {
        write("log_inprogress_7", concat(Arrays.copyOf(LogSegmentParser.HEADER, 3), new byte[60]));

        assertThat(RaftLogFiles.validateAndRepair(directory).lastIndex()).isEqualTo(6);
    }

    /** Ratis treats an entry length that exceeds the file as a torn write, and silently drops all later entries. */
    @Test
    void anyBitFlipBeforeTheLastEntryIsDetected() throws IOException {
        byte[] bytes = TestLogSegments.buildSegment(0, 5);
        int lastEntry = TestLogSegments.buildSegment(0, 4).length;
        for (int bit = 0; bit < lastEntry * 8; bit++) {
            byte[] damaged = concat(bytes, new byte[100]);
            damaged[bit / 8] ^= (byte) (1 << (bit % 8));
            write("log_inprogress_0", damaged);

            assertThatThrownBy(() -> RaftLogFiles.validateAndRepair(directory))
                    .as("bit " + bit)
                    .isInstanceOf(UnusableRaftDataException.class)
                    .hasMessageContaining("log_inprogress_0 is damaged");
        }
    }

    @Test
    void truncatedOrDamagedClosedSegmentIsRejected() throws IOException {
        byte[] bytes = TestLogSegments.buildSegment(0, 5);
        for (int length = 1; length < bytes.length; length++) {
            write("log_0-5", Arrays.copyOf(bytes, length));

            assertThatThrownBy(() -> RaftLogFiles.validateAndRepair(directory))
                    .isInstanceOf(UnusableRaftDataException.class);
        }
        bytes[bytes.length - 1] ^= 1;
        write("log_0-5", bytes);
        assertThatThrownBy(() -> RaftLogFiles.validateAndRepair(directory))
                .isInstanceOf(UnusableRaftDataException.class);
    }

    @Test
    void segmentsLeftByAnInterruptedPurgeAreDeleted() throws IOException {
        write("log_0-4", TestLogSegments.buildSegment(0, 4));
        write("log_10-12", TestLogSegments.buildSegment(10, 12));
        write("log_inprogress_13", TestLogSegments.buildSegment(13, 13));
        RaftLogFiles log = RaftLogFiles.validateAndRepair(directory);

        assertThat(log.firstIndex()).isEqualTo(10);
        log.deleteSegmentsBeforeGap();

        assertThat(SingleNodeRaftFixture.listFiles(directory, "log_"))
                .containsExactly(directory.resolve("log_10-12"), directory.resolve("log_inprogress_13"));
    }
}
