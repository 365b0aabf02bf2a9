package dev.freno.server.counters;

import dev.freno.core.reading.ProbeFailureKind;
import dev.freno.server.stores.probe.ProbeObserver;
import java.util.concurrent.atomic.LongAdder;

/** Counts the successful and failed probes of database servers since the node's start. Thread-safe. */
public final class ProbeMeters implements ProbeObserver {
    private final EnumCounter<ProbeFailureKind> failures = new EnumCounter<>(ProbeFailureKind.class);
    private final LongAdder successes = new LongAdder();
    private final LatencyRecorder latency = new LatencyRecorder();

    @Override
    public void countSuccess(long latencyNanos) {
        successes.increment();
        latency.record(latencyNanos);
    }

    @Override
    public void countFailure(ProbeFailureKind kind) {
        failures.add(kind, 1);
    }

    /** Returns the latency of successful probes. */
    public LatencyRecorder latency() {
        return latency;
    }

    public long successes() {
        return successes.sum();
    }

    public void writeMetrics(MetricWriter metrics) {
        failures.writeMetrics(metrics, "freno_probe_failures_total");
        metrics.addSample("freno_probes_total", successes.sum() + failures.sum());
    }
}
