package dev.freno.server.stores;

import dev.freno.core.position.Position;
import dev.freno.core.reading.FailureKind;
import dev.freno.core.reading.Note;
import dev.freno.core.reading.Reading;
import dev.freno.core.store.InstanceKey;
import dev.freno.server.net.Retry;
import dev.freno.server.stores.probe.ServerException;
import dev.freno.server.stores.probe.ServerSession;
import dev.freno.server.stores.topology.LatestWrite;
import dev.freno.server.stores.topology.ServerState;
import dev.freno.server.stores.topology.ServerState.Source;
import dev.freno.server.stores.topology.ServerState.Term;
import dev.freno.server.stores.topology.ServerState.View;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A server that says what the test has it say. */
class ScriptedServer {
    private static final Note SHUTDOWN = Note.of("Server shutdown in progress");

    final InstanceKey address;
    String id;
    /** Where it says that it runs. */
    String machine = "";

    List<Source> sources = List.of();

    @Nullable Position position = Applied.of("p", 0);

    /** What it says of its cluster; null for none. */
    @Nullable View view;

    /** Whether it knows by itself who leads; null if it does not. */
    @Nullable Term term;

    /** How many servers it says that it feeds. */
    int standbys;

    /** The position of its binary log, if that differs from {@link #position}. */
    @Nullable Position logged;

    /** Whether it answers probes with errors, as MySQL does while it shuts down. */
    boolean answersWithErrors;

    boolean isReadOnly;
    /** Whether it is to be asked for its lag, whatever its position. */
    boolean hasOwnSignal;

    @Nullable String note;
    /** Why it does not say whom it follows; null if it does. */
    @Nullable FailureKind hidesSources;

    /** What it says when it is asked for a number. */
    double number;

    /** What it tells of those that follow it besides servers. */
    Map<InstanceKey, ServerSession.Follower> followers = Map.of();

    /** Why it has none; null if it has. */
    @Nullable FailureKind hasNoNumber;

    /** Why there is no connection to it; null if there is. */
    @Nullable ServerException refuses;

    /** What becomes of the connections that are there; null if they live. */
    @Nullable ServerException breaks;

    @Nullable InetAddress foundAt;
    /** What it was asked, in words. */
    final List<String> asked = new ArrayList<>();

    int open;

    ScriptedServer(int port) {
        this.address = new InstanceKey("db", port);
        this.id = "id" + port;
    }

    static ServerException failure(FailureKind kind, Retry retry) {
        return new ServerException(kind, kind.text(), retry);
    }

    ScriptedServer follows(ScriptedServer... others) {
        sources = Arrays.stream(others)
                .map(other -> new Source(other.address, other.id, true))
                .toList();
        return this;
    }

    /** Takes as long as an answer takes. */
    void answer(String question) throws ServerException {
        asked.add(question);
    }

    /** Called when it has answered, and nobody has heard it yet. */
    void answered() {}

    long count(String question) {
        return asked.stream().filter(question::equals).count();
    }

    ServerSession connect() throws ServerException {
        answer("connect");
        if (refuses != null) {
            throw refuses;
        }
        open++;
        return new ServerSession() {
            private final @Nullable InetAddress at = foundAt;

            private void answers(String question) throws ServerException {
                answer(question);
                if (breaks != null) {
                    ServerException broken = breaks;
                    throw broken;
                }
            }

            @Override
            public Reading ask(int metric, long askedNanos) throws ServerException {
                answers("ask " + metric);
                Reading answer = hasNoNumber == null
                        ? new Reading.Value(number, askedNanos)
                        : new Reading.Failure(hasNoNumber, hasNoNumber.text(), askedNanos);
                answered();
                return answer;
            }

            @Override
            public Map<InstanceKey, ServerSession.Follower> followers(int metric, long askedNanos)
                    throws ServerException {
                answers("followers " + metric);
                return followers;
            }

            @Override
            public ServerState readReplicationState() throws ServerException {
                answers("look");
                if (answersWithErrors) {
                    return ServerState.refusing(id, FailureKind.QUERY, SHUTDOWN).on(machine);
                }
                if (hidesSources != null) {
                    return ServerState.refusing(id, hidesSources, Note.of(hidesSources.text()));
                }
                boolean tells = !sources.isEmpty() || view != null || term != null;
                ServerState answer = new ServerState(
                                id,
                                sources,
                                tells ? position : null,
                                hasOwnSignal,
                                note == null ? null : Note.of(note),
                                null,
                                term,
                                null,
                                view)
                        .on(machine)
                        .feeding(standbys);
                answered();
                return answer;
            }

            @Override
            public LatestWrite readLatestWrite() throws ServerException {
                answers("written");
                LatestWrite answer = answersWithErrors
                        ? LatestWrite.failed(SHUTDOWN)
                        : new LatestWrite(logged == null ? position : logged, isReadOnly);
                answered();
                return answer;
            }

            @Override
            public @Nullable InetAddress address() {
                return at;
            }

            @Override
            public void close() {
                open--;
            }
        };
    }
}
