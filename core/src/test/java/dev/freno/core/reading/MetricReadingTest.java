package dev.freno.core.reading;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.freno.core.reading.MetricReading.Failure;
import dev.freno.core.reading.MetricReading.Value;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class MetricReadingTest {
    @ParameterizedTest
    @ValueSource(doubles = {0, 0.3, Double.MIN_VALUE, 1e308, Double.MAX_VALUE})
    void validMeasurementBecomesTheValue(double number) {
        assertThat(MetricReading.ofMeasurement(number, 7)).isEqualTo(new Value(number, 7));
    }

    /** Clock skew can make a lag slightly negative. The result must be 0.0, not -0.0. */
    @ParameterizedTest
    @ValueSource(doubles = {-0.0, -Double.MIN_VALUE, -0.5, -1})
    void slightlyNegativeMeasurementBecomesZero(double number) {
        assertThat(MetricReading.ofMeasurement(number, 7)).isEqualTo(new Value(0.0, 7));
    }

    @ParameterizedTest
    @ValueSource(doubles = {-1.0000001, -1e9, Double.NaN, Double.POSITIVE_INFINITY, Double.NEGATIVE_INFINITY})
    void invalidMeasurementBecomesAParseFailure(double number) {
        assertThat(MetricReading.ofMeasurement(number, 7))
                .isEqualTo(new Failure(ProbeFailureKind.PARSE, "measured " + number, 7));
    }

    @ParameterizedTest
    @ValueSource(doubles = {-0.1, Double.NaN, Double.POSITIVE_INFINITY})
    void invalidValueIsRejectedByTheConstructor(double number) {
        assertThatThrownBy(() -> new Value(number, 0)).isInstanceOf(IllegalArgumentException.class);
    }
}
