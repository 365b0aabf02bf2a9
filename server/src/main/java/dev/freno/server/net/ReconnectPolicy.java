package dev.freno.server.net;

import java.time.Duration;

/** The back-off policy for reconnecting to a database server. The delay doubles with each attempt, up to a maximum. */
public enum ReconnectPolicy {
    /** Retries quickly after a transient failure, so that a host that has recovered is probed again within a second. */
    SOON(Duration.ofMillis(50), Duration.ofMillis(800)),
    /**
     * Retries slowly, because each attempt burdens the server: it is out of connections, a probe still hangs there, or
     * it is not a database. A recovery is still noticed within seconds.
     */
    SLOWLY(Duration.ofMillis(100), Duration.ofSeconds(5)),
    /** Retries after up to a minute, because the server refuses the login until an operator changes something. */
    LATER(Duration.ofSeconds(1), Duration.ofMinutes(1)),
    /**
     * Retries after up to 15 minutes, because freno had to abort the login. After {@code max_connect_errors} aborted
     * logins in a row (100 by default), MySQL blocks all programs on this machine. At this rate, that takes a day.
     */
    RARELY(Duration.ofSeconds(1), Duration.ofMinutes(15));

    @SuppressWarnings("ImmutableEnumChecker") // a record of two durations
    private final Backoff.Pauses pauses;

    ReconnectPolicy(Duration first, Duration longest) {
        this.pauses = new Backoff.Pauses(first, longest);
    }

    /**
     * Returns whether the failure is of a kind, such as a wrong password, that makes every reconnect fail until an
     * operator changes something.
     */
    public boolean needsOperatorAction() {
        return this == LATER || this == RARELY;
    }

    public Backoff.Pauses pauses() {
        return pauses;
    }
}
