package dev.freno.change.upkeep;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class TableVacuumTest {
    private static final long BYTES = 100_000_000;
    private static final long ROWS = 1_000;
    private static final Duration SLOW = Duration.ofSeconds(1);

    private final AtomicLong nowNanos = new AtomicLong();
    private TableVacuum vacuum;

    @BeforeEach
    void prepare() throws SQLException {
        vacuum = TableVacuum.prepare((sql, values) -> List.of(), "events", nowNanos::get);
    }

    @Test
    void growthIsSeenRightAfterOneStalledSizeQuery() {
        assertThat(isDueAfterChunk(BYTES, Duration.ZERO)).isFalse();
        assertThat(isDueAfterChunk(BYTES, SLOW)).isFalse();

        assertThat(isDueAfterChunk(2 * BYTES, Duration.ZERO)).isTrue();
    }

    @Test
    void sizeQueryThatStaysSlowTakesATenthOfTheTime() {
        assertThat(isDueAfterChunk(BYTES, SLOW)).isFalse();
        assertThat(isDueAfterChunk(BYTES, SLOW)).isFalse();

        nowNanos.addAndGet(8 * SLOW.toNanos());
        assertThat(isDueAfterChunk(2 * BYTES, SLOW)).isFalse();
        nowNanos.addAndGet(SLOW.toNanos());
        assertThat(isDueAfterChunk(2 * BYTES, SLOW)).isTrue();
    }

    private boolean isDueAfterChunk(long tableBytes, Duration queryTime) {
        JobQuery size = (sql, values) -> {
            nowNanos.addAndGet(queryTime.toNanos());
            return List.of(Map.of("bytes", Long.toString(tableBytes), "rows", Long.toString(ROWS)));
        };
        return vacuum.recordChangedRows(size, ROWS).isPresent();
    }
}
