package dev.freno.server.stores.postgresql;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.server.net.QueryResult;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class SlotRestartLsnAdvancerTest {
    private final SlotRestartLsnAdvancer points = new SlotRestartLsnAdvancer();

    private boolean isDueAt(String written, @Nullable String mayWrite) {
        return isDueAt(written, mayWrite, "5", false);
    }

    private boolean isDueAt(String written, @Nullable String mayWrite, String oldest, boolean isAwaited) {
        List<@Nullable Object[]> rows = new ArrayList<>();
        rows.add(new @Nullable Object[] {written, mayWrite, oldest});
        return points.isStandbySnapshotDue(new QueryResult(List.of(), rows, 1), isAwaited);
    }

    @Test
    void standbySnapshotIsDueOnlyAfterEnoughWal() {
        assertThat(isDueAt("1000000000", "t")).isTrue();
        assertThat(isDueAt("1010000000", "t")).isFalse();
        assertThat(isDueAt("1017000000", "t")).isTrue();
    }

    /** Jobs waited for up to 15 seconds for a consumer that had read everything, because nobody wrote more. */
    @Test
    void standbySnapshotIsDueAfterTheTransactionAConsumerWaitedForEnds() {
        assertThat(isDueAt("1000000000", "t")).isTrue();
        assertThat(isDueAt("1000000100", "t", "5", true)).isFalse();
        assertThat(isDueAt("1000000200", "t", "6", false)).isFalse();
        assertThat(isDueAt("1000000200", "t", "6", true)).isTrue();
        assertThat(isDueAt("1000000300", "t", "6", true)).isFalse();
    }

    /** The new primary's LSN may be lower than that of the old primary. */
    @Test
    void standbySnapshotIsDueWhenTheLsnDropsAfterAFailover() {
        isDueAt("1000000000", "t");
        assertThat(isDueAt("900000000", "t")).isTrue();
    }

    /** PostgreSQL has {@code pg_log_standby_snapshot()} only from version 16 on. */
    @Test
    void standbySnapshotIsNeverDueWithoutThePrivilegeOrFunction() {
        assertThat(isDueAt("1000000000", "f")).isFalse();
        assertThat(isDueAt("1000000000", null)).isFalse();
    }
}
