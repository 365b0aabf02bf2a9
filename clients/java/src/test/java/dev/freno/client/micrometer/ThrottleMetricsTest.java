package dev.freno.client.micrometer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.client.FakeFreno;
import dev.freno.client.Freno;
import dev.freno.client.Wait;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class ThrottleMetricsTest {

    @Test
    void metricsRecordWaitsRefusalsFailuresAndOutages() {
        SimpleMeterRegistry registry = new SimpleMeterRegistry();
        try (FakeFreno server = FakeFreno.start()) {
            Freno freno = Freno.at(server.address())
                    .withTimeout(Duration.ofMinutes(1))
                    .withListener(new ThrottleMetrics(registry));
            server.respondWith(FakeFreno.BEHIND);
            CompletableFuture<Void> permission =
                    freno.throttler("archiver", "mysql/main1").permission(Duration.ZERO);
            Wait.until("a question that waits", () -> server.longPollCount() > 0);
            server.respondWith(FakeFreno.OK);
            assertThat(permission).succeedsWithin(Duration.ofMinutes(1));

            server.respondWith("nonsense");
            freno.check("report", "mysql/main1");
            server.respondWith(FakeFreno.OK);
            Wait.until("an answer", () -> freno.isWritable("report", "mysql/main1"));
        }

        assertThat(registry.get("freno.client.waits")
                        .tags("app", "archiver", "store", "mysql/main1", "reason", "THRESHOLD_EXCEEDED")
                        .timer()
                        .totalTime(TimeUnit.NANOSECONDS))
                .isPositive();
        assertThat(registry.get("freno.client.refusals").counter().count()).isEqualTo(1);
        assertThat(registry.get("freno.client.failures")
                        .tag("app", "report")
                        .counter()
                        .count())
                .isPositive();
        assertThat(registry.get("freno.client.outages").timer().count()).isEqualTo(1);
    }
}
