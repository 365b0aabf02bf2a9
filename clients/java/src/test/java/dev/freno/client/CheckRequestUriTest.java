package dev.freno.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.net.URI;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class CheckRequestUriTest {
    private static final URI SERVER = URI.create("http://freno:8087/behind/a/proxy");

    @Test
    void checkUriContainsTheEncodedAppStoreAndOptions() {
        assertThat(CheckRequest.forWrite("archiver:orders", "mysql/main1", false)
                        .toUri(SERVER, Duration.ZERO))
                .hasToString("http://freno:8087/behind/a/proxy/check/archiver:orders/mysql/main1");
        assertThat(CheckRequest.forWrite("ä b+?", "mysql/m%", true)
                        .toUri(SERVER, Duration.ofSeconds(5))
                        .getRawSchemeSpecificPart())
                .endsWith("/check/%C3%A4%20b%2B%3F/mysql/m%25?p=low&wait=5000ms");
        assertThat(CheckRequest.forRead("a", "mysql/m", 0.00001)
                        .toUri(SERVER, Duration.ofMillis(1))
                        .getRawSchemeSpecificPart())
                .endsWith("/check-read/a/mysql/m/0.000010?wait=1ms");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "/main1", "mysql/", "mysql/a/b"})
    void errorMessageQuotesTheInvalidStoreName(String store) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> CheckRequest.forWrite("a", store, false))
                .withMessageContaining("'" + store + "'");
    }

    @ParameterizedTest
    @ValueSource(doubles = {-1, Double.NaN, Double.POSITIVE_INFINITY})
    void errorMessageContainsTheInvalidReadThreshold(double threshold) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> CheckRequest.forRead("a", "mysql/m", threshold))
                .withMessageContaining(Double.toString(threshold));
    }
}
