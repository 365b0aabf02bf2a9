package dev.freno.server.group.raft.disk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.freno.core.rules.RuleCommand.DropExpired;
import dev.freno.core.store.InstanceKey;
import dev.freno.server.GoldenBytes;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class LeaderLogEntryTest {
    private static final Map<String, LeaderLogEntry> GOLDEN = Map.of(
            "announced", new LeaderLogEntry.LeaderAnnouncement("n2.example:10008", new InstanceKey("n2.example", 9777)),
            "announced-without-http", new LeaderLogEntry.LeaderAnnouncement("n2.example:10008", null),
            "released", new LeaderLogEntry.LeaseRelease("n2.example:10008"));

    @Test
    void encode_whenEachKind_givesTheBytesOfVersionTwo() {
        GOLDEN.forEach((name, note) ->
                GoldenBytes.assertMatchesGoldenFile("raft/note-v2-" + name, LeaderLogEntry.encode(note)));
    }

    @Test
    void decode_whenBytesOfVersionOneOrTwo_givesEachKind() throws UnreadableException {
        for (Map.Entry<String, LeaderLogEntry> golden : GOLDEN.entrySet()) {
            for (String version : List.of("v1", "v2")) {
                byte[] bytes = GoldenBytes.read("raft/note-" + version + "-" + golden.getKey());

                assertThat(LeaderLogEntry.isLeaderEntry(bytes)).isTrue();
                assertThat(LeaderLogEntry.decode(bytes)).isEqualTo(golden.getValue());
            }
        }
    }

    @Test
    void decode_whenCutAnywhereOrLonger_isRefused() {
        for (LeaderLogEntry note : GOLDEN.values()) {
            byte[] bytes = LeaderLogEntry.encode(note);
            for (int length = 2; length < bytes.length + 2; length++) {
                byte[] wrong = Arrays.copyOf(bytes, length);
                if (length != bytes.length) {
                    assertThatThrownBy(() -> LeaderLogEntry.decode(wrong)).isInstanceOf(UnreadableException.class);
                }
            }
        }
    }

    @Test
    void isNote_whenACommandOrNothing_isFalse() {
        assertThat(LeaderLogEntry.isLeaderEntry(RuleCommandCodec.encode(new DropExpired(1))))
                .isFalse();
        assertThat(LeaderLogEntry.isLeaderEntry(new byte[0])).isFalse();
        assertThat(LeaderLogEntry.isLeaderEntry(new byte[] {2})).isFalse();
        assertThat(LeaderLogEntry.isLeaderEntry(new byte[] {0, LeaderLogEntry.ANNOUNCED}))
                .isFalse();
    }
}
