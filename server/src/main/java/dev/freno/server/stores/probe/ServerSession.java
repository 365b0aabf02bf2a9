package dev.freno.server.stores.probe;

import dev.freno.core.reading.Reading;
import dev.freno.core.store.InstanceKey;
import dev.freno.server.stores.report.Writers;
import dev.freno.server.stores.topology.LatestWrite;
import dev.freno.server.stores.topology.ServerState;
import java.net.InetAddress;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A connection to a server. For one thread; everything blocks, for the store's deadline at most. After a {@link ServerException} it is
 * of no use.
 */
public interface ServerSession extends AutoCloseable {
    /**
     * Asks for a metric.
     *
     * @param metric its place among the store's
     * @param askedNanos the reading's instant
     * @return null where there is an answer that is no reading by itself, as the first of the two that a rate needs
     */
    @Nullable Reading ask(int metric, long askedNanos) throws ServerException;

    /**
     * Asks a primary for a metric of those that follow it and are no servers: each by its name.
     *
     * @param metric its place among the store's
     */
    default Map<InstanceKey, Follower> followers(int metric, long askedNanos) throws ServerException {
        throw new UnsupportedOperationException();
    }

    /** Whom the server follows, and how far it has come. */
    default ServerState look() throws ServerException {
        throw new UnsupportedOperationException();
    }

    /** Of a primary, how far it has come in writing. */
    default LatestWrite written() throws ServerException {
        throw new UnsupportedOperationException();
    }

    /** Of a primary, how much each account has written. */
    default Accounts accounts() throws ServerException {
        return new NotCounted("servers of this kind do not tell");
    }

    /** Where the server was found, null where that cannot change. */
    default @Nullable InetAddress address() {
        return null;
    }

    /** Sends again at once what the server has refused: somebody may have changed something. */
    default void tryAgain() {}

    /**
     * Ends what an earlier session may have left running on the server, which goes on with a question after nobody waits for the answer any more.
     *
     * @return whether it is over
     */
    default boolean ends(ServerSession earlier) throws ServerException {
        return true;
    }

    /** Ends it. Does not wait for the server. */
    @Override
    void close();

    /**
     * Something that follows a primary.
     *
     * @param isAbandoned whether nobody waits for it any more, so that it must not hold anybody up
     */
    record Follower(Reading reading, boolean isAbandoned) {}

    /** What a primary tells of the accounts that write. */
    sealed interface Accounts {}

    /**
     * How much they have written.
     *
     * @param server changes where another server answers, or the same one after a restart
     * @param written by account, without freno's own, since some time that stays the same until somebody resets it
     * @param log how much the log has grown since then, whoever wrote; 0 where nobody needs to know
     */
    record WrittenByAccount(Writers.Unit unit, String server, Map<String, Long> written, long log) implements Accounts {
        /** There may be one for each customer; of more it is not told who writes. */
        public static final int MAX_ACCOUNTS = 2_000;

        public WrittenByAccount {
            written = Map.copyOf(written);
        }
    }

    /** Why it does not tell, and what an operator can do about it. */
    record NotCounted(String why) implements Accounts {}
}
