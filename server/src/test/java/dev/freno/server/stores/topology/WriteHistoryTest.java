package dev.freno.server.stores.topology;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.server.stores.mysql.GtidSet;
import org.junit.jupiter.api.Test;

class WriteHistoryTest {
    private static final WriteHistory PAST = WriteHistory.UNKNOWN.at(GtidSet.ofMySql("id1:1-18", false), "id1", 1);

    /** An old primary that was up again counted as one, until it had reported its position. */
    @Test
    void position_afterAnotherConnection_isKnown() {
        assertThat(PAST.lostAt(2).reconnected().position()).isEqualTo(PAST.position());
    }

    /** Positions of before a reload were compared with later ones, and a healthy store refused writes. */
    @Test
    void position_afterAReload_isNotKnown() {
        assertThat(PAST.reloaded().position()).isNull();
    }
}
