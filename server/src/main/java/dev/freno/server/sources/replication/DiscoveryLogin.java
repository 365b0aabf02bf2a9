package dev.freno.server.sources.replication;

import dev.freno.core.reading.KnownProblem;
import dev.freno.core.reading.ProbeFailureKind;
import dev.freno.core.reading.ReadingExplanation;
import dev.freno.core.store.InstanceKey;
import dev.freno.core.time.TimeSource;
import dev.freno.server.net.ReconnectPolicy;
import dev.freno.server.net.ServerLoginProvider;
import dev.freno.server.net.SqlConnection;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** The settings of a kind of database, as far as host discovery needs them to log in as the store's probes do. */
public interface DiscoveryLogin {
    /**
     * Connects to a server and logs in.
     *
     * @param timeout the time limit for the TCP connection, and for each query
     */
    SqlConnection openConnection(InstanceKey server, Duration timeout, TimeSource moments) throws LoginException;

    /** Returns the source of the logins if the password can change while the store runs, as in an option file. */
    default @Nullable ServerLoginProvider logins() {
        return null;
    }

    /** Returns whether {@code Primary} is set, so that discovery follows replication only downwards. */
    boolean isPrimaryConfigured();

    /** A server is unreachable, or refuses the login. The message has the reason. */
    final class LoginException extends Exception {
        private static final long serialVersionUID = 1;

        private final ProbeFailureKind kind;
        private final ReconnectPolicy retry;
        private final @Nullable KnownProblem problem;
        private final long connectionId;

        public LoginException(ProbeFailureKind kind, String detail, ReconnectPolicy retry) {
            this(kind, ReadingExplanation.of(detail), retry);
        }

        public LoginException(ProbeFailureKind kind, ReadingExplanation why, ReconnectPolicy retry) {
            this(kind, why, retry, -1);
        }

        /** Creates the exception for a login to which a MySQL server had already given a connection id. */
        public LoginException(ProbeFailureKind kind, ReadingExplanation why, ReconnectPolicy retry, long connectionId) {
            super(why.text(), null, false, false);
            this.problem = why.cause();
            this.connectionId = connectionId;
            this.kind = kind;
            this.retry = retry;
        }

        ProbeFailureKind kind() {
            return kind;
        }

        boolean isFromRunningServer() {
            return kind.isLoginRefused() || problem == KnownProblem.OFFLINE_MODE;
        }

        boolean isAtConnectionLimit() {
            return problem == KnownProblem.NO_CONNECTION_LEFT;
        }

        ReadingExplanation reason() {
            return new ReadingExplanation(String.valueOf(getMessage()), problem);
        }

        long connectionId() {
            return connectionId;
        }

        ReconnectPolicy retryPolicy() {
            return retry;
        }
    }

    /** Returns the database whose logical subscribers count as replicas; empty if the replicas do not depend on a database. */
    default String subscribedDatabase() {
        return "";
    }
}
