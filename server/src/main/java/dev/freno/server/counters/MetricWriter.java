package dev.freno.server.counters;

/** Receives a snapshot of a node's metrics, one sample at a time. */
@FunctionalInterface
public interface MetricWriter {
    /**
     * Adds one sample of a metric.
     *
     * @param name the name of a declared metric
     * @param value the sample's value; NaN if there is none
     * @param labels the label values, in the order of the metric's declaration
     */
    void addSample(String name, Number value, String... labels);
}
