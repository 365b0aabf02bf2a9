package dev.freno.server.stores.mysql;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.server.stores.mysql.PermanentGtidGaps.BinlogEnd;
import dev.freno.server.stores.mysql.PermanentGtidGaps.ChannelPosition;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Server A is the primary, and the other servers are its replicas. */
class PermanentGtidGapsTest {
    private static final long SECOND = 1_000_000_000L;

    private final PermanentGtidGaps gaps = new PermanentGtidGaps();
    private long now;

    private static GtidSet set(String text) {
        return GtidSet.parse(text, false);
    }

    private static ChannelPosition byFile(String source, int offset) {
        return new ChannelPosition("", source, new BinlogCoordinates(source, "binlog.000002", offset));
    }

    private static ChannelPosition byGtid(String name, String source) {
        return new ChannelPosition(name, source, null);
    }

    private void recordLogEnd(String server, String executed, int offset, boolean followsNobody) {
        gaps.recordBinlogEnd(
                server,
                new BinlogEnd(set(executed), new BinlogCoordinates(server, "binlog.000002", offset)),
                followsNobody,
                now);
    }

    private String lacking(String replica, String executed, ChannelPosition... channels) {
        now += SECOND;
        return gaps.findPermanentGaps(replica, set(executed), List.of(channels), now)
                .toDisplayText();
    }

    @BeforeEach
    void begin() {
        assertThat(lacking("B", "A:1-7:9", byFile("A", 900)))
                .as("nothing is known")
                .isEmpty();
        assertThat(gaps.needsBinlogCoordinates("A", now)).isTrue();
        recordLogEnd("A", "A:1-9", 900, true);
    }

    /** Parallel appliers leave temporary gaps, which may still be filled until all earlier transactions are applied. */
    @Test
    void gapIsPermanentOnceAFilePositionReplicaHasAppliedPastIt() {
        assertThat(lacking("B", "A:1-7:9", byFile("A", 800))).isEmpty();
        assertThat(lacking("B", "A:1-7:9", byFile("A", 900))).isEqualTo("A:8");
        recordLogEnd("A", "A:1-20", 2000, true);
        assertThat(lacking("B", "A:1-7:9-10:12", byFile("A", 1000)))
                .as("11 is being applied")
                .isEqualTo("A:8");
        assertThat(lacking("B", "A:1-7:9-10:12-20", byFile("A", 2000))).isEqualTo("A:8:11");
        assertThat(lacking("B", "A:1-20", byFile("A", 2000))).isEmpty();
    }

    @Test
    void rewindingTheReplicaClearsItsPermanentGaps() {
        assertThat(lacking("B", "A:1-7:9", byFile("A", 900))).isEqualTo("A:8");
        assertThat(lacking("B", "A:1-7:9", byFile("A", 4))).isEmpty();
    }

    @Test
    void autoPositionReplicaInheritsOnlyThePermanentGapsOfItsSource() {
        assertThat(lacking("C", "A:1-7:9", byGtid("", "A"))).isEmpty();
        assertThat(lacking("C", "A:1-7:9", byGtid("", "B"))).isEmpty();
        assertThat(lacking("B", "A:1-7:9", byFile("A", 900))).isEqualTo("A:8");
        assertThat(lacking("C", "A:1-5:7:9", byGtid("", "B"))).as("6 comes").isEqualTo("A:8");
        now += 20 * SECOND;
        assertThat(lacking("C", "A:1-5:7:9", byGtid("", "B"))).as("B is silent").isEmpty();
    }

    @Test
    void gapOfAMultiSourceReplicaIsPermanentOnlyIfNoSourceCanFillIt() {
        ChannelPosition first = byFile("A", 900);
        ChannelPosition second = byGtid("second", "Z");
        assertThat(lacking("B", "A:1-7:9", first, second)).as("Z may send it").isEmpty();
        recordLogEnd("Z", "Z:1-5", 100, false);
        assertThat(lacking("B", "A:1-7:9", first, second)).as("Z may get it").isEmpty();
        recordLogEnd("Z", "A:8,Z:1-5", 100, true);
        assertThat(lacking("B", "A:1-7:9", first, second)).as("Z has it").isEmpty();
        recordLogEnd("Z", "Z:1-5", 100, true);
        assertThat(lacking("B", "A:1-7:9", first, second)).isEqualTo("A:8");
    }

    /**
     * Regression: a replica that was loaded from a dump without GTIDs could not be compared with its primary, so checks
     * returned 200 while it was half a minute behind on a slow link.
     */
    @Test
    void transactionsLoadedFromADumpArePermanentGaps() {
        recordLogEnd("A", "A:1-20,Z:1-5", 2000, true);
        assertThat(lacking("D", "A:15-18", byFile("A", 1800))).isEmpty();
        assertThat(lacking("D", "A:15-20", byFile("A", 2000))).isEqualTo("A:1-14,Z:1-5");
    }

    /** The primary has gaps too if an administrator made it skip GTID numbers. No replica lacks those transactions. */
    @Test
    void gapThatTheSourceHasTooIsNotMissing() {
        recordLogEnd("A", "A:1-7:9", 900, true);
        assertThat(lacking("B", "A:1-7:9", byFile("A", 900))).isEmpty();
        assertThat(lacking("B", "A:1-7:9", byFile("A", 900))).isEmpty();
    }

    @Test
    void gapsAreJudgedByTheNewBinlogAfterASourceReset() {
        assertThat(lacking("B", "A:1-7:9", byFile("A", 700))).isEmpty();
        recordLogEnd("A", "A:1-9", 50, true);
        assertThat(lacking("B", "A:1-7:9", byFile("A", 60))).isEqualTo("A:8");
    }
}
