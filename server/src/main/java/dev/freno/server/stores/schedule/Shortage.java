package dev.freno.server.stores.schedule;

import java.time.Duration;

/** The steps by which a node saves CPU while its probes are late. Each step includes the previous ones. */
public enum Shortage {
    NONE(100, Duration.ofMinutes(1)),
    /** Stores without checks become dormant even on a small node, and their rounds get rarer. */
    UNASKED_STORES_SLOWED(40, Duration.ofMinutes(1)),
    /** Paced stores are probed like other asked stores, and a store becomes dormant soon after its last check. */
    PACING_SUSPENDED(20, Duration.ofSeconds(2)),
    /** One round for each check is cheaper than continuous probes, unless the store gets several checks a second. */
    ONE_ROUND_FOR_EACH_CHECK(20, Duration.ofMillis(300));

    /** The number of servers that the rounds of all dormant stores may probe in a second. */
    final int serversPerSecond;

    /** The longest time without a check before a store counts as {@link DemandLevel#WATCHED}. */
    final Duration idleTimeout;

    Shortage(int serversPerSecond, Duration idleTimeout) {
        this.serversPerSecond = serversPerSecond;
        this.idleTimeout = idleTimeout;
    }

    boolean slowsAskedStores() {
        return compareTo(PACING_SUSPENDED) >= 0;
    }

    Shortage nextStep() {
        return switch (this) {
            case NONE -> UNASKED_STORES_SLOWED;
            case UNASKED_STORES_SLOWED -> PACING_SUSPENDED;
            case PACING_SUSPENDED, ONE_ROUND_FOR_EACH_CHECK -> ONE_ROUND_FOR_EACH_CHECK;
        };
    }

    Shortage previousStep() {
        return switch (this) {
            case NONE, UNASKED_STORES_SLOWED -> NONE;
            case PACING_SUSPENDED -> UNASKED_STORES_SLOWED;
            case ONE_ROUND_FOR_EACH_CHECK -> PACING_SUSPENDED;
        };
    }
}
