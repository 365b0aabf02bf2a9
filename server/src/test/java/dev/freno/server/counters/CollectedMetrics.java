package dev.freno.server.counters;

import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;

/** Collects metric samples into a map keyed by name and labels, such as {@code freno_http_answers_total.200}. */
public final class CollectedMetrics {
    private CollectedMetrics() {}

    public static SortedMap<String, Double> collect(Consumer<MetricWriter> teller) {
        SortedMap<String, Double> numbers = new TreeMap<>();
        teller.accept((name, value, labels) ->
                numbers.put(labels.length == 0 ? name : name + "." + String.join(".", labels), value.doubleValue()));
        return numbers;
    }
}
