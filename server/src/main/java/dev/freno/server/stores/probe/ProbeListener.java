package dev.freno.server.stores.probe;

/** Chooses the next probe for a {@link ProbeLoop}, and receives the results. The store implements it. Thread-safe. */
public interface ProbeListener {
    /** Returns the next probe that a probe loop must run on its server, and when that probe is due. */
    ProbeRequest nextProbe(ProbeLoop loop);

    /**
     * Records the result of a probe, and returns the instant at which the next probe is due.
     *
     * @param askedNanos an instant before the probe was sent
     * @throws ServerException if the server does not belong to the store
     */
    long acceptProbeResult(ProbeLoop loop, ProbeRequest request, ProbeResult answer, long askedNanos)
            throws ServerException;

    /** Records that a probe loop has connected to its server and logged in. */
    void onConnected(ProbeLoop loop);

    /**
     * Records that a probe loop could not connect to its server, or has lost the connection.
     *
     * @param beganNanos when the failed attempt began
     */
    void onConnectionFailed(ProbeLoop loop, ServerException lost, long beganNanos);
}
