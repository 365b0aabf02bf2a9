package dev.freno.server.sources.replication;

import dev.freno.core.reading.ProbeFailureKind;
import dev.freno.core.store.InstanceKey;
import dev.freno.core.time.TimeSource;
import dev.freno.server.config.Secret;
import dev.freno.server.config.TextSanitizer;
import dev.freno.server.net.Backoff;
import dev.freno.server.net.LoginRenewal;
import dev.freno.server.net.ReconnectPolicy;
import dev.freno.server.net.ServerLoginProvider;
import dev.freno.server.net.SqlConnection;
import dev.freno.server.topology.ServerIdentity;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reads a report from each address at most once in a round of discovery, and keeps the connections between rounds. Not
 * thread-safe.
 *
 * @param <R> the report of one server
 */
final class ServerPoller<R extends ServerPoller.Report> implements AutoCloseable {
    /** The time limit for a login, and for each query. */
    static final Duration TIMEOUT = Duration.ofSeconds(3);

    private static final Duration PAUSE_AFTER_TIMEOUT = Duration.ofSeconds(15);
    /** Keeps refused logins from flooding a server's error log. */
    private static final Backoff.Pauses AFTER_REFUSAL =
            new Backoff.Pauses(Duration.ofMillis(500), Duration.ofSeconds(8));

    private static final Backoff.Pauses AFTER_ABORT = ReconnectPolicy.RARELY.pauses();

    private static final int MAX_PARALLEL_POLLS = 32;

    private final DiscoveryLogin login;
    private final ReportReader<R> reader;
    private final TimeSource moments;
    private final Map<InstanceKey, Session> sessions = new ConcurrentHashMap<>();
    private final Map<InstanceKey, Session> polledInRound = new HashMap<>();
    private final ExecutorService threads = Executors.newCachedThreadPool(
            Thread.ofPlatform().daemon().name("freno-discovery-", 0).factory());

    /** The result of polling a database server: its identity, its replication sources and its replicas. */
    interface Report {
        ServerIdentity identity();

        /** Returns the addresses from which the server replicates. */
        List<InstanceKey> sources();

        /** Returns whether the account lacked a privilege. A global {@code GRANT} affects only new sessions. */
        boolean lacksPrivilege();
    }

    @FunctionalInterface
    interface ReportReader<R> {
        R read(SqlConnection connection) throws SQLException;
    }

    /**
     * Why an address gave no report, and since when it has given none.
     *
     * @param isServerRunning whether a server has refused the login, or has accepted it and then failed a query
     */
    record PollFailure(
            ProbeFailureKind kind, String detail, long sinceNanos, boolean hasEverAnswered, boolean isServerRunning) {}

    ServerPoller(DiscoveryLogin login, ReportReader<R> reader, TimeSource moments) {
        this.login = login;
        this.reader = reader;
        this.moments = moments;
    }

    /** Starts a round, and closes the connections to the addresses that the last round did not need. */
    void startRound() {
        sessions.values().stream()
                .filter(session -> !polledInRound.containsKey(session.address))
                .forEach(Session::disconnect);
        // Removing a session soon after an aborted login would shorten its pauses.
        long recentNanos = moments.now().nanos() - 2 * AFTER_ABORT.longest().toNanos();
        sessions.values()
                .removeIf(session -> !polledInRound.containsKey(session.address)
                        && !session.abortedLogins.hasFailedSince(recentNanos));
        polledInRound.clear();
    }

    /**
     * Makes the next poll of these addresses, and of all replication sources, log in anew if the connection is old. A
     * Kubernetes Service or a TCP proxy can lead to another server while the open connections stay with the former one.
     */
    void renewOldConnections(Collection<InstanceKey> seeds) {
        long nowNanos = moments.now().nanos();
        Stream<InstanceKey> sources = sessions.values().stream()
                .flatMap(session -> Stream.ofNullable(session.report))
                .flatMap(report -> report.sources().stream());
        Stream.concat(seeds.stream(), sources)
                .flatMap(address -> Stream.ofNullable(sessions.get(address)))
                .filter(session -> session.renewal != null && session.renewal.isDue(nowNanos))
                .forEach(session -> session.isRenewalDue = true);
    }

    /** Ends the long pauses after aborted logins. Unlike the other methods, this one may be called from any thread. */
    void retryAbortedLogins() {
        sessions.values().forEach(session -> session.abortedLogins.cancelPause());
    }

    /** Polls those of the addresses that this round has not polled yet, side by side. */
    void poll(Collection<InstanceKey> addresses) {
        List<Session> due = addresses.stream()
                .distinct()
                .filter(address -> !polledInRound.containsKey(address))
                .map(address -> sessions.computeIfAbsent(address, Session::new))
                .toList();
        due.forEach(session -> polledInRound.put(session.address, session));
        for (int first = 0; first < due.size(); first += MAX_PARALLEL_POLLS) {
            CompletableFuture.allOf(due.subList(first, Math.min(due.size(), first + MAX_PARALLEL_POLLS)).stream()
                            .map(session -> CompletableFuture.runAsync(session::poll, threads))
                            .toArray(CompletableFuture<?>[]::new))
                    .join();
        }
    }

    /**
     * Polls like {@link #poll}, but only now and then an address that has let an attempt time out. A former primary may
     * be switched off for good, and must not slow down every round.
     */
    void pollSparingly(Collection<InstanceKey> addresses) {
        long nowNanos = moments.now().nanos();
        for (InstanceKey address : addresses) {
            Session session = sessions.get(address);
            if (session != null && session.hasTimedOutRecently(nowNanos)) {
                polledInRound.put(address, session);
            }
        }
        poll(addresses);
    }

    /** Returns this round's report from an address; null if the address gave none, or was not polled. */
    @Nullable R reportOf(InstanceKey address) {
        Session session = polledInRound.get(address);
        return session == null ? null : session.report;
    }

    /** Returns why an address gave no report in this round; null if it gave one, or was not polled. */
    @Nullable PollFailure failureOf(InstanceKey address) {
        Session session = polledInRound.get(address);
        return session == null ? null : session.failure;
    }

    /** Returns whether an address gave a report at its previous poll, but none in this round. */
    boolean hasJustStoppedAnswering(InstanceKey address) {
        Session session = polledInRound.get(address);
        return session != null && session.hadReport && session.report == null;
    }

    /**
     * Returns since when an address that has answered before rejects freno's account, even if an older connection still
     * gives reports; otherwise null. A connection limit does not count, because busy servers reach theirs. Nor does
     * a rejection by the very server of the older connection, as after a change of the password.
     */
    @Nullable PollFailure rejectionOf(InstanceKey address) {
        Session session = polledInRound.get(address);
        return session == null ? null : session.rejection;
    }

    @Override
    public void close() {
        sessions.values().forEach(Session::disconnect);
        threads.shutdown();
    }

    private final class Session {
        private final InstanceKey address;
        private final Backoff nextLogin = new Backoff();
        private final Backoff abortedLogins = new Backoff();
        private @Nullable SqlConnection connection;
        private @Nullable LoginRenewal renewal;
        private @Nullable R report;
        private @Nullable PollFailure failure;
        private @Nullable PollFailure rejection;
        private boolean hasEverAnswered;
        private boolean hadReport;
        private boolean isRenewalDue;
        private long attemptStartNanos;
        private long attemptEndNanos;

        Session(InstanceKey address) {
            this.address = address;
        }

        boolean hasTimedOutRecently(long nowNanos) {
            return failure != null
                    && attemptEndNanos - attemptStartNanos >= TIMEOUT.toNanos() / 2
                    && nowNanos - attemptEndNanos < PAUSE_AFTER_TIMEOUT.toNanos();
        }

        void poll() {
            hadReport = report != null;
            attemptStartNanos = moments.now().nanos();
            boolean mayLogIn = nextLogin.isDue(attemptStartNanos) && abortedLogins.isDue(attemptStartNanos);
            boolean needsNewLogin = isRenewalDue || (report != null && report.lacksPrivilege());
            if (mayLogIn && needsNewLogin && connection != null && renewal != null) {
                renewConnection(connection, renewal);
            }
            // A kept connection may have broken in a restart of the server, so a second attempt follows at once.
            boolean hadConnection = connection != null;
            if ((hadConnection || mayLogIn) && !readReport() && hadConnection) {
                readReport();
            }
            attemptEndNanos = moments.now().nanos();
        }

        /** Replaces the connection if a new login succeeds. A DNS outage or a full proxy must not end a working one. */
        private void renewConnection(SqlConnection working, LoginRenewal attempts) {
            isRenewalDue = false;
            if (!attempts.tryBeginLogin(readPassword(), attemptStartNanos)) {
                return;
            }
            OptionalLong idBefore = working.readNewestConnectionId();
            try {
                var _ = logIn();
            } catch (DiscoveryLogin.LoginException failed) {
                attempts.recordFailure(failed.reason(), failed.retryPolicy());
                boolean isSameServer = failed.connectionId() > idBefore.orElse(Long.MAX_VALUE)
                        && failed.connectionId()
                                <= working.readNewestConnectionId().orElse(0);
                if (isSameServer) {
                    rejection = null;
                }
            }
        }

        /** Returns the present password of an option file or a password file; a configured one never changes. */
        private Secret readPassword() {
            ServerLoginProvider logins = login.logins();
            try {
                return logins == null ? Secret.NONE : logins.loginFor(address).password();
            } catch (IOException unusableFile) {
                return Secret.NONE; // the login fails in the same way, and reports the file
            }
        }

        private SqlConnection logIn() throws DiscoveryLogin.LoginException {
            long loginNanos = moments.now().nanos();
            Secret password = readPassword();
            isRenewalDue = false;
            nextLogin.recordFailure(loginNanos, AFTER_REFUSAL);
            try {
                SqlConnection opened = login.openConnection(address, TIMEOUT, moments);
                if (renewal != null) {
                    renewal.recordSuccess();
                }
                disconnect();
                connection = opened;
                renewal = new LoginRenewal(address, opened, password, loginNanos);
                rejection = null;
                abortedLogins.reset();
                return opened;
            } catch (DiscoveryLogin.LoginException refused) {
                if (!refused.kind().isLoginRefused() || refused.retryPolicy() == ReconnectPolicy.RARELY) {
                    // Pause only after a refused login. A server that was down must be found as soon as it is back,
                    // and an aborted login has its own, longer pauses.
                    nextLogin.reset();
                }
                if (refused.retryPolicy() == ReconnectPolicy.RARELY) {
                    abortedLogins.recordFailure(attemptStartNanos, AFTER_ABORT);
                }
                boolean isRejected =
                        hasEverAnswered && refused.kind().isLoginRefused() && !refused.isAtConnectionLimit();
                rejection = isRejected ? toFailure(refused.kind(), refused, rejection) : null;
                throw refused;
            }
        }

        private boolean readReport() {
            try {
                R latest = reader.read(connection == null ? logIn() : connection);
                report = latest;
                failure = null;
                hasEverAnswered = true;
                if (!latest.lacksPrivilege()) {
                    nextLogin.reset();
                }
                return true;
            } catch (DiscoveryLogin.LoginException refused) {
                recordFailure(refused.kind(), refused);
            } catch (SQLException | IllegalArgumentException failed) {
                recordFailure(ProbeFailureKind.QUERY, failed);
            }
            return false;
        }

        private void recordFailure(ProbeFailureKind kind, Exception cause) {
            disconnect();
            report = null;
            failure = toFailure(kind, cause, failure);
        }

        private PollFailure toFailure(ProbeFailureKind kind, Exception cause, @Nullable PollFailure earlier) {
            return new PollFailure(
                    kind,
                    TextSanitizer.sanitizeLine(Objects.requireNonNullElse(cause.getMessage(), kind.description())
                            .replaceFirst("^\\(conn=-?\\d+\\) ", "")),
                    earlier == null ? moments.now().nanos() : earlier.sinceNanos(),
                    hasEverAnswered,
                    !(cause instanceof DiscoveryLogin.LoginException failedLogin) || failedLogin.isFromRunningServer());
        }

        void disconnect() {
            if (connection != null) {
                connection.close();
                connection = null;
                renewal = null;
            }
        }
    }
}
