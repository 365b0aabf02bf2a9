package dev.freno.server.stores.probe;

import dev.freno.core.reading.FailureKind;
import dev.freno.core.reading.Note;
import dev.freno.core.reading.Reading;
import dev.freno.server.net.MySqlFailure;
import dev.freno.server.net.Retry;
import dev.freno.server.stores.topology.ServerState;
import java.io.IOException;
import java.net.ConnectException;

/** There is no connection to a server, or no longer one. The message says why, and names no account. */
public final class ServerException extends Exception {
    private static final long serialVersionUID = 1;

    private final FailureKind kind;

    @SuppressWarnings("serial") // nobody sends it anywhere
    private final Note why;

    private final Retry retry;
    private final boolean isSilence;

    /**
     * Why there is none.
     *
     * @param retry how soon another attempt may do better
     */
    public ServerException(FailureKind kind, Note why, Retry retry) {
        this(kind, why, retry, false);
    }

    /** The same where only people understand the reason. */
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
     * The server was not reached at all. Only a refusal proves that its machine is up: the name of a dead one may be
     * gone, too.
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

    /** Whether nobody answered, not even to refuse: the server's machine may be down, or the way to it. */
    public boolean isSilence() {
        return isSilence;
    }

    public Note why() {
        return why;
    }

    public String detail() {
        return why.text();
    }

    /** What it means for a metric, or for all of them. */
    public Reading.Failure reading(long atNanos) {
        return new Reading.Failure(kind, why, atNanos);
    }

    /** What it says of a server that answers, but not to this question. */
    public ServerState refusal(String id) {
        return ServerState.refusing(id, kind, why);
    }
}
