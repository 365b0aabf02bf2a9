package dev.freno.server.topology;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.server.stores.mysql.GtidSet;
import dev.freno.server.topology.LocalWrites.ProbeContext;
import org.junit.jupiter.api.Test;

class WriteHistoryTest {
    private static final ProbeContext WRITABLE = new ProbeContext(false, false, false, false, false);
    private static final WriteHistory HISTORY =
            WriteHistory.UNKNOWN.recordPosition(gtids("id1:1-18"), "id1", WRITABLE, 1);

    private static GtidSet gtids(String text) {
        return GtidSet.parse(text, false);
    }

    /** Regression: an old primary that was back counted as a primary until it had reported its position. */
    @Test
    void positionSurvivesAReconnect() {
        assertThat(HISTORY.recordOutage(2).recordReconnect().position()).isEqualTo(HISTORY.position());
    }

    /** Positions of before a reload were compared with later ones, and a healthy store refused writes. */
    @Test
    void positionIsDiscardedOnAReload() {
        assertThat(HISTORY.recordConfigReload().position()).isNull();
    }

    /** The first write of a promoted replica had no time, so that only a second write ended the refusal. */
    @Test
    void firstLocalTransactionIsRecordedAsAWrite() {
        WriteHistory promoted = WriteHistory.UNKNOWN
                .recordPosition(gtids("id1:1-18"), "id2", WRITABLE, 1)
                .recordPosition(gtids("id1:1-18,id2:1"), "id2", WRITABLE, 2);
        assertThat(promoted.lastWriteNanos()).isEqualTo(2);
    }

    /** After a reset of the binary log, no write was noticed until the GTIDs had passed the old ones. */
    @Test
    void firstWriteAfterABinlogResetIsRecorded() {
        WriteHistory reset = HISTORY.recordBinlogReset()
                .recordPosition(gtids(""), "id1", WRITABLE, 2)
                .recordPosition(gtids("id1:1"), "id1", WRITABLE, 3);
        assertThat(reset.lastWriteNanos()).isEqualTo(3);
    }
}
