package dev.freno.server.stores;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.reading.ProbeFailureKind;
import dev.freno.server.config.StoreConfig.ProbeSettings;
import dev.freno.server.net.ReconnectPolicy;
import dev.freno.server.stores.probe.ServerException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Compares verdicts with the true lag of a simulated primary and its replicas in every millisecond. In an order that a
 * seed decides, replicas stall and catch up, probes are slow, connections break, freno's machine pauses, and other
 * servers are promoted. The test controls the clock.
 */
@Tag("slow")
class ProvenVerdictTest {
    private static final long MILLI = SteppedStore.MILLI;
    private static final double NANOS = 1e9;
    private static final int RUNS = 60;

    /** Few runs suffice for a store whose replicas keep up, because little happens in it. */
    private static final int HEALTHY_RUNS = 15;

    private static final int RUN_MILLIS = 15_000;

    /** A server that applies what the primary wrote. */
    private static final class Member extends ScriptedServer {
        private final World world;
        /** The number of transactions that this server has applied. */
        private int applied;

        private int speed = 5;
        private long untilNanos;

        Member(int port, World world) {
            super(port);
            this.world = world;
        }

        @Override
        void beforeAnswer(String question) throws ServerException {
            world.takeTime();
            if (!world.isHealthy && world.random.nextInt(300) == 0) {
                throw failure(
                        world.random.nextBoolean() ? ProbeFailureKind.QUERY : ProbeFailureKind.TIMEOUT,
                        ReconnectPolicy.SOON);
            }
            position = world.position(applied);
        }

        @Override
        void afterAnswer() {
            world.takeTime();
        }

        void replicate(int available) {
            if (!world.isHealthy && world.store.now >= untilNanos) {
                speed = world.random.nextInt(3) == 0 ? world.random.nextInt(2) : 5;
                untilNanos = world.store.now + world.random.nextInt(3_000) * MILLI;
            }
            applied = Math.max(applied, Math.min(available, applied + speed));
        }
    }

    /** The simulated servers of a store, and their transaction history. */
    private static final class World {
        private final long seed;
        private final boolean isHealthy;
        private final SplittableRandom random;
        private final double threshold;
        private final SteppedStore store;
        private final List<Member> members = new ArrayList<>();
        /** When each transaction was committed. */
        private final List<Long> committedNanos = new ArrayList<>();

        /** The successive primaries, each with the transaction at which it was promoted. */
        private final List<Reign> reigns = new ArrayList<>();

        private final PriorityQueue<Plan> plans = new PriorityQueue<>(Comparator.comparingLong(Plan::atNanos));
        private Member primary;
        private boolean isWritten = true;
        private double lowestAsked;
        private @org.jspecify.annotations.Nullable String wrong;
        private int allowed;
        private int behind;
        private int promotions;

        private record Plan(long atNanos, Runnable what) {}

        private record Reign(Member writer, int from) {}

        World(long seed, boolean isHealthy) {
            this.seed = seed;
            this.isHealthy = isHealthy;
            this.random = new SplittableRandom(seed);
            SteppedStore.Setup setup = new SteppedStore.Setup();
            this.threshold = 0.3 + random.nextDouble(2);
            this.lowestAsked = threshold;
            setup.threshold = threshold;
            setup.random = random.split();
            setup.probe = new ProbeSettings(
                    Duration.ofMillis(10 + random.nextInt(isHealthy ? 100 : 1_000)),
                    Duration.ofMillis(random.nextInt(3_000)),
                    Duration.ZERO,
                    Duration.ofSeconds(1),
                    Duration.ZERO);
            this.store = setup.buildStore();
            for (int port = 1; port <= 2 + random.nextInt(4); port++) {
                members.add(new Member(port, this));
            }
            this.primary = members.getFirst();
            reigns.add(new Reign(primary, 0));
            members.stream().filter(member -> member != primary).forEach(this::follow);
            store.listHosts(members.toArray(Member[]::new));
            store.world = this::live;
            store.live.addStateListener(this::judge);
            if (!isHealthy) {
                in(random.nextInt(8_000), this::failOver);
            }
        }

        /** Makes the member replicate from the primary, directly or through a relay, but never in a cycle. */
        private void follow(Member member) {
            Member source = primary;
            if (random.nextInt(4) == 0) {
                Member other = members.get(random.nextInt(members.size()));
                boolean isAbove = !other.sources.isEmpty() && sourceOf(other) == primary && other != member;
                boolean hasFollowers = members.stream().anyMatch(any -> sourceOf(any) == member);
                source = isAbove && !hasFollowers ? other : primary;
            }
            member.replicatingFrom(source);
        }

        private @org.jspecify.annotations.Nullable Member sourceOf(Member member) {
            return member.sources.isEmpty()
                    ? null
                    : members.get(member.sources.getFirst().address().port() - 1);
        }

        private void in(int millis, Runnable what) {
            plans.add(new Plan(store.now + millis * MILLI, what));
        }

        ScriptedPosition position(int transactions) {
            Map<String, Long> counts = new HashMap<>();
            int to = transactions;
            for (Reign reign : reigns.reversed()) {
                if (reign.from < to) {
                    counts.merge(reign.writer.id, (long) to - reign.from, Long::sum);
                    to = reign.from;
                }
            }
            return new ScriptedPosition(counts);
        }

        /** Occasionally delays a probe, unless the store is healthy. */
        void takeTime() {
            int millis = !isHealthy && random.nextInt(40) == 0 ? random.nextInt(600) : random.nextInt(2);
            store.advanceTime(Duration.ofMillis(millis));
        }

        private void live() {
            if (isWritten && random.nextInt(3) > 0) {
                committedNanos.add(store.now);
                primary.applied = committedNanos.size();
            }
            for (Member member : members) {
                Member source = sourceOf(member);
                if (source != null && source.refuses == null) {
                    member.replicate(Math.min(source.applied, committedNanos.size()));
                }
            }
            while (!plans.isEmpty() && plans.peek().atNanos() <= store.now) {
                plans.remove().what().run();
            }
            judge();
            double lag = lag();
            behind += lag > threshold ? 1 : 0;
        }

        /**
         * Makes the old primary read-only or kills it, promotes another server, and repoints the other servers one by
         * one.
         */
        private void failOver() {
            Member old = primary;
            isWritten = false;
            old.isReadOnly = true;
            if (random.nextBoolean()) {
                old.refuses = ScriptedServer.failure(ProbeFailureKind.CONNECT, ReconnectPolicy.SOON);
                old.breaks = old.refuses;
            }
            in(random.nextInt(1_500), () -> {
                Member next = members.stream()
                        .filter(member -> member != old)
                        .max(Comparator.comparingInt(member -> member.applied))
                        .orElseThrow();
                // The transactions that only the old primary had are lost.
                committedNanos.subList(next.applied, committedNanos.size()).clear();
                reigns.removeIf(reign -> reign.from >= next.applied);
                reigns.add(new Reign(next, next.applied));
                old.applied = Math.min(old.applied, next.applied);
                next.replicatingFrom();
                next.isReadOnly = false;
                primary = next;
                isWritten = true;
                promotions++;
                for (Member member : members) {
                    if (member != next) {
                        in(random.nextInt(2_000), () -> {
                            member.refuses = null;
                            member.breaks = null;
                            follow(member);
                        });
                    }
                }
                in(4_000 + random.nextInt(4_000), this::failOver);
            });
        }

        /** Returns the true lag of the replica that is furthest behind the primary. */
        private double lag() {
            return members.stream()
                    .filter(member -> member != primary && member.applied < committedNanos.size())
                    .mapToDouble(member -> (store.now - committedNanos.get(member.applied)) / NANOS)
                    .max()
                    .orElse(0);
        }

        private void judge() {
            double lag = lag();
            if (store.allowsWrites()) {
                expectAtMost(threshold, lag);
                allowed++;
            }
            if (lowestAsked < threshold && store.check(lowestAsked).isAllowed()) {
                expectAtMost(lowestAsked, lag);
            }
        }

        /** Does not throw on a violation, because the probe loop could swallow the exception as a driver bug. */
        private void expectAtMost(double asked, double lag) {
            if (lag > asked && wrong == null) {
                wrong = "seed %s after %s ms: allowed at %s s by a threshold of %s s"
                        .formatted(seed, store.now / MILLI, lag, asked);
            }
        }
    }

    @Test
    void checkIsRefusedWheneverAnyReplicasTrueLagExceedsTheThreshold() {
        int allowed = 0;
        int behind = 0;
        int promotions = 0;
        for (long seed = 0; seed < RUNS; seed++) {
            World world = new World(seed, false);
            world.lowestAsked = seed % 2 == 0 ? world.threshold : world.threshold / 2;
            long end = world.store.now + RUN_MILLIS * MILLI;
            while (world.store.now < end) {
                if (world.random.nextInt(3_000) == 0) {
                    // freno's machine pauses, and a check arrives before any probe has run again.
                    int millis = world.random.nextInt(3_000);
                    for (int i = 0; i < millis; i++) {
                        world.store.now += MILLI;
                        world.live();
                    }
                }
                world.store.advanceOneMillisecond();
            }
            assertThat(world.wrong).isNull();
            allowed += world.allowed;
            behind += world.behind;
            promotions += world.promotions;
            world.store.close();
        }
        assertThat(allowed).as("times that writes were allowed").isGreaterThan(RUNS * RUN_MILLIS / 5);
        assertThat(behind).as("times that a follower was behind").isGreaterThan(RUNS * RUN_MILLIS / 20);
        assertThat(promotions).isGreaterThan(RUNS);
    }

    /**
     * Whatever the configured intervals are, a probe must come before the lag can no longer be proven to be below the
     * threshold.
     */
    @ParameterizedTest
    @ValueSource(doubles = {1, 0.5})
    void checkIsAlwaysAllowedWhileAllReplicasKeepUp(double share) {
        for (long seed = 0; seed < HEALTHY_RUNS; seed++) {
            World world = new World(seed, true);
            world.lowestAsked = share * world.threshold;
            world.store.advanceTime(Duration.ofMillis(600));
            for (int i = 0; i < RUN_MILLIS; i++) {
                world.store.advanceOneMillisecond();
                assertThat(world.store.check(world.lowestAsked).isAllowed())
                        .as("seed %s after %s ms", seed, i)
                        .isTrue();
            }
            world.store.close();
        }
    }
}
