package dev.freno.bench.simulation;

import dev.freno.core.check.CheckRequest;
import dev.freno.core.check.StoreState;
import dev.freno.core.check.Verdict;
import dev.freno.core.reading.Reading;
import dev.freno.core.rules.Expiry;
import dev.freno.core.rules.RuleCommand;
import dev.freno.core.rules.RuleOrigin;
import dev.freno.core.rules.Rules;
import dev.freno.core.store.IgnoreRules;
import dev.freno.core.store.InstanceKey;
import dev.freno.core.store.Measure;
import dev.freno.core.store.MetricSpec;
import dev.freno.core.store.MetricSpec.Ask;
import dev.freno.core.store.StoreKey;
import dev.freno.core.store.StoreSpec;
import dev.freno.core.time.Moment;
import dev.freno.core.time.Moments;
import dev.freno.server.config.SourceSettings;
import dev.freno.server.config.StoreConfig;
import dev.freno.server.config.StoreConfig.ProbeSettings;
import dev.freno.server.events.Event;
import dev.freno.server.group.CommandResult;
import dev.freno.server.group.Group;
import dev.freno.server.group.GroupStatus;
import dev.freno.server.group.Member;
import dev.freno.server.net.HttpFetcher;
import dev.freno.server.net.Worker;
import dev.freno.server.sources.Inventory;
import dev.freno.server.stores.GroupToStores;
import dev.freno.server.stores.RunningStore;
import dev.freno.server.stores.RunningStores;
import dev.freno.server.stores.check.Checker;
import dev.freno.server.stores.check.Dormancy;
import dev.freno.server.stores.check.LiveStore;
import dev.freno.server.stores.check.Stores;
import dev.freno.server.stores.probe.HostCheckObserver;
import dev.freno.server.stores.probe.ProbeObserver;
import dev.freno.server.stores.probe.ServerSettings.Lag;
import dev.freno.server.stores.probe.SteppedThreads;
import dev.freno.server.stores.report.StoreListener;
import dev.freno.server.stores.report.StoreReport;
import java.net.InetAddress;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * A freno node with one store, for the simulation. It runs the real code, except for its threads, its clock and its
 * network.
 */
final class SimulatedNode implements AutoCloseable {
    private static final String NAME = "main";

    private final World world;
    private final HostDiscovery discovery;
    private final Settings settings;
    private final RandomGenerator random;
    private final HttpFetcher fetcher;
    private final Moments moments;
    private final StoreKey key;
    private final CheckRequest request;
    private final long freshnessNanos;
    private final Set<InstanceKey> skipped = new LinkedHashSet<>();
    private double configuredThreshold;
    private boolean isLeading = true;
    private Rules rules = Rules.NONE;
    private NodeProcess process;

    /** Whether the simulated jobs currently send checks to this freno node. */
    boolean receivesChecks = true;

    /** The randomly chosen configuration of the simulated store. */
    record Settings(double threshold, Lag lag, ProbeSettings probe, Dormancy dormancy) {
        static final double SMALLEST_THRESHOLD = 0.2;

        static Settings random(World world) {
            boolean sleeps = world.chance(3) == 0;
            return new Settings(
                    randomThreshold(world),
                    world.chance(2) == 0 ? Lag.BY_POSITION : Lag.BY_POSITION_IF_POSSIBLE,
                    new ProbeSettings(
                            Duration.ofMillis(20 + world.chance(80)),
                            Duration.ofMillis(500),
                            Duration.ZERO,
                            Duration.ofSeconds(1),
                            Duration.ofSeconds(sleeps ? 3 : 0)),
                    new Dormancy(Duration.ofSeconds(2), Dormancy.WAKE_LIMIT, false));
        }

        static double randomThreshold(World world) {
            return (1_000 * SMALLEST_THRESHOLD + world.chance(2_000)) / 1_000;
        }
    }

    /** The in-memory state of the freno node, which a simulated restart discards. */
    private final class NodeProcess {
        final Stores stores = new Stores(Set.of(key.type()), List.of());
        final GroupToStores group = new GroupToStores(SimulatedNode.this::log, moments);
        final Checker checker = new Checker(stores, new OneNode(), moments, random);
        final Inventory inventory;
        final RunningStores running;

        /**
         * Completes when the newer readings arrive for which the last check is waiting; null if no check is waiting.
         */
        @Nullable CompletableFuture<Void> awaitedReadings;

        /** The state of the store when the last verification check was refused; null if that check was not refused. */
        @Nullable StoreState refusedState;

        boolean wasLeading;

        NodeProcess() {
            NodeThreads storeThread = new NodeThreads(world.scheduler, false);
            inventory = new Inventory(
                    SimulatedNode.this::log,
                    moments,
                    random,
                    new Worker("inventory", moments, new NodeThreads(world.scheduler, false)),
                    new NodeThreads(world.scheduler, true));
            running = new RunningStores(new RunningStores.Services(
                    stores,
                    settings.dormancy(),
                    inventory,
                    source -> discovery,
                    group,
                    new RunningStore.Services(
                            new Threads(moments),
                            ProbeObserver.NONE,
                            new Uncounted(),
                            fetcher,
                            storeThread,
                            moments,
                            random,
                            Duration.ofSeconds(1),
                            store -> StoreListener.all(List.of()),
                            SimulatedNode.this::log),
                    storeThread,
                    () -> {}));
            group.connect(() -> {}, inventory::refreshNow, () -> rules);
            group.rulesChanged(rules);
            group.leadershipChanged(isLeading);
            running.start(List.of(configuration()));
            inventory.start();
        }
    }

    /**
     * @param random the generator for all randomness that depends on freno's code. It is separate from the generator of
     *     the incidents, so that a seed produces the same incidents after the code has changed
     */
    SimulatedNode(
            World world, HostDiscovery discovery, Settings settings, RandomGenerator random, HttpFetcher fetcher) {
        this.world = world;
        this.discovery = discovery;
        this.settings = settings;
        this.random = random;
        this.fetcher = fetcher;
        this.moments = () -> new Moment(world.scheduler.nowNanos(), world.scheduler.nowNanos() / World.MILLI);
        this.key = new StoreKey(world.dialect.type(), NAME);
        this.request = CheckRequest.write("job", key.type(), NAME);
        this.freshnessNanos = settings.probe().defaultFreshness(true).toNanos();
        this.configuredThreshold = settings.threshold();
        this.process = new NodeProcess();
    }

    private StoreConfig configuration() {
        MetricSpec lag = new MetricSpec("lag", configuredThreshold, freshnessNanos, Measure.AGE, false, Ask.REPLICAS);
        return new StoreConfig(
                new StoreSpec(key, List.of(lag), IgnoreRules.NONE),
                new Connections(world, random, settings.lag(), settings.probe().deadline()),
                settings.probe(),
                new SourceSettings.Static(List.of()),
                List.of(),
                null);
    }

    private void log(Event event) {
        world.events.addNodeEvent(world.scheduler.nowNanos(), event::text);
    }

    /**
     * Returns for how long a reading stays valid, which is also how long freno waits for the first reading of a new
     * host.
     */
    long freshnessNanos() {
        return freshnessNanos;
    }

    void reload(double threshold) {
        configuredThreshold = threshold;
        var _ = process.running.replace(List.of(configuration()));
    }

    void restart() {
        close();
        discovery.nodeRestarted();
        process = new NodeProcess();
    }

    boolean isLeading() {
        return isLeading;
    }

    /**
     * Makes the freno node the leader or a follower. As in a real node, checks see the change at once, and the stores
     * are notified a moment later.
     */
    void setLeading(boolean leads) {
        isLeading = leads;
        world.scheduler.afterInNode(
                random.nextInt(50) * World.MILLI, false, () -> process.group.leadershipChanged(isLeading));
    }

    void skipHost(InstanceKey host) {
        skipped.add(host);
        apply(new RuleCommand.SkipHost(host.toString(), Expiry.NEVER, origin()));
    }

    void recoverHost(InstanceKey host) {
        skipped.remove(host);
        apply(new RuleCommand.RecoverHost(host.toString(), origin()));
    }

    void recoverAllHosts() {
        List.copyOf(skipped).forEach(this::recoverHost);
    }

    private RuleOrigin origin() {
        return RuleOrigin.at(moments.now().epochMillis());
    }

    private void apply(RuleCommand command) {
        rules = rules.apply(command).rules();
        process.group.rulesChanged(rules);
    }

    boolean hasSkippedHosts() {
        return !skipped.isEmpty();
    }

    boolean isSkipped(InstanceKey host) {
        return skipped.contains(host);
    }

    /**
     * Returns the lag threshold that checks use now. After a reload, that is the old threshold until the new store is
     * ready.
     */
    double threshold() {
        LiveStore served = process.stores.find(key);
        return served == null
                ? configuredThreshold
                : served.state().spec().metrics().getFirst().threshold();
    }

    /**
     * Like {@link #check}, but returns null without a check if the last one was refused and only the time has changed
     * since. Time alone never turns a refusal into a 200.
     */
    @Nullable Verdict checkUnlessStillRefused() {
        LiveStore served = process.stores.find(key);
        StoreState state = served == null ? null : served.state();
        if (state != null && state.equals(process.refusedState) && isLeading == process.wasLeading) {
            return null;
        }
        Verdict verdict = check();
        process.refusedState = verdict == null || verdict.allows() ? null : state;
        process.wasLeading = isLeading;
        return verdict;
    }

    /** Returns freno's answer to a check at this instant; null while the check waits for newer readings. */
    @Nullable Verdict check() {
        if (process.awaitedReadings == null && process.checker.needsNewReadings(request)) {
            process.awaitedReadings = process.checker.newReadings(request).toCompletableFuture();
        }
        if (process.awaitedReadings != null && !process.awaitedReadings.isDone()) {
            return null;
        }
        process.awaitedReadings = null;
        return process.checker.check(request);
    }

    /** Returns whether freno has fallen back to {@code Seconds_Behind_Source}, because it cannot probe the primary. */
    boolean usesLagReportedByReplicas() {
        StoreReport report = process.running.report(key);
        return report != null
                && report.hosts().getFirst().stream()
                        .anyMatch(host -> host.reading() instanceof Reading.Value value && value.mayJump());
    }

    /** Returns the status and the latest reading of each host, to be printed after a wrong answer. */
    List<String> describeHosts() {
        StoreReport report = process.running.report(key);
        return report == null
                ? List.of()
                : report.hosts().getFirst().stream()
                        .map(host -> host.host() + " " + host.status() + " " + host.reading())
                        .toList();
    }

    @Override
    public void close() {
        process.running.close();
        process.inventory.close();
    }

    /** Runs the probe loops in simulated time. */
    private final class Threads extends SteppedThreads {
        Threads(Moments moments) {
            super(moments);
        }

        @Override
        protected void begin(Loop loop) {
            world.scheduler.repeat(new Scheduler.Loop() {
                @Override
                public long dueNanos() {
                    return loop.dueNanos();
                }

                @Override
                public boolean step() {
                    return loop.step();
                }
            });
        }

        @Override
        protected List<InetAddress> find(String name) {
            Database server = world.addresses.get(new InstanceKey(name, Database.PORT));
            return server == null ? List.of() : List.of(server.machine);
        }
    }

    /** A group of one freno node, in which the simulation decides whether that node is the leader. */
    private final class OneNode implements Group {
        @Override
        public boolean isLeading() {
            return isLeading;
        }

        @Override
        public Rules rules() {
            return rules;
        }

        @Override
        public CompletionStage<CommandResult> submit(RuleCommand command) {
            throw new UnsupportedOperationException();
        }

        @Override
        public GroupStatus status() {
            throw new UnsupportedOperationException();
        }

        @Override
        public List<Member> members() {
            return List.of();
        }

        @Override
        public void handOver() {}

        @Override
        public void close() {}
    }

    /** An observer that counts nothing, because the simulated store has no HTTP checks of hosts. */
    private static final class Uncounted implements HostCheckObserver {
        @Override
        public void answered(int status) {}

        @Override
        public void failed() {}

        @Override
        public void skipped(int hosts) {}
    }
}
