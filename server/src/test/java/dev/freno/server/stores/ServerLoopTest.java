package dev.freno.server.stores;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.reading.Aggregate;
import dev.freno.core.reading.Cause;
import dev.freno.core.reading.FailureKind;
import dev.freno.core.reading.Note;
import dev.freno.core.reading.Reading.Failure;
import dev.freno.core.store.Measure;
import dev.freno.core.store.MetricSpec;
import dev.freno.server.config.StoreConfig.ProbeSettings;
import dev.freno.server.events.Event;
import dev.freno.server.net.BoundedSocket;
import dev.freno.server.net.Retry;
import dev.freno.server.sources.StoreInventory.InventoryState;
import dev.freno.server.stores.probe.ServerException;
import dev.freno.server.stores.probe.ServerSettings;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** One server that is asked for a number. */
class ServerLoopTest {
    private static final Duration SECOND = Duration.ofSeconds(1);

    private final SteppedStore.Setup setup = new SteppedStore.Setup();
    private final ScriptedServer server = new ScriptedServer(1);
    private SteppedStore store = setup();

    private SteppedStore setup() {
        setup.lag = ServerSettings.Lag.OF_THE_SERVER;
        return setup.store();
    }

    private void probes(Duration longest, Duration cache) {
        setup.probe = new ProbeSettings(Duration.ofMillis(50), longest, cache, SECOND, Duration.ZERO);
        store.close();
        store = setup.store();
    }

    @AfterEach
    void close() {
        store.close();
    }

    private Aggregate found() {
        return store.live.state().aggregates().getFirst();
    }

    private long asked(Duration time) {
        long before = server.count("ask 0");
        store.pass(time);
        return server.count("ask 0") - before;
    }

    @Test
    void step_ofAServerFarBelowTheThreshold_asksRarelyOnceItHasSettled() {
        store.lists(server);
        assertThat(asked(SECOND)).isBetween(19L, 21L);
        store.pass(SECOND);
        assertThat(asked(Duration.ofSeconds(10))).isBetween(20L, 30L);
        server.number = 0.9;
        store.pass(SECOND);
        assertThat(asked(Duration.ofSeconds(10))).as("near the threshold").isBetween(190L, 210L);
    }

    @Test
    void step_whileAReadingIsCached_leavesTheServerAlone() {
        setup.threshold = 20;
        probes(Duration.ofMillis(50), Duration.ofSeconds(5));
        store.lists(server).pass(SECOND);
        assertThat(server.count("ask 0")).isEqualTo(1);
        store.store.leadershipChanged(false);
        store.store.leadershipChanged(true);
        assertThat(asked(SECOND)).as("whoever is in a hurry").isZero();
        assertThat(asked(Duration.ofSeconds(10))).isEqualTo(2);
    }

    /** Servers end connections that were idle, when they restart, and for other good reasons. */
    @Test
    void step_whenAnIdleConnectionIsBroken_makesAnotherAndSaysNothing() {
        store.lists(server).pass(SECOND);
        server.breaks = ScriptedServer.failure(FailureKind.QUERY, Retry.SOON);
        while (server.open > 0) {
            store.tick();
            if (server.count("connect") == 2) {
                break;
            }
            server.breaks = server.count("connect") > 1 ? null : server.breaks;
        }
        server.breaks = null;
        store.pass(SECOND);
        assertThat(store.allows()).isTrue();
    }

    @Test
    void step_whenTheNextConnectionBreaksToo_itIsAFailure() {
        store.lists(server).pass(SECOND);
        server.breaks = ScriptedServer.failure(FailureKind.QUERY, Retry.SOON);
        store.pass(SECOND);
        assertThat(found()).isInstanceOf(Aggregate.Failed.class);
        server.breaks = null;
        store.pass(SECOND);
        assertThat(store.allows()).isTrue();
        assertThat(server.open).as("connections").isEqualTo(1);
        assertThat(store.events).hasAtLeastOneElementOfType(Event.HostIsBack.class);
    }

    /** One metric that the account may not read, and that is only watched, made all others fail every five seconds. */
    @Test
    void step_whenAConnectionIsGivenUpForItsRights_makesAnotherAndSaysNothing() {
        setup.others =
                List.of(new MetricSpec("denied", 1, SECOND.toNanos(), Measure.NUMBER, false, MetricSpec.Ask.ALL, true));
        probes(Duration.ofMillis(500), Duration.ZERO);
        ScriptedServer denying = new ScriptedServer(1) {
            private long connectedNanos;

            @Override
            void answer(String question) throws ServerException {
                super.answer(question);
                connectedNanos = question.equals("connect") ? store.now : connectedNanos;
                if (question.equals("ask 1") && store.now - connectedNanos > SECOND.toNanos()) {
                    throw failure(FailureKind.AUTH, Retry.SOON);
                }
            }
        };
        store.lists(denying).pass(SECOND);
        for (int i = 0; i < 10_000; i++) {
            store.tick();
            assertThat(store.allows()).as("%s ms later", i).isTrue();
        }
        assertThat(denying.count("connect")).isBetween(8L, 12L);
    }

    /** A server bars the machine after a hundred logins that came to nothing. */
    @Test
    void step_whenTheLoginIsRefused_leavesTheServerAloneWhoeverAsks() {
        server.refuses =
                new ServerException(FailureKind.AUTH, new Note("TLS failed", Cause.BAD_CERTIFICATE), Retry.RARELY);
        store.lists(server);
        for (int i = 0; i < 600; i++) {
            store.pass(SECOND);
            store.store.leadershipChanged(i % 2 == 0);
        }
        assertThat(server.count("connect")).isBetween(5L, 12L);
        assertThat(store.store
                        .report(new InventoryState("static", 1, 0L, null, null))
                        .hosts()
                        .getFirst()
                        .getFirst()
                        .reading())
                .isInstanceOfSatisfying(Failure.class, failure -> {
                    assertThat(failure.detail()).containsPattern("; freno logs in again at 00:1\\d UTC");
                    // Defect: with these words, the advice was the one for any refused login.
                    assertThat(failure.cause()).isEqualTo(Cause.BAD_CERTIFICATE);
                });
        server.refuses = null;
        store.store.tryAgain();
        store.pass(Duration.ofMillis(100));
        assertThat(found()).isInstanceOf(Aggregate.Collected.class);
    }

    @Test
    void step_whenThereIsNoConnection_triesAboutOnceASecond() {
        server.refuses = ScriptedServer.failure(FailureKind.CONNECT, Retry.SOON);
        store.lists(server).pass(Duration.ofSeconds(100));
        assertThat(server.count("connect")).isBetween(120L, 260L);
        assertThat(store.events.stream().filter(Event.HostFails.class::isInstance))
                .hasSize(1);
    }

    /**
     * The defect: a MySQL that was frozen for 140 s found a hundred connections that were given up, and barred the
     * machine.
     */
    @Test
    void step_whileLoginsEndInSilence_makesFewConnectionsAndOneNoticesTheEnd() {
        AtomicBoolean isFrozen = new AtomicBoolean(true);
        ScriptedServer frozen = new ScriptedServer(1) {
            @Override
            void answer(String question) throws ServerException {
                super.answer(question);
                for (boolean waits = true; isFrozen.get() && question.equals("connect"); ) {
                    if (!waits) {
                        throw failure(FailureKind.TIMEOUT, Retry.SOON);
                    }
                    store.pass(SECOND);
                    waits = BoundedSocket.PATIENCE.get().getAsBoolean();
                }
            }
        };
        store.lists(frozen).pass(Duration.ofMinutes(1));
        assertThat(frozen.count("connect")).isLessThan(10);
        assertThat(found()).as("it goes on to fail").isInstanceOf(Aggregate.Failed.class);
        store.pass(Duration.ofMinutes(30));
        assertThat(frozen.count("connect")).isLessThan(20);
        isFrozen.set(false);
        store.pass(SECOND.multipliedBy(2));
        assertThat(store.allows()).isTrue();
    }

    /** The defect: a server that let freno in and hung at each question got one a second, until it was full. */
    @Test
    void step_whileQuestionsEndInSilence_asksMoreAndMoreRarely() {
        store.lists(server).pass(SECOND);
        server.breaks = ScriptedServer.failure(FailureKind.TIMEOUT, Retry.SOON);
        store.pass(Duration.ofMinutes(10));
        assertThat(server.count("connect")).isLessThan(300);
        server.breaks = null;
        store.pass(SECOND.multipliedBy(6));
        assertThat(store.allows()).isTrue();
    }

    /** The loop of a server must not end, or the server would be lost until freno starts again. */
    @Test
    void step_whenADriverHasABug_goesOn() {
        ScriptedServer broken = new ScriptedServer(1) {
            @Override
            void answer(String question) throws ServerException {
                super.answer(question);
                if (asked.size() < 5) {
                    throw new StackOverflowError();
                }
            }
        };
        store.lists(broken).pass(Duration.ofSeconds(5));
        assertThat(store.allows()).isTrue();
    }

    /** The old server lived on, and freno went on to ask it. */
    @Test
    void step_whenTheNameStandsForAnotherServer_thatIsWatchedWithinAMinute() throws UnknownHostException {
        InetAddress before = InetAddress.getByAddress(new byte[] {127, 0, 0, 2});
        InetAddress after = InetAddress.getByAddress(new byte[] {127, 0, 0, 3});
        server.foundAt = before;
        store.namesMean(before);
        store.lists(server).pass(Duration.ofMinutes(5));
        assertThat(server.count("connect")).isEqualTo(1);
        server.foundAt = after;
        store.namesMean(after);
        store.pass(Duration.ofSeconds(25));
        assertThat(server.count("connect")).isEqualTo(2);
        assertThat(server.open).isEqualTo(1);
    }

    @Test
    void thresholds_thatMeanNever_letTheServerBeAskedAsEver() {
        setup.threshold = 1e300;
        store.close();
        store = setup.store();
        store.lists(server).pass(Duration.ofSeconds(5));
        assertThat(store.allows()).isTrue();
        assertThat(asked(Duration.ofSeconds(10))).isBetween(10L, 300L);
    }
}
