package dev.freno.server.sources.replication;

import dev.freno.core.store.InstanceKey;
import dev.freno.core.time.TimeSource;
import dev.freno.server.config.Secret;
import dev.freno.server.net.ConnectionBudget;
import dev.freno.server.net.ServerLoginProvider;
import dev.freno.server.net.SqlConnection;
import dev.freno.server.sources.replication.DiscoveryLogin.LoginException;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/** Opens the connections of a store's discovery. A slow login continues while further rounds run. Thread-safe. */
record DiscoveryConnector(
        DiscoveryLogin login, Duration probeDeadline, ConnectionBudget.Share connections, TimeSource moments) {
    /** For how long a round waits for a login, and the least time limit for a query. */
    static final Duration ROUND_TIMEOUT = Duration.ofSeconds(3);

    /** Returns the present password of an option file or a password file; a configured one never changes. */
    Secret readPassword(InstanceKey server) {
        ServerLoginProvider logins = login.logins();
        try {
            return logins == null ? Secret.NONE : logins.loginFor(server).password();
        } catch (IOException unusableFile) {
            return Secret.NONE; // the login fails in the same way, and reports the file
        }
    }

    PendingLogin startLogin(InstanceKey server, Executor threads) {
        Duration timeout = probeDeadline.compareTo(ROUND_TIMEOUT) > 0 ? probeDeadline : ROUND_TIMEOUT;
        PendingLogin pending = new PendingLogin(
                new CompletableFuture<>(), readPassword(server), moments.now().nanos());
        threads.execute(() -> {
            try {
                pending.result.complete(connections.call(() -> login.openConnection(server, timeout, moments)));
            } catch (LoginException | RuntimeException | Error failed) {
                pending.result.completeExceptionally(failed);
            }
        });
        return pending;
    }

    record PendingLogin(CompletableFuture<SqlConnection> result, Secret password, long startNanos) {
        /** Returns the connection; null if the login is still running after this time. */
        @Nullable SqlConnection await(Duration time) throws LoginException {
            try {
                return result.get(time.toNanos(), TimeUnit.NANOSECONDS);
            } catch (TimeoutException late) {
                return null;
            } catch (InterruptedException stopped) {
                Thread.currentThread().interrupt();
                return null;
            } catch (ExecutionException failed) {
                if (failed.getCause() instanceof LoginException refused) {
                    throw refused;
                }
                return result.join(); // rethrows the unchecked exception
            }
        }

        /** Closes the connection as soon as the login has succeeded. */
        void discard() {
            var _ = result.thenAccept(SqlConnection::close);
        }
    }
}
