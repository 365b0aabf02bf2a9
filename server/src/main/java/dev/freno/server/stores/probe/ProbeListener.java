package dev.freno.server.stores.probe;

/** Chooses the next probe for a {@link ServerLoop}, and receives the results. The store implements it. Thread-safe. */
public interface ProbeListener {
    /** Returns the next probe that a probe loop must run on its server, and when that probe is due. */
    ProbeRequest next(ServerLoop from);

    /**
     * Records the result of a probe, and returns the instant at which the next probe is due.
     *
     * @param askedNanos an instant before the probe was sent
     * @throws ServerException if the server does not belong to the store
     */
    long accept(ServerLoop from, ProbeRequest request, ServerAnswer answer, long askedNanos) throws ServerException;

    /** Records that a probe loop has connected to its server and logged in. */
    void connected(ServerLoop to);

    /**
     * Records that a probe loop could not connect to its server, or has lost the connection.
     *
     * @param beganNanos when the failed attempt began
     */
    void failed(ServerLoop to, ServerException lost, long beganNanos);
}
