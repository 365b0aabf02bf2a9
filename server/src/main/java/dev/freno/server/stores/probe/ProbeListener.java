package dev.freno.server.stores.probe;

/** Chooses the next probe for a {@link ServerLoop}, and receives the results. The store implements it. Thread-safe. */
public interface ProbeListener {
    /** Returns the next probe of the loop's server, with the instant at which the probe is due. */
    ProbeRequest next(ServerLoop from);

    /**
     * Records the result of a probe, and returns the instant at which the next probe is due.
     *
     * @param askedNanos an instant before the probe was sent
     * @throws ServerException if the server does not belong to the store
     */
    long accept(ServerLoop from, ProbeRequest request, ServerAnswer answer, long askedNanos) throws ServerException;

    /** Records that the loop has connected to its server and logged in. */
    void connected(ServerLoop to);

    /**
     * Records that the loop could not connect to its server, or has lost the connection.
     *
     * @param beganNanos when the failed attempt began
     */
    void failed(ServerLoop to, ServerException lost, long beganNanos);
}
