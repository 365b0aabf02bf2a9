package dev.freno.bench.users;

import java.util.Locale;

/** The conditions under which the latency benchmark runs its bulk job, such as a surge of users or a slow replica. */
public enum LoadScenario {
    CALM("nothing else happens"),
    SURGE("for the middle two thirds of the time there are twice as many users"),
    SLOW("the replica is slow"),
    ALONE("there is no replica"),
    READING("the job has no index, so each chunk reads the whole table");

    private final String description;

    LoadScenario(String description) {
        this.description = description;
    }

    int replicas() {
        return this == ALONE ? 0 : 1;
    }

    /** Returns the scenario's name and description, for headings in the report. */
    public String title() {
        return name().toLowerCase(Locale.ROOT) + ": " + description;
    }
}
