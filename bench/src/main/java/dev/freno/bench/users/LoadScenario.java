package dev.freno.bench.users;

import java.util.Locale;

/** What the application does while the benchmark's job runs. */
public enum LoadScenario {
    IDLE(0, "no application"),
    STEADY(0.25, "a steady application"),
    SURGE(0.2, "the application's load doubles for a while"),
    BUSY(1.1, "more requests than the server can answer");

    /** The application's rate of arrival, as a share of what the server can do without a job. */
    final double shareOfCapacity;

    private final String description;

    LoadScenario(double shareOfCapacity, String description) {
        this.shareOfCapacity = shareOfCapacity;
        this.description = description;
    }

    /** Whether the application's latency is of interest. On an overloaded server, latency only grows with time. */
    public boolean comparesLatency() {
        return this == STEADY || this == SURGE;
    }

    /** Returns the scenario's name and description, for headings in the report. */
    String title() {
        return name().toLowerCase(Locale.ROOT) + ": " + description;
    }
}
