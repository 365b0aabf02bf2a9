package dev.freno.server.stores.probe;

import dev.freno.core.reading.MetricReading;
import dev.freno.core.reading.ProbeFailureKind;
import dev.freno.core.reading.ReadingExplanation;
import dev.freno.server.net.MySqlFailure;
import dev.freno.server.net.ReconnectPolicy;
import dev.freno.server.topology.ServerStatus;
import java.io.IOException;
import java.net.ConnectException;

/**
 * A connection to a database server could not be made, or was lost. The message gives the reason, and names no account.
 */
public final class ServerException extends Exception {
    private static final long serialVersionUID = 1;

    private final ProbeFailureKind kind;

    @SuppressWarnings("serial") // this exception is never serialised
    private final ReadingExplanation why;

    private final ReconnectPolicy retry;
    private final boolean isUnresponsive;

    /**
     * Creates an exception with a reason that can carry advice for the operator.
     *
     * @param retry how soon another connection attempt may succeed
     */
    public ServerException(ProbeFailureKind kind, ReadingExplanation why, ReconnectPolicy retry) {
        this(kind, why, retry, false);
    }

    /** Creates an exception whose reason is plain text, without a cause that freno has advice for. */
    public ServerException(ProbeFailureKind kind, String detail, ReconnectPolicy retry) {
        this(kind, ReadingExplanation.of(detail), retry, false);
    }

    private ServerException(
            ProbeFailureKind kind, ReadingExplanation why, ReconnectPolicy retry, boolean isUnresponsive) {
        super(why.text(), null, false, false);
        this.kind = kind;
        this.why = why;
        this.retry = retry;
        this.isUnresponsive = isUnresponsive;
    }

    /**
     * Returns the exception for a server that could not be reached. Only "connection refused" proves that its machine
     * is up: a failed DNS lookup does not, because a dead machine may lose its name.
     */
    public static ServerException unreachable(IOException why) {
        return new ServerException(
                ProbeFailureKind.CONNECT,
                MySqlFailure.of(why).why(),
                ReconnectPolicy.SOON,
                !(why instanceof ConnectException));
    }

    public ProbeFailureKind kind() {
        return kind;
    }

    public ReconnectPolicy retryPolicy() {
        return retry;
    }

    /**
     * Returns whether the address did not respond at all, not even with a refusal: the machine or network may be down.
     */
    public boolean isUnresponsive() {
        return isUnresponsive;
    }

    public ReadingExplanation reason() {
        return why;
    }

    public String detail() {
        return why.text();
    }

    /** Converts this exception into a failed reading of a metric. */
    public MetricReading.Failure toFailedReading(long atNanos) {
        return new MetricReading.Failure(kind, why, atNanos);
    }

    /**
     * Converts this exception into the state of a server that is reachable but rejects the replication status query.
     */
    public ServerStatus toErrorServerStatus(String id) {
        return ServerStatus.ofError(id, kind, why);
    }
}
