package dev.freno.server.http.nodes;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.server.access.Caller;
import dev.freno.server.config.AccessLevel;
import io.vertx.core.http.HttpMethod;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class ForwardedRequestTest {
    private static ForwardedRequest get(String target, String authorization) {
        return new ForwardedRequest(
                AccessLevel.ASK,
                HttpMethod.GET,
                target,
                List.of("10.0.0.1"),
                Caller.anonymous(AccessLevel.ASK),
                authorization,
                Duration.ZERO,
                () -> false);
    }

    @Test
    void toStringOmitsTheAuthorizationHeader() {
        assertThat(get("/check/a/mysql/main1", "Bearer freno_x")).hasToString("GET /check/a/mysql/main1");
    }

    @Test
    void sizeLimitAppliesToThePercentEncodedTarget() {
        assertThat(get("x".repeat(ForwardedRequest.MAX_TARGET), "").exceedsSizeLimits())
                .isFalse();
        assertThat(get("x".repeat(ForwardedRequest.MAX_TARGET + 1), "").exceedsSizeLimits())
                .isTrue();
        assertThat(get("\u00e9".repeat(ForwardedRequest.MAX_TARGET / 3), "").exceedsSizeLimits())
                .isFalse();
        assertThat(get("\u00e9".repeat(ForwardedRequest.MAX_TARGET / 3 + 1), "").exceedsSizeLimits())
                .isTrue();
    }
}
