package dev.freno.server.sources;

import dev.freno.server.net.FetchException;
import java.time.Duration;

/** Discovers the current hosts of one store. Thread-safe; the inventory runs only one fetch at a time. */
public interface HostSource {
    /** The timeout of one fetch, for host sources that have no configurable timeout. */
    Duration USUAL_DEADLINE = Duration.ofSeconds(5);

    /**
     * Fetches the current host list, blocking the calling thread.
     *
     * @param deadline the time limit for the whole fetch, including reading response bodies
     * @throws FetchException with a message for the operator
     */
    HostList fetch(Duration deadline) throws FetchException;

    /** Returns the timeout that the inventory applies to each fetch from this host source. */
    default Duration deadline() {
        return USUAL_DEADLINE;
    }

    /** Describes this host source for logs and reports, without secrets, for example {@code the configuration}. */
    String describe();
}
