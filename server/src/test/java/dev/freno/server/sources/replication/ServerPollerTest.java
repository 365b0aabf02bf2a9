package dev.freno.server.sources.replication;

import static dev.freno.lab.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.reading.ProbeFailureKind;
import dev.freno.core.store.InstanceKey;
import dev.freno.core.time.Moment;
import dev.freno.core.time.TimeSource;
import dev.freno.server.config.Secret;
import dev.freno.server.config.TlsSettings;
import dev.freno.server.net.ConnectionBudget;
import dev.freno.server.net.ReconnectPolicy;
import dev.freno.server.net.RenewalLimit;
import dev.freno.server.net.SqlConnection;
import dev.freno.server.stores.mysql.MySqlSettings;
import dev.freno.server.stores.mysql.ScriptedMySqlServer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class ServerPollerTest {
    private final AtomicLong nowNanos = new AtomicLong();
    private final ScriptedMySqlServer server = ScriptedMySqlServer.of("8.4.0", _ -> ScriptedMySqlServer.number("1"))
            .requestingCleartextPassword();
    private final ServerPoller<MySqlReport> poller = createPoller(
            new MySqlSettings("freno", new Secret("pw"), "", TlsSettings.DISABLED, null, List.of(), null),
            () -> new Moment(nowNanos.get(), 0));

    static ServerPoller<MySqlReport> createPoller(DiscoveryLogin login, TimeSource moments) {
        return createPoller(login, ConnectionBudget.forService(moments), moments);
    }

    private static ServerPoller<MySqlReport> createPoller(
            DiscoveryLogin login, ConnectionBudget node, TimeSource moments) {
        var connections = node.shareOf("shop", ConnectionBudget.Purpose.MONITORING);
        return new ServerPoller<>(
                new DiscoveryConnector(login, Duration.ofSeconds(1), connections, moments),
                connection -> MySqlReportReader.read(
                        connection, new RecentDumpThreads(moments), new GhostChangelogLookup(moments)),
                moments);
    }

    @AfterEach
    void close() {
        poller.close();
        server.close();
    }

    /** Runs one round a second, and returns the seconds in which the server got a connection. */
    private List<Integer> runRounds(int seconds, int pollEvery) {
        List<Integer> loginSeconds = new ArrayList<>();
        for (int second = 0; second < seconds; second++) {
            int connectionsBefore = server.connectionCount();
            poller.startRound();
            if (second % pollEvery == 0) {
                poller.poll(List.of(server.key()));
                assertThat(poller.failureOf(server.key())).isNotNull();
            }
            if (server.connectionCount() > connectionsBefore) {
                loginSeconds.add(second);
            }
            nowNanos.addAndGet(Duration.ofSeconds(1).toNanos());
        }
        return loginSeconds;
    }

    @Test
    void pausesAfterAbortedLoginsDoubleUpToFifteenMinutes() {
        assertThat(runRounds(70, 1)).containsExactly(0, 1, 3, 7, 15, 31, 63);
        assertThat(runRounds(2800, 1).stream().map(second -> second + 70))
                .containsExactly(127, 255, 511, 1023, 1923, 2823);
    }

    @Test
    void pausesAlsoGrowForAnAddressThatSomeRoundsDoNotNeed() {
        assertThat(runRounds(100, 10)).containsExactly(0, 10, 20, 30, 40, 60);
    }

    @Test
    void reloadAllowsOneLoginAtOnce() {
        runRounds(70, 1);
        poller.retryAbortedLogins();
        assertThat(runRounds(70, 1)).containsExactly(0);
    }

    /** freno stayed with the former cluster after a Service had moved, because its connection stayed open. */
    @Test
    @Tag("slow")
    void onlyTheConnectionToASeedIsRenewed() {
        try (ScriptedMySqlServer seed = startAnsweringServer();
                ScriptedMySqlServer other = startAnsweringServer()) {
            for (int second = 0; second < 20; second++) {
                poller.startRound();
                poller.renewOldConnections(List.of(seed.key()), RenewalLimit.Queue.NORMAL);
                poller.poll(List.of(seed.key(), other.key()));
                assertThat(poller.reportOf(seed.key())).isNotNull();
                nowNanos.addAndGet(Duration.ofSeconds(1).toNanos());
            }
            assertThat(seed.connectionCount()).isEqualTo(4);
            assertThat(other.connectionCount()).isOne();
        }
    }

    /** Regression: 200 dormant stores logged in 24 times a second, and kept 400 threads for that. */
    @Test
    @Tag("slow")
    void dormantSeedWaitsForItsTurnToLogInButAFirstCheckDoesNot() {
        TimeSource moments = () -> new Moment(nowNanos.get(), 0);
        ConnectionBudget node = ConnectionBudget.forService(moments);
        var login = new MySqlSettings("freno", new Secret("pw"), "", TlsSettings.DISABLED, null, List.of(), null);
        try (ScriptedMySqlServer seed = startAnsweringServer();
                ServerPoller<MySqlReport> dormant = createPoller(login, node, moments)) {
            Consumer<RenewalLimit.Queue> runRoundAfterPause = queue -> {
                nowNanos.addAndGet(Duration.ofSeconds(10).toNanos());
                dormant.startRound();
                dormant.renewOldConnections(List.of(seed.key()), queue);
                dormant.poll(List.of(seed.key()));
                assertThat(dormant.reportOf(seed.key())).isNotNull();
            };
            runRoundAfterPause.accept(RenewalLimit.Queue.BACKGROUND);
            // Other stores reserve the slots of the next 45 s.
            for (int store = 0; store < 450; store++) {
                var _ = node.discoveryRenewals().newReservation().tryTakeSlot(RenewalLimit.Queue.BACKGROUND, 0);
            }

            runRoundAfterPause.accept(RenewalLimit.Queue.BACKGROUND);
            assertThat(seed.connectionCount()).isOne();
            assertThat(dormant.addressesTestedUntilNanos(List.of(seed.key()))).isLessThan(nowNanos.get());

            runRoundAfterPause.accept(RenewalLimit.Queue.FIRST_CHECKS);
            assertThat(seed.connectionCount()).isEqualTo(2);
            assertThat(dormant.addressesTestedUntilNanos(List.of(seed.key()))).isGreaterThan(nowNanos.get());

            for (int round = 0; round < 3; round++) {
                runRoundAfterPause.accept(RenewalLimit.Queue.BACKGROUND);
            }
            assertThat(seed.connectionCount()).as("after the seed's own slot").isEqualTo(3);
        }
    }

    @Test
    void roundOnAVirtualThreadStartsNoPlatformThreads() throws InterruptedException {
        CompletableFuture<Thread> loginThread = new CompletableFuture<>();
        try (ServerPoller<MySqlReport> observed =
                createPollerWithDelay(_ -> loginThread.complete(Thread.currentThread()))) {
            Thread.ofVirtual().start(() -> observed.poll(List.of(server.key()))).join();
        }
        assertThat(loginThread.resultNow().isVirtual()).isTrue();
    }

    /** Returns a scripted server whose one row answers each query of discovery, including SHOW PROCESSLIST. */
    private static ScriptedMySqlServer startAnsweringServer() {
        ScriptedMySqlServer.Answer oneRow = new ScriptedMySqlServer.Answer.Rows(
                List.of("id", "value", "user", "host", "db", "command", "time", "state", "info"),
                List.of(List.of("1", "", "", "", "", "Binlog Dump", "", "", "")));
        return ScriptedMySqlServer.of("8.4.0", _ -> oneRow);
    }

    /** Creates a poller whose logins first run the given code, which may block. */
    private ServerPoller<MySqlReport> createPollerWithDelay(Consumer<InstanceKey> beforeLogin) {
        var settings = new MySqlSettings("freno", new Secret("pw"), "", TlsSettings.DISABLED, null, List.of(), null);
        DiscoveryLogin delayed = new DiscoveryLogin() {
            @Override
            public SqlConnection openConnection(InstanceKey address, Duration timeout, TimeSource moments)
                    throws LoginException {
                beforeLogin.accept(address);
                return settings.openConnection(address, timeout, moments);
            }

            @Override
            public boolean isPrimaryConfigured() {
                return false;
            }
        };
        return createPoller(delayed, () -> new Moment(nowNanos.get(), 0));
    }

    /** Regression: with connect-timeout=600, the first round waited ten minutes for a frozen replica. */
    @Test
    void roundStopsWaitingForAFirstLoginThatIsFarSlowerThanTheOthers() {
        CompletableFuture<Void> thaw = new CompletableFuture<>();
        try (ScriptedMySqlServer primary = startAnsweringServer();
                ServerPoller<MySqlReport> delayed = createPollerWithDelay(address -> {
                    if (address.equals(server.key())) {
                        nowNanos.addAndGet(Duration.ofSeconds(15).toNanos());
                        thaw.join();
                    }
                })) {
            delayed.startRound();
            delayed.poll(List.of(primary.key()));
            delayed.poll(List.of(server.key()));
            assertThat(delayed.reportOf(primary.key())).isNotNull();
            assertThat(delayed.failureOf(server.key()).kind()).isEqualTo(ProbeFailureKind.TIMEOUT);
        } finally {
            thaw.complete(null);
        }
    }

    /** Regression: a login to the former server, which had ended during a dormant store's pause, counted as a new one. */
    @Test
    @Tag("slow")
    void lateLoginTestsTheSeedOnlyAsOfItsStart() {
        AtomicReference<CompletableFuture<Void>> response =
                new AtomicReference<>(CompletableFuture.completedFuture(null));
        try (ScriptedMySqlServer seed = startAnsweringServer();
                ServerPoller<MySqlReport> delayed =
                        createPollerWithDelay(_ -> response.get().join())) {
            LongSupplier runRound = () -> {
                delayed.startRound();
                delayed.renewOldConnections(List.of(seed.key()), RenewalLimit.Queue.NORMAL);
                delayed.poll(List.of(seed.key()));
                return delayed.addressesTestedUntilNanos(List.of(seed.key()));
            };
            assertThat(runRound.getAsLong()).isGreaterThan(nowNanos.get());

            response.set(new CompletableFuture<>());
            nowNanos.addAndGet(Duration.ofMinutes(1).toNanos());
            long testedUntilNanos = runRound.getAsLong();
            assertThat(testedUntilNanos).as("while the login is running").isLessThan(nowNanos.get());

            response.get().complete(null);
            nowNanos.addAndGet(Duration.ofMinutes(1).toNanos());
            eventually("the late login", () -> runRound.getAsLong() > testedUntilNanos);
            assertThat(delayed.addressesTestedUntilNanos(List.of(seed.key()))).isLessThan(nowNanos.get());
            eventually("a new login", () -> runRound.getAsLong() > nowNanos.get());
        }
    }

    @Test
    void serverThatIsDownIsTriedInEachRound() {
        AtomicInteger attempts = new AtomicInteger();
        DiscoveryLogin unreachable = new DiscoveryLogin() {
            @Override
            public SqlConnection openConnection(InstanceKey address, Duration timeout, TimeSource moments)
                    throws LoginException {
                // The shutdown interrupts the TLS handshake of the first attempt.
                throw attempts.getAndIncrement() == 0
                        ? new LoginException(ProbeFailureKind.AUTH, "TLS failed", ReconnectPolicy.RARELY)
                        : new LoginException(ProbeFailureKind.CONNECT, "Connection refused", ReconnectPolicy.SOON);
            }

            @Override
            public boolean isPrimaryConfigured() {
                return false;
            }
        };
        try (ServerPoller<MySqlReport> downPoller = createPoller(unreachable, () -> new Moment(nowNanos.get(), 0))) {
            for (int second = 0; second < 20; second++) {
                downPoller.startRound();
                downPoller.poll(List.of(server.key()));
                nowNanos.addAndGet(Duration.ofSeconds(1).toNanos());
            }
        }
        assertThat(attempts).hasValue(20);
    }
}
