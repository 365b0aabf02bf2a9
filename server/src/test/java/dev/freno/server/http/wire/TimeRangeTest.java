package dev.freno.server.http.wire;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.freno.server.http.wire.RequestParameters.TimeRange;
import java.time.Instant;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class TimeRangeTest {
    private static final long NOW = Instant.parse("2026-01-02T08:00:00Z").toEpochMilli();

    @ParameterizedTest
    @CsvSource({
        "2026-01-02T07:00:00Z, 2026-01-02T07:00:00Z",
        "2026-01-02T07:00Z, 2026-01-02T07:00:00Z",
        "2026-01-02T08:00:00.5+01:00, 2026-01-02T07:00:00.500Z",
        "1767337200000, 2026-01-02T07:00:00Z",
        "-90s, 2026-01-02T07:58:30Z",
        "-30m, 2026-01-02T07:30:00Z",
        "-2h, 2026-01-02T06:00:00Z",
        "-1d, 2026-01-01T08:00:00Z"
    })
    void fromParameterIsParsedInEachSupportedFormat(String text, Instant expected) throws RequestRejectedException {
        assertThat(RequestParameters.parseTimeRange(text, null, NOW))
                .isEqualTo(new TimeRange(expected.toEpochMilli(), NOW));
    }

    @Test
    void defaultTimeRangeIsTheLastHour() throws RequestRejectedException {
        assertThat(RequestParameters.parseTimeRange(null, "", NOW)).isEqualTo(new TimeRange(NOW - 3_600_000, NOW));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"yesterday", "2026-01-02", "07:00", "-5", "+5m", "2026-01-02T07:00", "99999999999999999999"})
    void invalidTimeIsRejectedAndQuoted(String text) {
        assertThatThrownBy(() -> RequestParameters.parseTimeRange(text, null, NOW))
                .isInstanceOf(RequestRejectedException.class)
                .hasMessageContaining("'" + text + "' is not a time");
    }

    @Test
    void rangeThatEndsBeforeItBeginsIsRejected() {
        assertThatThrownBy(() -> RequestParameters.parseTimeRange("-1h", "-2h", NOW))
                .isInstanceOf(RequestRejectedException.class)
                .hasMessage("from '-1h' is not before to '-2h'");
    }
}
