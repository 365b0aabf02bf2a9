package dev.freno.server.sources;

import static dev.freno.server.net.RenewalLimit.Queue.BACKGROUND;
import static dev.freno.server.net.RenewalLimit.Queue.FIRST_CHECKS;
import static dev.freno.server.net.RenewalLimit.Queue.NORMAL;
import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.reading.ProbeFailureKind;
import dev.freno.core.rules.Rules;
import dev.freno.core.store.InstanceKey;
import dev.freno.core.store.StoreKey;
import dev.freno.core.time.Moment;
import dev.freno.core.time.TimeSource;
import dev.freno.server.net.RenewalLimit;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The inventory of a store with a seed, whose discovery would run each second, and logs in anew unless the store is dormant. */
class DiscoveryPlanTest {
    private static final InstanceKey SEED = new InstanceKey("db1", 3306);
    private static final StoreKey MAIN = new StoreKey("mysql", "main");
    private static final long TICK = Duration.ofMillis(250).toNanos();
    private static final long LOGIN_INTERVAL = Duration.ofSeconds(6).toNanos();
    private static final Duration RARELY = Duration.ofSeconds(8);
    private static final DiscoveryPlan DORMANT = new DiscoveryPlan(OptionalLong.empty(), BACKGROUND, RARELY, true);
    private static final DiscoveryPlan AWAKE_ON_LARGE_NODE =
            new DiscoveryPlan(OptionalLong.empty(), NORMAL, RARELY, true);

    private final Deque<Runnable> runningFetches = new ArrayDeque<>();
    private final List<RenewalLimit.Queue> fetches = new ArrayList<>();
    private final AtomicReference<KnownStandbys> standbys = new AtomicReference<>(KnownStandbys.NONE);
    private final TimeSource clock = () -> new Moment(0, 0);
    private final StoreHostInventory inventory = new StoreHostInventory(
            MAIN,
            new SeededSource(),
            new StoreHostInventory.HostInventoryDependencies(
                    _ -> {},
                    new SplittableRandom(3),
                    Runnable::run,
                    runningFetches::add,
                    runningFetches::add,
                    new InventoryFiles(null, clock),
                    () -> Rules.NONE,
                    clock));

    private DiscoveryPlan plan = DORMANT;
    private List<ReplicationFindings.Problem> problems = List.of();
    private boolean doLoginsHang;
    private long loginNanos;
    private long now;

    private final class SeededSource implements HostDiscoverySource {
        @Override
        public DiscoveredHosts fetchHosts(Duration deadline, RenewalLimit.Queue renewals) {
            fetches.add(renewals);
            if (renewals != BACKGROUND && !doLoginsHang) {
                loginNanos = now;
            }
            return fetchHosts(deadline);
        }

        @Override
        public DiscoveredHosts fetchHosts(Duration deadline) {
            var findings = new ReplicationFindings(
                    Set.of(SEED), List.of(), problems, null, Set.of(), List.of(), Map.of(), standbys);
            return new DiscoveredHosts(Set.of(SEED), Map.of(), Set.of(), Set.of(), Duration.ZERO, null, findings);
        }

        @Override
        public Duration refreshInterval() {
            return Duration.ofSeconds(1);
        }

        @Override
        public long addressesTestedUntilNanos() {
            return loginNanos + LOGIN_INTERVAL;
        }

        @Override
        public String describe() {
            return "a seed";
        }
    }

    @BeforeEach
    void subscribe() {
        HostProbeStatus store = new HostProbeStatus() {
            @Override
            public HostSighting describeHost(InstanceKey host) {
                return new HostSighting(HostSighting.State.MEASURED);
            }

            @Override
            public DiscoveryPlan discoveryPlan() {
                return plan;
            }
        };
        inventory.addSubscriber(MAIN, store, _ -> {});
    }

    private void tick() {
        inventory.refreshIfDue(now);
        while (!runningFetches.isEmpty()) {
            runningFetches.remove().run();
        }
    }

    private List<RenewalLimit.Queue> runFor(int seconds) {
        fetches.clear();
        for (long end = now + Duration.ofSeconds(seconds).toNanos(); now < end; now += TICK) {
            tick();
        }
        return fetches;
    }

    private void sendFirstCheck() {
        fetches.clear();
        plan = new DiscoveryPlan(OptionalLong.of(now), FIRST_CHECKS, RARELY, true);
    }

    /** Regression: hundreds of stores each ran their discovery every second. */
    @Test
    void discoveryIsAsRareAsThePlanRequires() {
        assertThat(runFor(60)).hasSizeBetween(8, 9).containsOnly(BACKGROUND);
        plan = AWAKE_ON_LARGE_NODE;
        assertThat(runFor(60)).hasSizeBetween(7, 8).containsOnly(NORMAL);
        plan = DiscoveryPlan.CONTINUOUS;
        assertThat(runFor(60)).hasSizeBetween(48, 60);
    }

    @Test
    void endOfAProblemIsLookedForAtTheFullRate() {
        plan = AWAKE_ON_LARGE_NODE;
        problems = List.of(new ReplicationFindings.Problem(SEED, ProbeFailureKind.NO_DATA, "no right", "", false));
        assertThat(runFor(60)).hasSizeBetween(48, 60);
    }

    @Test
    void dormantRoundWaitsForAnOverdueFetchButForNoLogin() {
        runFor(60);
        assertThat(inventory.wasCurrentAt(now - TICK, plan)).isTrue();
        assertThat(inventory.wasCurrentAt(now + RARELY.plusSeconds(1).toNanos(), plan))
                .isFalse();
    }

    @Test
    void firstCheckGetsNoListThatIsOlderThanASecondOrSo() {
        runFor(3);
        sendFirstCheck();
        assertThat(inventory.wasCurrentAt(now, plan)).isFalse();
        tick();
        assertThat(inventory.wasCurrentAt(now, plan)).isTrue();
    }

    /** Regression: an overdue login waited for the next regular fetch, and the check was refused after 0.8 s. */
    @Test
    void firstCheckRightAfterAFetchStartsTheOverdueLoginAtOnce() {
        now = 2 * LOGIN_INTERVAL;
        tick();
        sendFirstCheck();
        assertThat(inventory.wasCurrentAt(now, plan)).isFalse();

        tick();

        assertThat(fetches).containsExactly(FIRST_CHECKS);
        assertThat(inventory.wasCurrentAt(now, plan)).isTrue();
    }

    @Test
    void firstCheckDuringADormantFetchGetsItsLoginRightAfterThatFetch() {
        now = 2 * LOGIN_INTERVAL;
        inventory.refreshIfDue(now);
        sendFirstCheck();

        runningFetches.remove().run();
        assertThat(inventory.wasCurrentAt(now, plan)).isFalse();
        runningFetches.remove().run();

        assertThat(fetches).containsExactly(BACKGROUND, FIRST_CHECKS);
        assertThat(inventory.wasCurrentAt(now, plan)).isTrue();
    }

    @Test
    void loginThatHangsHoldsTheFirstCheckAndIsLookedAtOnceASecond() {
        runFor(60);
        doLoginsHang = true;
        long checkNanos = now;
        sendFirstCheck();
        assertThat(runFor(10)).hasSizeBetween(8, 10);
        assertThat(inventory.wasCurrentAt(checkNanos, plan)).isFalse();
    }
}
