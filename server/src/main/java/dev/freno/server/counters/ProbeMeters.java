package dev.freno.server.counters;

import dev.freno.core.reading.FailureKind;
import dev.freno.server.stores.probe.ProbeObserver;
import java.util.concurrent.atomic.LongAdder;

/** Counts the successful and failed probes of database servers since the node's start. Thread-safe. */
public final class ProbeMeters implements ProbeObserver {
    private final Counts<FailureKind> failures = new Counts<>(FailureKind.class);
    private final LongAdder successes = new LongAdder();
    private final Latency latency = new Latency();

    @Override
    public void succeeded(long latencyNanos) {
        successes.increment();
        latency.record(latencyNanos);
    }

    @Override
    public void failed(FailureKind kind) {
        failures.add(kind, 1);
    }

    /** Returns the latency of successful probes. */
    public Latency latency() {
        return latency;
    }

    public long successes() {
        return successes.sum();
    }

    public void addTo(MetricWriter metrics) {
        failures.addTo(metrics, "freno_probe_failures_total");
        metrics.add("freno_probes_total", successes.sum() + failures.sum());
    }
}
