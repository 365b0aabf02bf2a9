package dev.freno.server.stores.mysql;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.reading.MetricReading;
import dev.freno.core.reading.MetricReading.Failure;
import dev.freno.core.reading.MetricReading.Value;
import dev.freno.server.net.QueryResult;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class AuroraLagReaderTest {
    private final AuroraLagReader lag = new AuroraLagReader();

    private @Nullable MetricReading read(@Nullable String seconds, @Nullable String time, int atSecond) {
        QueryResult row = new QueryResult(
                List.of("lag", "time"), List.<@Nullable Object[]>of(new @Nullable Object[] {seconds, time}), 1);
        return lag.parseLag(row, Duration.ofSeconds(atSecond).toNanos());
    }

    /** Regression: an outdated status row was mistaken for the reader's current lag. */
    @Test
    void lagIsTrustedOnlyWhileTheStatusRowKeepsChanging() {
        assertThat(read("0.02", "12:00:00", 100)).as("it may be of yesterday").isNull();
        assertThat(read("0.02", "12:00:00", 104)).isNull();
        assertThat(read("0.02", "12:00:00", 106)).isInstanceOf(Failure.class);
        assertThat(read("0.03", "12:00:07", 107)).isInstanceOfSatisfying(Value.class, value -> {
            assertThat(value.value()).isEqualTo(0.03);
            assertThat(value.mayJump()).isTrue();
        });
        assertThat(read("0.03", "12:00:07", 111)).isInstanceOf(Value.class);
        assertThat(read("0.03", "12:00:07", 113)).asString().contains("has not changed for 6 s");
    }

    @Test
    void writerHasAValueImmediatelyWithoutAChangingRow() {
        assertThat(read("0", "writer", 100)).isInstanceOf(Value.class);
        assertThat(read("0", "writer", 200)).isInstanceOf(Value.class);
        assertThat(read("0.5", "12:00:00", 201)).as("it has lost its role").isInstanceOf(Value.class);
    }

    @Test
    void missingRowOrTimestampIsAFailure() {
        assertThat(lag.parseLag(new QueryResult(List.of("lag", "time"), List.of(), 0), 0))
                .isInstanceOf(Failure.class);
        assertThat(read("0.02", null, 1)).isInstanceOf(Failure.class);
    }
}
