package dev.freno.core.store;

import java.util.Set;

/**
 * A store's keys {@code Turns} and {@code TurnApps}.
 *
 * @param apps the normalized names of the apps whose plain checks take turns
 */
public record TurnSettings(Mode mode, Set<String> apps) {
    public static final TurnSettings DEFAULT = new TurnSettings(Mode.ON, Set.of());

    /** Which servers limit the turns. */
    public enum Mode {
        /** The replicas and the primary. */
        ON,
        REPLICAS,
        OFF
    }

    public TurnSettings {
        apps = Set.copyOf(apps);
    }
}
