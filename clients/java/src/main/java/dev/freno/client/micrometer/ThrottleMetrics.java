package dev.freno.client.micrometer;

import dev.freno.client.Answer;
import dev.freno.client.ThrottleListener;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import java.time.Duration;

/**
 * Records throttling events as Micrometer metrics: {@code freno.withListener(new ThrottleMetrics(registry))}.
 *
 * <ul>
 *   <li>{@code freno.client.waits}: the time that apps waited for permission, tagged with {@code app}, {@code store}
 *       and {@code reason}. The reason {@code OK} means a wait for a turn, or a pause because the store was near
 *       its threshold
 *   <li>{@code freno.client.refusals}: the number of refused checks, with the same tags
 *   <li>{@code freno.client.failures}: the number of checks without a response, tagged with {@code app} and
 *       {@code store}
 *   <li>{@code freno.client.outages}: the duration of each outage of freno, recorded when the outage ends
 * </ul>
 *
 * <p>Thread-safe.
 */
public final class ThrottleMetrics implements ThrottleListener {
    private static final String APP = "app";
    private static final String STORE = "store";
    private static final String REASON = "reason";

    private final MeterRegistry registry;

    /** Creates a listener that records its metrics in the given Micrometer registry. */
    @SuppressWarnings("exports") // Micrometer is an optional dependency, but any caller of this constructor has it.
    public ThrottleMetrics(MeterRegistry registry) {
        this.registry = registry;
    }

    @Override
    public void waited(Duration time, Answer why) {
        Timer.builder("freno.client.waits")
                .description("How long apps had to wait for permissions")
                .tags(APP, why.app(), STORE, why.store(), REASON, why.reason())
                .register(registry)
                .record(time);
    }

    @Override
    public void refused(Answer answer) {
        registry.counter("freno.client.refusals", APP, answer.app(), STORE, answer.store(), REASON, answer.reason())
                .increment();
    }

    @Override
    public void failed(Answer answer) {
        registry.counter("freno.client.failures", APP, answer.app(), STORE, answer.store())
                .increment();
    }

    @Override
    public void recovered(Duration outage) {
        registry.timer("freno.client.outages").record(outage);
    }
}
