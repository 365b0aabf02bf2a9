package dev.freno.core.time;

/** Supplies the current time: from the system clocks in a running node, or from a script in a test. Thread-safe. */
@FunctionalInterface
public interface TimeSource {
    Moment now();
}
