package dev.freno.server.group.raft.disk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.freno.core.rules.RuleCommand.DropExpired;
import dev.freno.core.store.InstanceKey;
import dev.freno.server.GoldenBinaryFiles;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class LeadershipLogEntryTest {
    private static final Map<String, LeadershipLogEntry> GOLDEN = Map.of(
            "announced",
                    new LeadershipLogEntry.LeaderAnnouncement("n2.example:10008", new InstanceKey("n2.example", 9777)),
            "announced-without-http", new LeadershipLogEntry.LeaderAnnouncement("n2.example:10008", null),
            "released", new LeadershipLogEntry.LeaseRelease("n2.example:10008"));

    @Test
    void eachEntryKindEncodesToTheVersionTwoGoldenBytes() {
        GOLDEN.forEach((name, note) ->
                GoldenBinaryFiles.assertMatchesGoldenFile("raft/note-v2-" + name, LeadershipLogEntry.encode(note)));
    }

    @Test
    void eachEntryKindDecodesFromVersionOneAndTwo() throws RaftDecodingException {
        for (Map.Entry<String, LeadershipLogEntry> golden : GOLDEN.entrySet()) {
            for (String version : List.of("v1", "v2")) {
                byte[] bytes = GoldenBinaryFiles.read("raft/note-" + version + "-" + golden.getKey());

                assertThat(LeadershipLogEntry.isLeadershipEntry(bytes)).isTrue();
                assertThat(LeadershipLogEntry.decode(bytes)).isEqualTo(golden.getValue());
            }
        }
    }

    @Test
    void truncatedOrOverlongEntryIsRejected() {
        for (LeadershipLogEntry note : GOLDEN.values()) {
            byte[] bytes = LeadershipLogEntry.encode(note);
            for (int length = 2; length < bytes.length + 2; length++) {
                byte[] wrong = Arrays.copyOf(bytes, length);
                if (length != bytes.length) {
                    assertThatThrownBy(() -> LeadershipLogEntry.decode(wrong))
                            .isInstanceOf(RaftDecodingException.class);
                }
            }
        }
    }

    @Test
    void ruleCommandOrMalformedBytesAreNotALeadershipEntry() {
        assertThat(LeadershipLogEntry.isLeadershipEntry(RuleCommandCodec.encode(new DropExpired(1))))
                .isFalse();
        assertThat(LeadershipLogEntry.isLeadershipEntry(new byte[0])).isFalse();
        assertThat(LeadershipLogEntry.isLeadershipEntry(new byte[] {2})).isFalse();
        assertThat(LeadershipLogEntry.isLeadershipEntry(new byte[] {0, LeadershipLogEntry.ANNOUNCED}))
                .isFalse();
    }
}
