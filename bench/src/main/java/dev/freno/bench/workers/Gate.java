package dev.freno.bench.workers;

import java.util.Locale;

/** What holds the workers back. */
public enum Gate {
    /** The workers send plain checks. */
    PLAIN,
    /** The workers send plain checks, and the store has {@code Foresight}. */
    FORESIGHT,
    /** The workers ask for turns. */
    TURNS,
    /** The workers do not ask freno. */
    NONE;

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}
