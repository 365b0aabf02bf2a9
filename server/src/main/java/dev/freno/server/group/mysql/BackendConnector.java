package dev.freno.server.group.mysql;

import dev.freno.core.store.InstanceKey;
import dev.freno.core.time.TimeSource;
import dev.freno.server.config.NodeGroupSettings;
import dev.freno.server.config.PemFiles;
import dev.freno.server.config.PemFiles.PemException;
import dev.freno.server.net.Backoff;
import dev.freno.server.net.ConnectionBudget;
import dev.freno.server.net.LoginTimeout;
import dev.freno.server.net.MySqlConnection;
import dev.freno.server.net.MySqlConnector;
import dev.freno.server.net.MySqlFailure;
import dev.freno.server.net.ReconnectPolicy;
import java.io.IOException;
import java.net.InetAddress;
import java.net.SocketTimeoutException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens connections to the MySQL backend, the database that holds the group's lease and rules. After a refused login,
 * all callers share one backoff period. Thread-safe.
 */
final class BackendConnector {
    /**
     * The size limit of a query result from the MySQL backend, in bytes. It is enough for the maximum number of rules
     * with the longest names.
     */
    private static final int MAX_ANSWER_BYTES = 32 << 20;

    /**
     * The session settings of each backend connection: UTC, strict mode so that oversized values fail instead of being
     * truncated, short lock waits, and a {@code wait_timeout} of 5 s so that the server releases the locks of a dead
     * node. A wait for a row lock may take 2 s, because commands and renewals wait for each other's commits.
     */
    private static final String SESSION_SETTINGS = "SET SESSION time_zone = '+00:00', sql_mode ="
            + " 'STRICT_ALL_TABLES,NO_ENGINE_SUBSTITUTION', innodb_lock_wait_timeout = 2, lock_wait_timeout = 1,"
            + " wait_timeout = 5, autocommit = 1";

    private static final Logger LOG = LoggerFactory.getLogger(BackendConnector.class);

    private final InstanceKey address;
    private final MySqlConnector.Account account;
    private final String session;
    private final LoginTimeout loginTimeout;
    private final TimeSource moments;
    private final ConnectionBudget.Share connections;
    private @Nullable FutureTask<InetAddress> lookup;
    private @Nullable SQLException loginFailure;
    private final Backoff backoff = new Backoff();
    private final BackendLoginHistory logins = new BackendLoginHistory();

    /**
     * Validates the backend settings without connecting.
     *
     * @throws IllegalArgumentException if the CA file for TLS is unreadable; the message names the file
     */
    BackendConnector(NodeGroupSettings.MySqlBackend settings, TimeSource moments) {
        this(settings, LoginTimeout.DEFAULT, moments);
    }

    BackendConnector(NodeGroupSettings.MySqlBackend settings, Duration loginTimeout, TimeSource moments) {
        this.loginTimeout = new LoginTimeout(loginTimeout, "");
        this.address = new InstanceKey(settings.host(), settings.port());
        this.account =
                new MySqlConnector.Account(settings.user(), settings.password(), settings.schema(), "", settings.tls());
        this.session = SESSION_SETTINGS
                + (settings.collation().isEmpty() ? "" : ", collation_connection = " + settings.collation());
        this.moments = moments;
        this.connections = ConnectionBudget.forService(moments).shareOf("", ConnectionBudget.Purpose.BACKEND);
        Path ca = settings.tls().trustedCaFile();
        if (ca != null) {
            try {
                var _ = PemFiles.createTrustManager(ca);
            } catch (PemException e) {
                throw new IllegalArgumentException("TLS: " + e.getMessage(), e);
            }
        }
    }

    /**
     * Connects and logs in to the backend. Blocks; the timeout applies separately to each round trip, but the login may
     * take longer.
     */
    MySqlConnection connect(Duration timeout) throws SQLException {
        long beganNanos = beginConnectAttempt();
        try {
            resolveHost(timeout);
            MySqlConnection connection = logIn(timeout);
            try {
                connection.query(session);
            } catch (SQLException e) {
                connection.abort();
                throw e;
            }
            recordConnectAttempt(beganNanos, null);
            return connection;
        } catch (IOException unreachable) {
            SQLException failure = new SQLException(unreachable);
            recordConnectAttempt(beganNanos, failure);
            throw failure;
        } catch (SQLException e) {
            recordConnectAttempt(beganNanos, e);
            throw e;
        }
    }

    private MySqlConnection logIn(Duration timeout) throws SQLException {
        return logins.takeLoginBeyondBudget(nowNanos())
                ? openSession(timeout)
                : connections.call(() -> openSession(timeout));
    }

    private MySqlConnection openSession(Duration timeout) throws SQLException {
        LoginTimeout forLogin = logins.expectsQuickLogin(nowNanos()) ? LoginTimeout.LIKE_A_QUERY : loginTimeout;
        try {
            return new MySqlConnector(account, timeout, forLogin, MAX_ANSWER_BYTES, moments).connect(address);
        } catch (IOException unreachable) {
            throw new SQLException(unreachable);
        }
    }

    /**
     * Starts an attempt to connect to the MySQL backend, or rethrows the last login failure during its backoff period.
     * After that period one caller may try again, while the others keep getting the last failure.
     */
    private synchronized long beginConnectAttempt() throws SQLException {
        long now = nowNanos();
        if (loginFailure != null) {
            if (!backoff.isDue(now)) {
                throw loginFailure;
            }
            backoff.restartPause(now);
        }
        return now;
    }

    private synchronized void recordConnectAttempt(long beganNanos, @Nullable SQLException error) {
        ReconnectPolicy retry = error == null ? ReconnectPolicy.SOON : chooseBackoff(MySqlFailure.of(error));
        if (error == null) {
            logins.recordSuccess(nowNanos() - beganNanos);
        } else {
            logins.recordFailure(beganNanos, retry.needsOperatorAction());
        }
        if (retry == ReconnectPolicy.SOON) {
            loginFailure = null;
            backoff.reset();
        } else if (!backoff.hasFailedSince(beganNanos + 1)) {
            if (loginFailure == null && retry != ReconnectPolicy.SLOWLY) {
                LOG.warn(
                        "the {} refuses the login. It is tried again after {} s, and each time after twice as long, up to {}"
                                + " min. A restart tries at once",
                        this,
                        retry.pauses().first().toSeconds(),
                        retry.pauses().longest().toMinutes());
            }
            backoff.recordFailure(nowNanos(), retry.pauses());
            loginFailure = error;
        }
    }

    /**
     * Chooses the backoff after a failed connection attempt. Timeouts back off because a frozen MySQL server still
     * accepts connections, counts each abandoned login as an error, and blocks this host at {@code max_connect_errors}.
     */
    private static ReconnectPolicy chooseBackoff(MySqlFailure failure) {
        return switch (failure.kind()) {
            case TIMEOUT -> ReconnectPolicy.SLOWLY;
            case CONNECT -> ReconnectPolicy.SOON;
            default -> failure.retry();
        };
    }

    /**
     * Resolves the backend's host name on another thread with a timeout, because DNS can take half a minute. The JVM
     * caches the result, so the login does not wait for DNS again.
     */
    private void resolveHost(Duration timeout) throws IOException {
        FutureTask<InetAddress> pendingLookup;
        synchronized (this) {
            pendingLookup = lookup;
            if (pendingLookup == null || pendingLookup.isDone()) {
                pendingLookup = new FutureTask<>(() -> InetAddress.getByName(address.host()));
                lookup = pendingLookup;
                Thread.ofPlatform().daemon().name("freno-mysql-name").start(pendingLookup);
            }
        }
        try {
            pendingLookup.get(timeout.toMillis(), TimeUnit.MILLISECONDS);
        } catch (TimeoutException late) {
            throw new SocketTimeoutException(
                    "the name " + address.host() + " was not found within " + timeout.toMillis() + " ms");
        } catch (ExecutionException unknown) {
            throw new IOException(unknown.getCause());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted", e);
        }
    }

    long nowNanos() {
        return moments.now().nanos();
    }

    /** Describes the backend by its address, without credentials. */
    @Override
    public String toString() {
        return "MySQL backend at " + address;
    }
}
