package dev.freno.server.stores.probe;

import dev.freno.core.reading.FailureKind;
import dev.freno.core.reading.Note;
import dev.freno.core.reading.Reading;
import dev.freno.server.net.MySqlFailure;
import dev.freno.server.net.Retry;
import dev.freno.server.stores.topology.ServerState;
import java.io.IOException;
import java.net.ConnectException;

/**
 * A connection to a database server could not be made, or was lost. The message gives the reason, and names no account.
 */
public final class ServerException extends Exception {
    private static final long serialVersionUID = 1;

    private final FailureKind kind;

    @SuppressWarnings("serial") // this exception is never serialised
    private final Note why;

    private final Retry retry;
    private final boolean isSilence;

    /**
     * Creates an exception with a reason that can carry advice for the operator.
     *
     * @param retry how soon another connection attempt may succeed
     */
    public ServerException(FailureKind kind, Note why, Retry retry) {
        this(kind, why, retry, false);
    }

    /** Creates an exception whose reason is plain text, without a cause that freno has advice for. */
    public ServerException(FailureKind kind, String detail, Retry retry) {
        this(kind, Note.of(detail), retry, false);
    }

    private ServerException(FailureKind kind, Note why, Retry retry, boolean isSilence) {
        super(why.text(), null, false, false);
        this.kind = kind;
        this.why = why;
        this.retry = retry;
        this.isSilence = isSilence;
    }

    /**
     * Returns the exception for a server that could not be reached. Only "connection refused" proves that its machine
     * is up: a failed DNS lookup does not, because a dead machine may lose its name.
     */
    public static ServerException unreachable(IOException why) {
        return new ServerException(
                FailureKind.CONNECT, MySqlFailure.of(why).why(), Retry.SOON, !(why instanceof ConnectException));
    }

    public FailureKind kind() {
        return kind;
    }

    Retry retry() {
        return retry;
    }

    /**
     * Returns whether the address did not respond at all, not even with a refusal: the machine or network may be down.
     */
    public boolean isSilence() {
        return isSilence;
    }

    public Note why() {
        return why;
    }

    public String detail() {
        return why.text();
    }

    /** Converts this exception into a failed reading of a metric. */
    public Reading.Failure reading(long atNanos) {
        return new Reading.Failure(kind, why, atNanos);
    }

    /**
     * Converts this exception into the state of a server that is reachable but rejects the replication status query.
     */
    public ServerState refusal(String id) {
        return ServerState.refusing(id, kind, why);
    }
}
